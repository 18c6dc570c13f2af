import ReeveAPI
import ReeveModel
import ReeveOutput
import ReeveReplication
import SwiftProtobuf

// Groups the failed tasks of a job by their cause.
extension JobAnalysis {
  private static let groupsMax = 20
  private static let linesPerReasonMax = 5
  /// Each line takes three reads from the history.
  private static let comparedMax = 100_000
  /// A limit stops a task at any point, so its last line says nothing about the cause.
  private static let limitReasons: [FailureReason] = [.outOfMemory, .outOfDisk, .timedOut]

  private struct Cause: Hashable {
    var step: Int
    var reason: FailureReason
    var status: Int32
    /// Without digits. `nil`: the lines may differ.
    var line: [UInt8]?
  }

  private struct Group {
    var first: TaskNumber
    var count = 0
    var nodes: Set<String> = []

    mutating func add(_ tasks: Int, on nodes: some Sequence<String>, first: TaskNumber) {
      self.first = min(self.first, first)
      count = count + tasks
      self.nodes.formUnion(nodes)
    }
  }

  func failures() async throws -> Reeve_Api_V1_JobFailures {
    var groups = [Cause: Group]()
    var total = 0
    let isReadable = isReadable
    let steps = try await forEachTask(in: [.failed]) { view, step in
      var cause = Cause(step: step, reason: view.reason, status: view.status, line: [])
      if isReadable, view.attempts > 0, !Self.limitReasons.contains(view.reason) {
        cause.line =
          total >= Self.comparedMax
          ? nil
          : Self.lastLine(call.runtime.history.result(of: view.number, withFiles: false)?.detail).utf8.filter
          {
            !$0.isDecimalDigit
          }
      }
      groups[cause, default: Group(first: view.number)].add(
        1,
        on: CollectionOfOne(view.node),
        first: view.number
      )
      total += 1
    }
    var response = Reeve_Api_V1_JobFailures()
    for (cause, group) in Self.bySize(Self.mergingRareLines(groups)).prefix(Self.groupsMax) {
      let views = try await call.details(from: group.first, of: job.id, limit: 1)
      // A user may have retried the task meanwhile.
      guard let example = views.first, example.state == .failed else { continue }
      var message = Reeve_Api_V1_FailureGroup()
      message.step = steps[cause.step]
      message.taskCount = Int32(clamping: group.count)
      message.lastLine = Self.lastLine(example.details?.end)
      message.mixed = cause.line == nil && group.count > 1
      message.nodeCount = Int32(group.nodes.subtracting([""]).count)
      message.example = Reeve_Api_V1_Task(example)
      let details = message.example.details
      message.example.details = .with {
        $0.redacted = details.redacted
        $0.message = details.message
        $0.failureHint = details.failureHint
        $0.stdoutTail = details.stdoutTail
        $0.stderrTail = details.stderrTail
        if details.hasTimeLimit { $0.timeLimit = details.timeLimit }
      }
      if group.count > 1, let index = example.index, example.name == "\(message.step).\(index)" {
        // One command retries all failed tasks of the array.
        let task = example.fullName
        let array = "\(example.job)/\(message.step)"
        message.example.details.failureHint = details.failureHint.replacing(
          "retry \(task.shellWord)",
          with: "retry \(array.shellWord)"
        )
      }
      response.groups.append(message)
      total -= group.count
    }
    response.omittedTaskCount = Int32(clamping: total)
    return response
  }

  private static func lastLine(_ detail: TaskEnd.Detail?) -> String {
    let line = TailText.lastLine(of: detail?.stderrTail ?? [])
    return line.isEmpty ? TailText.lastLine(of: Array((detail?.message ?? "").utf8)) : line
  }

  private static func bySize(_ groups: [Cause: Group]) -> [(key: Cause, value: Group)] {
    groups.sorted { ($1.value.count, $0.value.first) < ($0.value.count, $1.value.first) }
  }

  /// Lines that name a file would otherwise give each task its own group, and hide other causes.
  private static func mergingRareLines(_ groups: [Cause: Group]) -> [Cause: Group] {
    var merged = [Cause: Group]()
    var lineCounts = [Cause: Int]()
    for (cause, group) in bySize(groups) {
      var mixed = cause
      mixed.line = nil
      let rank = lineCounts[mixed] ?? 0
      if cause != mixed { lineCounts[mixed] = rank + 1 }
      merged[rank < linesPerReasonMax ? cause : mixed, default: Group(first: group.first)].add(
        group.count,
        on: group.nodes,
        first: group.first
      )
    }
    return merged
  }
}
