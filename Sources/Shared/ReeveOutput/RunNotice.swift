package import ReeveAPI
import ReeveModel

/// The messages of `reeve run` about its task.
package enum RunNotice {
  /// A file on this machine that has the name of a program.
  package enum ProgramFile: Sendable {
    case executable, notExecutable
  }

  /// Says that the task is queued, and how to find out why. `nil`: it has started.
  package static func queue(_ task: Reeve_Api_V1_Task) -> String? {
    guard !task.hasRun, !task.state.isTerminal else { return nil }
    return "job \(task.jobID) is queued\nhint: see why with `reeve explain \(task.jobID.shellWord)`"
  }

  /// The program that couldn't be started. `nil`: the task has another problem.
  package static func failedProgram(of task: Reeve_Api_V1_Task) -> String? {
    guard task.reason == .couldNotStart, [126, 127].contains(task.status) else { return nil }
    return task.details.command.first
  }

  /// Says why the task didn't end by itself.
  /// - Parameters:
  ///   - task: the ended task, with details.
  ///   - file: the file with the program's name in the task's directory. `nil`: none, or unknown.
  /// - Returns: the message, and a line with a hint if there is one.
  package static func end(of task: Reeve_Api_V1_Task, file: ProgramFile? = nil) -> String {
    var parts = ["job \(task.jobID)", task.failure.code]
    let message = task.messageOfEnd
    if !message.isEmpty { parts.append(message) }
    let text = parts.joined(separator: ": ")
    let adviceOnFile = failedProgram(of: task).flatMap { program in file.flatMap { hint(program, $0) } }
    let advice = adviceOnFile ?? task.details.failureHint
    return advice.isEmpty ? text : "\(text)\nhint: \(advice)"
  }

  private static func hint(_ program: String, _ file: ProgramFile) -> String? {
    let isPath = program.contains("/")
    let name = program.shellWord
    switch file {
    case .executable: return isPath ? nil : "to run the file in the task's directory, use ./\(name)"
    case .notExecutable:
      return isPath
        ? "make the file executable with `chmod +x \(name)`"
        : "to run the file in the task's directory, use `chmod +x \(name)`, and then ./\(name)"
    }
  }
}

extension Reeve_Api_V1_Task {
  /// Why the task ended, with the name of a program that couldn't be started. Empty: there is no message.
  var messageOfEnd: String {
    let message = details.message
    let start = "The program "
    guard let program = RunNotice.failedProgram(of: self), message.hasPrefix(start) else { return message }
    return "The program \(program.quoted) \(message.dropFirst(start.count))"
  }
}
