import FoundationEssentials
package import ReeveAPI
package import ReeveModel

/// Names the first failed tasks after waiting for jobs, and the command that shows more.
package struct FailureReport: Sendable {
  /// More tasks would push the summary off a small terminal.
  package static let tasksMax = 3

  /// With details.
  private let tasks: [Reeve_Api_V1_Task]
  private let longer: JobID?

  /// - Parameters:
  ///   - tasks: the first failed tasks, with details.
  ///   - longer: a job with more failed tasks than these. `nil`: these are all.
  package init(_ tasks: [Reeve_Api_V1_Task], longer: JobID? = nil) {
    self.tasks = tasks
    self.longer = longer
  }

  /// A line for each task and one for the hint. Empty: no task has failed.
  package var lines: [String] {
    guard let first = tasks.first else { return [] }
    var hint = "hint: see more with `\(Self.command(showing: first))`"
    if let longer { hint += ", list all with `reeve ps \(longer.text.shellWord) --state failed`" }
    return tasks.map { "reeve: \($0.fullName) \(Self.end($0))" } + [hint]
  }

  /// How a task ended, and the reason in the words of Reeve or of the task itself.
  private static func end(_ task: Reeve_Api_V1_Task) -> String {
    let message = task.messageOfEnd
    if task.isSkipped { return message.isEmpty ? "not run: a dependency failed" : message }
    let lastLine = TailText.lastLine(of: Array(task.details.stderrTail))
    // The message about a command that ended by itself is mostly about its checkpoint.
    let hasOwnWords = task.reason == .exitCode || task.reason == .signal
    let words = (hasOwnWords ? [lastLine, message] : [message, lastLine]).first { !$0.isEmpty }
    let details = [words ?? "", task.details.failureHint].filter { !$0.isEmpty }.joined(separator: " ")
    return "failed (\(task.failureWords))" + (details.isEmpty ? "" : ": \(details)")
  }

  private static func command(showing task: Reeve_Api_V1_Task) -> String {
    let name = task.fullName.shellWord
    if !task.details.stderrTail.isEmpty { return "reeve logs --stderr \(name)" }
    return task.details.stdoutTail.isEmpty ? "reeve show \(name)" : "reeve logs \(name)"
  }
}

/// The last output of a task, as text for terminals.
package enum TailText {
  private static let charactersMax = 200

  /// The last line that isn't blank, without escape sequences. Empty: there is none.
  package static func lastLine(of tail: [UInt8]) -> String {
    // Only the end is decoded, because the master compares the lines of many tasks.
    var rest = tail[...]
    while !rest.isEmpty {
      let start = rest.dropLast().lastIndex { $0 == 0x0a || $0 == 0x0d }.map { $0 + 1 } ?? 0
      if let line = lastLines(1, of: Array(rest[start...])).first { return line }
      rest = rest[..<start]
    }
    return ""
  }

  /// The last lines that aren't blank, without escape sequences.
  static func lastLines(_ count: Int, of tail: [UInt8]) -> [String] {
    // Progress bars separate their lines by carriage returns.
    let lines = String(decoding: tail, as: UTF8.self).split(whereSeparator: \.isNewline)
    return lines.map(plain).filter { !$0.isEmpty }.suffix(count).map {
      $0.count > charactersMax ? $0.prefix(charactersMax) + "…" : $0
    }
  }

  /// Drops colours and other characters that would control the terminal.
  static func plain(_ line: Substring) -> String {
    var text = ""
    var scalars = line.unicodeScalars[...]
    while let scalar = scalars.popFirst() {
      if scalar == "\u{1b}" {
        // A control sequence ends with a letter or a similar character.
        guard scalars.popFirst() == "[" else { continue }
        while let next = scalars.popFirst(), !(0x40...0x7e).contains(next.value) {}
      } else if scalar.isPrintable {
        text.unicodeScalars.append(scalar)
      } else if !text.isEmpty, text.last != " " {
        text.append(" ")
      }
    }
    return text.last == " " ? String(text.dropLast()) : text
  }
}

extension Reeve_Api_V1_JobFailures {
  /// Empty: no task has failed.
  package var fields: [Field] {
    let rows: [Value] = groups.map {
      .object([
        Field("step", .text($0.step)), Field("tasks", .integer($0.taskCount)),
        Field("reason", .word($0.example.failure.code)), Field("exitCode", $0.example.exitCodeValue),
        Field("lastLine", .word($0.lastLine)), Field("example", .text($0.example.fullName)),
      ])
    }
    return rows.isEmpty ? [] : [Field("failures", .list(rows))]
  }

  /// Each group with its cause and an example, for people.
  package var text: String {
    let lines = groups.flatMap { group -> [String] in
      let task = group.example
      let tasks = Amounts.count(Int(group.taskCount), "task")
      let nodes = group.nodeCount > 1 ? "\(group.nodeCount) nodes" : task.node
      let cause = task.failureWords + (nodes.isEmpty ? "" : " on \(nodes)")
      let head =
        group.taskCount == 1
        ? "\(task.fullName): \(cause)" : "\(tasks) of \(group.step): \(cause), such as \(task.fullName)"
      let details = [
        group.lastLine, group.mixed ? "(the other tasks may have other lines)" : "", task.details.failureHint,
      ]
      return [head] + details.filter { !$0.isEmpty }.map { "  \($0)" }
    }
    let rest =
      omittedTaskCount > 0 ? ["\(Amounts.count(Int(omittedTaskCount), "task")) with other causes"] : []
    return (lines + rest).joined(separator: "\n")
  }
}
