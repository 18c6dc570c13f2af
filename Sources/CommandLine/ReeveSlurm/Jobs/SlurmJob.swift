import ReeveAPI
import ReeveModel

/// One line of a list: a job, an element of an array, or the elements that haven't started.
///
/// A job with several different tasks appears as an array, with the positions of its tasks as indices.
struct SlurmJob: Sendable {
  let record: Reeve_Api_V1_JobRecord
  /// The first tasks of the line.
  private(set) var task: Reeve_Api_V1_TaskRecord
  private var laterTasks: [Reeve_Api_V1_TaskRecord] = []
  let state: SlurmState
  /// Whether the line has its indices in brackets.
  let isRange: Bool
  /// The likely start of the first task, and its nodes. 0: unknown.
  var forecast: (startMicros: Int64, nodes: [String]) = (0, [])
  /// The machines of the nodes, by their names. Empty: they aren't needed.
  var hosts: [String: String] = [:]

  /// As in Slurm, a started job has only the partition in which it runs.
  private(set) var partitions: String

  init(_ task: Reeve_Api_V1_TaskRecord, of record: Reeve_Api_V1_JobRecord, isRange: Bool) {
    self.record = record
    partitions = record.partition.nonEmpty ?? SlurmVariable.defaultPartition
    self.task = task
    self.isRange = isRange
    state = SlurmState(task)
  }

  var name: String { record.name.nonEmpty ?? record.jobID }
  var firstTaskID: String { task.arrayStep > 0 ? "\(record.taskID).\(task.arrayIndex)" : record.taskID }
  var isElement: Bool { task.arrayStep > 0 || record.partial }
  var isHeld: Bool { task.pendingReason == .held || task.pendingReason == .heldByOperator }
  /// Only the jobs of Slurm's commands have a QOS.
  var hasStartedScript: Bool { task.startMicros > 0 && !record.qos.isEmpty }
  /// The element's own number, or else that of the job.
  var number: Int64 { isRange || task.number == 0 ? record.number : task.number }
  var nodes: [String] { task.nodes.split(separator: ",").map(String.init) }
  var cpusPerNode: Int64 { Int64(record.cpus.rounded(.up)) }
  var cpus: Int64 { cpusPerNode * Int64(record.nodeCount) }

  var id: String {
    guard let indexText else { return String(record.number) }
    return String(record.number) + (isRange ? "_[\(indexText)]" : "_" + indexText)
  }

  /// A text such as `3` or `2-9%4`. `nil`: the job is one task.
  var indexText: String? {
    guard isElement else { return nil }
    guard isRange else { return String(record.partial ? task.position : task.arrayIndex) }
    return indices.map(\.text).joined(separator: ",")
      + (record.maxParallel > 0 ? "%\(record.maxParallel)" : "")
  }

  private var indices: [IndexRange] {
    var ranges: [IndexRange] = []
    for part in [task] + laterTasks {
      let first = Int64(record.partial ? part.position : part.arrayIndex)
      let step = record.partial || part.count == 1 ? 1 : Int64(part.arrayStep)
      var range = IndexRange(first: first, last: first + step * Int64(part.count - 1), step: step)
      if step == 1, let previous = ranges.last, previous.step == 1, previous.last == first - 1 {
        range.first = ranges.removeLast().first
      }
      ranges.append(range)
    }
    return ranges
  }

  /// Selects exactly the tasks of this line.
  var selector: Reeve_Api_V1_TaskSelector {
    var selector = Reeve_Api_V1_TaskSelector()
    selector.jobID = record.jobID
    selector.taskID = record.taskID
    guard task.arrayStep > 0 else { return selector }
    let ranges = ([task] + laterTasks).map { part -> String in
      let last = part.arrayIndex + (part.count - 1) * part.arrayStep
      return part.count == 1 ? "\(last)" : "\(part.arrayIndex)-\(last)"
    }
    selector.taskID += "." + ranges.joined(separator: ",")
    return selector
  }

  /// Whether an ID names tasks of this line.
  func matches(_ id: SlurmJobID) -> Bool {
    guard let wanted = id.indices else {
      return id.number == record.number
        || ([task] + laterTasks).contains {
          $0.number > 0 && (0..<Int64($0.count)).contains(id.number - $0.number)
        }
    }
    return id.number == record.number && indices.contains { range in wanted.contains(where: range.overlaps) }
  }

  /// Whether the job has started, and has requested several partitions.
  var hasOpenPartition: Bool { !task.nodes.isEmpty && partitions.contains(",") }

  /// Keeps the first of the requested partitions that its node has. `ofNode` is comma-separated.
  mutating func choosePartition(among ofNode: String) {
    partitions = SlurmVariable.partition(among: partitions, ofNode: [ofNode].splitAtCommas)
  }

  /// Adds a later range of the same array. `false`: it needs a line of its own.
  mutating func absorb(_ later: SlurmJob) -> Bool {
    let other = later.record
    guard state == later.state, isHeld == later.isHeld, task.endMicros == later.task.endMicros,
      task.priority == later.task.priority, record.taskID == other.taskID, record.labels == other.labels,
      record.beginMicros == other.beginMicros, record.details == other.details,
      (record.cpus, record.memoryBytes, record.timeLimitMicros) == (
        other.cpus, other.memoryBytes, other.timeLimitMicros
      )
    else { return false }
    laterTasks.append(later.task)
    if task.pendingReason == .assigned { task.pendingReason = later.task.pendingReason }
    return true
  }

  /// One word. PSI/J knows no other reasons for failed jobs than these.
  var reason: String {
    switch (state, task.pendingReason, task.reason) {
    case (.pending, .held, _): "JobHeldUser"
    case (.pending, .heldByOperator, _): "JobHeldAdmin"
    case (.pending, .dependency, _), (.cancelled, _, .dependencyFailed): "Dependency"
    case (.pending, .beginTime, _), (.pending, .backOff, _): "BeginTime"
    case (.pending, .arrayLimit, _): "JobArrayTaskLimit"
    case (.pending, .noNode, _): "ReqNodeNotAvail"
    case (.pending, .limit, _): "AssociationResourceLimit"
    case (.pending, .behindOthers, _), (.pending, .reserved, _): "Priority"
    case (.pending, _, _): "Resources"
    case (.failed, _, .exitCode), (.failed, _, .signal): "NonZeroExitCode"
    case (.failed, _, _): "JobLaunchFailure"
    case (.timeout, _, _): "TimeLimit"
    case (.outOfMemory, _, _): "SystemFailure"
    case (.nodeFail, _, _): "NodeDown"
    default: "None"
    }
  }

  /// The code and the signal. A failed job never has `0:0`, because some clients read nothing else.
  var exitCode: String {
    switch state {
    case .failed: task.status < 0 ? "0:\(task.status.magnitude)" : "\(max(1, task.status)):0"
    case .outOfMemory: "0:125"
    default: "0:0"
    }
  }

  /// The microseconds for which the job has run.
  func elapsed(at now: Int64) -> Int64 {
    guard task.startMicros > 0 else { return 0 }
    return max(0, (state.hasEnded ? task.endMicros : now) - task.startMicros)
  }

  /// Replaces the placeholders in the name of an output file, as far as their values are known.
  func path(_ pattern: String) -> String {
    let index = task.arrayStep > 0 && !isRange ? UInt32(task.arrayIndex) : nil
    let name = index.map { "\(record.taskID).\($0)" } ?? record.taskID
    return Placeholders(
      job: JobID(record.jobID),
      task: name,
      attempt: .none,
      index: index,
      value: nil,
      node: nodes.first,
      outputs: SlurmVariable.numbers(job: UInt64(record.number), task: UInt64(number))
    )
    .expand(pattern)
  }
}

extension Reeve_Api_V1_JobRecord {
  var slurmAccount: String { account.nonEmpty ?? role }
  var slurmQOS: String { qos.nonEmpty ?? SlurmVariable.defaultQOS }
  fileprivate var labels: [String] { [name, comment, partition, account, qos] }
}

/// Indices of an array with equal distances.
private struct IndexRange {
  var first: Int64
  let last: Int64
  let step: Int64

  /// Slurm lists the indices of a short range with a step.
  private static let listedMax: Int64 = 10

  var text: String {
    if step == 1 { return first == last ? "\(first)" : "\(first)-\(last)" }
    guard (last - first) / step < Self.listedMax else { return "\(first)-\(last):\(step)" }
    return stride(from: first, through: last, by: Int(step)).map(String.init).joined(separator: ",")
  }

  func overlaps(_ other: ClosedRange<Int64>) -> Bool {
    let skipped = (max(0, other.lowerBound - first) + step - 1) / step
    return first + skipped * step <= min(last, other.upperBound)
  }
}
