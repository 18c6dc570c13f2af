package import ReeveAPI
import ReeveModel

/// The messages of `reeve run` about its task.
package enum RunNotice {
  /// A file on this machine that has the name of a program.
  package enum ProgramFile: Sendable {
    case executable, notExecutable
    /// Its first line names an interpreter, and ends with a carriage return.
    case windowsScript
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

  /// Says why the task has failed.
  /// - Parameters:
  ///   - task: the ended task, with details.
  ///   - file: the file with the program's name in the task's directory. `nil`: none, or unknown.
  /// - Returns: the message, and a line with a hint if there is one. `nil`: the exit code says it all.
  package static func end(of task: Reeve_Api_V1_Task, file: ProgramFile? = nil) -> String? {
    let advice = file.flatMap { hint(on: $0, of: task) } ?? task.details.failureHint
    if task.reason == .unspecified { return nil }
    if task.reason == .exitCode {
      return advice.isEmpty ? nil : "exit code \(task.exitCode)\nhint: \(advice)"
    }
    var parts = ["job \(task.jobID)", task.failure.code]
    let message = task.messageOfEnd
    if !message.isEmpty { parts.append(message) }
    let text = parts.joined(separator: ": ")
    return advice.isEmpty ? text : "\(text)\nhint: \(advice)"
  }

  private static func hint(on file: ProgramFile, of task: Reeve_Api_V1_Task) -> String? {
    // With `#!/usr/bin/env`, the script starts, and `env` exits with 127.
    if file == .windowsScript, task.status == 127, let name = task.details.command.first?.shellWord {
      return "the script has Windows line endings. Convert them with: sed -i 's/\\r$//' \(name)"
    }
    guard let program = failedProgram(of: task) else { return nil }
    let isPath = program.contains("/")
    let name = program.shellWord
    switch file {
    case .executable where !isPath: return "to run the file in the task's directory, use ./\(name)"
    case .executable, .windowsScript:
      let isUnexplained = task.status == 127 && task.details.failureHint.isEmpty
      return isUnexplained ? "check that the node has this file, and the interpreter in its first line" : nil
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
