import FoundationEssentials
import ReeveCore
import ReeveModel
import ReeveReplication
import ReeveWire
import SwiftProtobuf

extension EarlierRecords {
  /// Decodes a group of the journal. Pass its facts to `entries`, one after the other.
  /// - Throws: `JournalError` if it has no released format.
  static func group(_ payload: [UInt8]) throws(JournalError) -> (facts: [Reeve_V1_Fact], at: WallTime) {
    try rejectingFailures {
      var group = try Reeve_V1_JournalGroup(serializedBytes: payload)
      let facts = exchange(&group.facts, with: [])
      return (facts, try decodeGroup(encodeKnown(group)).at)
    }
  }

  /// The results of tasks in a group of any version. They need no state.
  static func results(in payload: [UInt8]) throws -> [JournalEntry] {
    var group = try Reeve_V1_JournalGroup(serializedBytes: payload)
    group.facts.removeAll { if case .ended = $0.fact { false } else { true } }
    return try decodeGroup(group.serializedBytes()).entries
  }

  /// The entries that have today the effect that a fact had. `state` is the state before the fact.
  /// - Throws: `JournalError` if it has no released format.
  mutating func entries(for fact: Reeve_V1_Fact, after state: ClusterState) throws(JournalError)
    -> [JournalEntry]
  {
    try Self.rejectingFailures {
      guard let entry = try translate(fact, after: state) else { return [] }
      switch entry {
      case .assigned(_, _, let tasks): return try unblock(tasks, in: state) + [entry]
      case .gangAssigned(let task, _, _): return try unblock([task], in: state) + [entry]
      default: return [entry]
      }
    }
  }

  /// `nil`: the fact has no effect any more.
  private mutating func translate(_ stored: Reeve_V1_Fact, after state: ClusterState) throws -> JournalEntry?
  {
    var fact = stored
    switch fact.fact {
    case nil where try Reeve_V1_RemovedFromFact(serializedBytes: fact.unknownFields.data).hasSuspensionsSet:
      try expect(.early)
      return nil
    case .limitChanged(let change): if let growth = try change.growth() { return try size(growth, in: state) }
    case .jobUnarchived(let record): return .jobUnarchived(try archivedJob([UInt8](record)))
    case .jobSubmitted: try translate(&fact.jobSubmitted.spec)
    case .scheduleChanged: try translate(&fact.scheduleChanged)
    case .nodeReset, .dataSetRecorded, .jobAmended: try expect(.late)
    default: break
    }
    return try decodeGroup(Self.encodeKnown(Reeve_V1_JournalGroup.with { $0.facts = [fact] })).entries.first
  }

  /// The early format has the growth of an attempt instead of its size. `nil`: the attempt has ended.
  mutating func size(_ removed: Reeve_V1_RemovedFromLimitChange, in state: ClusterState) throws
    -> JournalEntry?
  {
    try expect(.early)
    let task = TaskNumber(removed.task)
    guard let attempt = state.active[task] else { return nil }
    let request = state.templates[attempt.template.index].shape.amounts.standard
    return .limitChanged(.size(task, AttemptSize(request + (try Resources(wire: removed.growth)))))
  }

  /// In the early format, a singleton had dependencies on the earlier jobs with its name, and ignored later ones.
  /// If it has started while a later one ran, it keeps only these dependencies.
  private mutating func unblock(_ tasks: [TaskNumber], in state: ClusterState) throws -> [JournalEntry] {
    let blocked = tasks.filter { state.state(of: $0) == .blocked }
    return try Set(blocked.compactMap { state.jobs.number(of: $0) }).sorted().map { job in
      var spec = state.jobs[job].spec
      guard spec.isSingleton else { throw JournalError.unreleasedFormat("job \(spec.id) starts too early") }
      try expect(.early)
      spec.isSingleton = false
      return .jobAmended(JobAmendment(job, to: spec, targets: state.jobs[job].externalTargets))
    }
  }
}

extension Reeve_V1_LimitChange {
  /// Decodes the change as a growth of the early format. `nil`: it is none.
  ///
  /// Today's `size` has the number of the growth, so only the field with its task reveals it.
  func growth() throws -> Reeve_V1_RemovedFromLimitChange? {
    guard try Reeve_V1_RemovedFromLimitChange(serializedBytes: unknownFields.data).task != 0 else {
      return nil
    }
    return try Reeve_V1_RemovedFromLimitChange(serializedBytes: serializedBytes() as [UInt8])
  }
}
