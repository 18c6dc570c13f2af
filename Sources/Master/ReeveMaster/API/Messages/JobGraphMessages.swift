import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import SwiftProtobuf

extension UserCall {
  func graph(ofJob id: String) async throws -> Reeve_Api_V1_JobGraph {
    var parts: [JobCopy] = []
    var entryCount = 0
    let job = try await job(id)
    try await forEachPart(of: job) { part in
      parts.append(part)
      entryCount += part.spec.entryCount
      return entryCount < Reeve_Api_V1_JobGraph.entriesMax
    }
    var graph = Reeve_Api_V1_JobGraph(parts)
    graph.omittedCount = Int32(clamping: try await head(of: job).jobEntryCount - graph.entries.count)
    return graph
  }

  /// The states of the tasks at some positions of a job. Positions beyond its end are left out.
  func stateMap(ofJob id: String, at positions: Range<Int>) async throws -> Reeve_Api_V1_JobStateMap {
    let job = try await job(id)
    var letters = StateLetters(at: positions.clamped(to: 0..<job.counts.total))
    var filter = PartFilter()
    filter.firstPosition = positions.lowerBound
    filter.skipsCompleted = true
    try await forEachPart(of: job, filter) { part in
      letters.fill(from: part)
      return part.position + part.layout.count < positions.upperBound
    }
    var map = Reeve_Api_V1_JobStateMap()
    map.states = String(decoding: letters.text, as: UTF8.self)
    map.taskCount = Int32(clamping: job.counts.total)
    return map
  }
}

extension Reeve_Api_V1_JobGraph {
  /// Larger graphs are unreadable.
  fileprivate static let entriesMax = 10_000
  /// Keeps the response below the size that gRPC clients accept.
  private static let edgesMax = 500_000

  fileprivate init(_ parts: [JobCopy]) {
    self.init()
    // The first entry of the current part. Open jobs have several parts.
    var first = 0
    var edgeCount = 0
    var indexByName: [String: Int] = [:]
    for part in parts {
      let spec = part.spec
      for entry in 0..<spec.entryCount {
        guard entries.count < Self.entriesMax, edgeCount < Self.edgesMax else { break }
        let indices = part.layout.indices(ofEntry: entry)
        var dependencies =
          spec.hasDependencies ? spec.dependencyRange(entry).map { Int(spec.dependencies[$0]) + first } : []
        // Tasks that were added later may depend on earlier parts.
        dependencies += spec.externalDependencies[spec.outerRange(entry)].compactMap {
          $0.isOwn || $0.job == spec.id ? indexByName[$0.task] : nil
        }
        var message = Reeve_Api_V1_JobGraphEntry()
        message.taskID = spec.taskNames[entry]
        message.startPosition = Int32(clamping: part.position + indices.lowerBound)
        message.taskCount = Int32(clamping: indices.count)
        message.dependencies = dependencies.filter { $0 < Self.entriesMax }.map { Int32($0) }
        entries.append(message)
        edgeCount += message.dependencies.count
      }
      for index in entries.indices.dropFirst(first) { indexByName[entries[index].taskID] = index }
      first += spec.entryCount
    }
    let count = entries.count
    for index in 0..<count { entries[index].dependencies.removeAll { $0 >= count } }
  }
}

extension Reeve_Api_V1_JobStateMap {
  /// A megabyte stays below the size that gRPC clients accept.
  static let tasksMax: Int32 = 1_000_000
}

/// One letter for the state of each task at some positions of a job. Tasks count as completed until they are filled in.
private struct StateLetters {
  private(set) var text: [UInt8]
  private let positions: Range<Int>

  /// By the raw value of `TaskState`.
  private static let letters = Array("bqarsfck".utf8)

  init(at positions: Range<Int>) {
    self.positions = positions
    text = Array(repeating: Self.letters[Int(TaskState.succeeded.rawValue)], count: positions.count)
  }

  mutating func fill(from part: JobCopy) {
    // The place of a task's letter in the text, minus its index.
    let shift = part.position - positions.lowerBound
    let indices = (-shift..<text.count - shift).clamped(to: 0..<part.layout.count)
    var remaining = indices
    while !remaining.isEmpty {
      let run = part.states.run(in: remaining)
      for index in run.indices { text[index + shift] = Self.letters[Int(run.state.rawValue)] }
      remaining = run.indices.upperBound..<remaining.upperBound
    }
    for range in part.dependencyFailures {
      for index in range.clamped(to: indices) {
        text[index + shift] = Self.letters[Int(TaskState.skipped.rawValue)]
      }
    }
  }
}
