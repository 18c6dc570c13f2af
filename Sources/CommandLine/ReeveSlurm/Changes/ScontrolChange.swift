import Glibc
import ReeveAPI
import ReeveClient
import ReeveJobFile
import ReeveModel
import SwiftProtobuf

/// A change of jobs by `scontrol`.
enum ScontrolChange: Hashable, Sendable {
  case hold, release, requeue
  case priority(Int32)
  case resize(Reeve_Api_V1_ResourceChange)
  case settings(Reeve_Api_V1_TaskSettings)

  private static let byVerb: [String: ScontrolChange] = [
    "hold": .hold, "uhold": .hold, "release": .release, "requeue": .requeue,
  ]
  static let verbs = byVerb.keys.sorted() + ["update"]

  static func run(_ verb: String, _ words: [String], on cluster: SlurmCluster) async throws -> Int32 {
    var lists: [String] = []
    var changes = byVerb[verb].map { [$0] } ?? []
    var settings = Reeve_Api_V1_TaskSettings()
    for word in words {
      let key = word.prefix { $0 != "=" }.lowercased()
      let value = String(word.drop { $0 != "=" }.dropFirst())
      if key == "job" || key == "jobid" {
        if word.contains("=") { lists.append(value) }
      } else if verb != "update" || SlurmJobID(word) != nil {
        lists.append(word)
      } else if try await !settings.read(key, value, on: cluster) {
        changes.append(try update(of: key, to: value, in: word))
      }
    }
    if settings != .init() { changes.append(.settings(settings)) }
    changes = try ordered(changes)
    guard !lists.isEmpty, !changes.isEmpty else {
      throw SlurmError(verbatim: "too few arguments for keyword:\(verb)")
    }
    var selection = SlurmSelection()
    selection.ids = try SlurmJobID.all(in: lists) {
      SlurmError(verbatim: "Invalid job id specified for job \($0)")
    }
    if let id = selection.ids.first(where: { $0.step != nil }) {
      throw SlurmError(verbatim: "Invalid job id specified for job \(id.text)")
    }
    selection.includesEnded = true
    // A job that requeues itself can be stopped before the answer arrives.
    if changes == [.requeue], getenv("REEVE_SANDBOX") != nil { signal(SIGTERM, SIG_IGN) }
    var status: Int32 = 0
    for group in JobGroup.all(of: try await selection.jobs(in: cluster.client()), namedBy: selection.ids) {
      for (i, change) in changes.enumerated() {
        guard let problem = try await change.apply(to: group, on: cluster) else { continue }
        SlurmError(verbatim: "\(problem) for job \(group.name)").report()
        if i > 0 {
          SlurmProgram.notice("job \(group.name) has a part of the changes; see `scontrol show job`")
        }
        status = 1
        break
      }
    }
    return status
  }

  /// Joins the changes of resources, and puts them first. They fail most often, and then nothing has changed.
  private static func ordered(_ changes: [ScontrolChange]) throws -> [ScontrolChange] {
    var resize: Reeve_Api_V1_ResourceChange?
    var others: [ScontrolChange] = []
    for change in changes {
      guard case .resize(let next) = change else {
        others.append(change)
        continue
      }
      var joined = resize ?? .init()
      try joined.merge(serializedBytes: next.serializedBytes() as [UInt8])
      resize = joined
    }
    return (resize.map { [.resize($0)] } ?? []) + others
  }

  private static func update(of key: String, to value: String, in word: String) throws -> ScontrolChange {
    var change = Reeve_Api_V1_ResourceChange()
    switch key {
    case "timelimit", "timelimit+", "timelimit-", "time":
      let sign: Character? = "\(key.suffix(1))\(value.prefix(1))".first(where: { "+-".contains($0) })
      let text = String(value.dropFirst(value.first == sign ? 1 : 0))
      let limit = try SlurmArgument(.time, spelling: "TimeLimit", value: text).time()
      let seconds = (limit ?? (sign == nil ? Limits.timeLimit : .zero)).microseconds / 1_000_000
      if let sign {
        change.addedTimeLimit.seconds = sign == "+" ? seconds : -seconds
      } else {
        change.timeLimit.seconds = seconds
      }
    case "minmemorynode": change.memoryBytes = Int64(try number(value, in: word)) << 20
    case "nice": return .priority(-(try number(value, in: word)))
    case "priority":
      let priority = try number(value, in: word)
      return priority == 0 ? .hold : .priority(priority)
    default:
      throw SlurmError(
        verbatim: "Update of this parameter is not supported: \(word)\n"
          + "Reeve supports: JobId, JobName, Comment, Account, QOS, Partition, StartTime, Dependency, ExcNodeList, "
          + "ArrayTaskThrottle, TimeLimit, MinMemoryNode, Nice, Priority\nRequest aborted"
      )
    }
    return .resize(change)
  }

  static func number(_ value: String, in word: String) throws -> Int32 {
    guard let number = Int32(value), number > .min else { throw SlurmError("\(word) needs a whole number") }
    return number
  }

  /// - Returns: the problem. `nil`: none.
  private func apply(to group: JobGroup, on cluster: SlurmCluster) async throws -> String? {
    guard group.jobs.contains(where: { self == .requeue || !$0.state.hasEnded }) else {
      return group.obstacle
    }
    var batches = [group.selectors]
    // This method takes one selector, and rejects ended tasks.
    if case .resize = self, group.selectors.count > 1 {
      batches = group.jobs.filter { !$0.state.hasEnded }.map { [$0.selector] }
    }
    var count: Int32 = 0
    do {
      for selectors in batches { count += try await cluster.call { try await send(selectors, to: $0) } }
    } catch let refusal as Refusal where refusal.code != .unavailable {
      let isDisabled = self == .requeue && refusal.code == .conflict
      return isDisabled ? "Requested operation is presently disabled (\(refusal.text))" : refusal.slurmText
    }
    if self == .hold, count == 0, group.jobs.contains(where: { $0.state == .pending && !$0.isHeld }) {
      return "Job is no longer pending execution"
    }
    if count > 0 || self == .hold || self == .release { return nil }
    return group.obstacle
  }

  /// - Returns: the number of changed tasks.
  private func send(_ selectors: [Reeve_Api_V1_TaskSelector], to services: ClusterClient.Services)
    async throws -> Int32
  {
    let tasks = services.tasks
    let options = services.options
    switch self {
    case .hold:
      return try await tasks.holdTasks(.with { $0.selectors = selectors }, options: options).changedCount
    case .release:
      return try await tasks.releaseTasks(.with { $0.selectors = selectors }, options: options).changedCount
    case .requeue:
      let request = Reeve_Api_V1_RequeueTasksRequest.with {
        $0.selectors = selectors
        $0.includeEnded = true
      }
      return try await tasks.requeueTasks(request, options: options).changedCount
    case .priority(let priority):
      let request = Reeve_Api_V1_UpdateTasksRequest.with {
        $0.selectors = selectors
        $0.priority = priority
      }
      return try await tasks.updateTasks(request, options: options).changedCount
    case .settings(let settings):
      var request = Reeve_Api_V1_UpdateTasksRequest()
      request.selectors = selectors
      request.settings = settings
      return try await tasks.updateTasks(request, options: options).changedCount
    case .resize(let change):
      let request = Reeve_Api_V1_ResizeTasksRequest.with {
        $0.selector = selectors[0]
        $0.change = change
      }
      return try await tasks.resizeTasks(request, options: options).changedCount
    }
  }
}
