/// The directory, variables and umask that tasks take over from the process that submits them.
package struct SubmitterContext: Hashable, Sendable {
  /// The working directory of the process, as an absolute path. `nil`: it can't be used.
  package var directory: String?
  /// Whether tasks start in their sandbox, unless they choose otherwise.
  package var prefersSandbox: Bool
  /// Sorted by name, without repeats.
  package var environment: [TaskTemplate.Variable]
  /// `nil`: unknown.
  package var umask: UInt32?

  package init(
    directory: String?,
    prefersSandbox: Bool = false,
    environment: [TaskTemplate.Variable] = [],
    umask: UInt32? = nil
  ) {
    self.directory = directory
    self.prefersSandbox = prefersSandbox
    self.environment = environment
    self.umask = umask
  }

  /// Chooses the directory in which a task starts.
  ///
  /// Tasks with inputs, outputs or checkpoints start in the sandbox, because these files are there.
  /// - Parameters:
  ///   - template: the task, whose directory may be relative.
  ///   - isSandboxed: the task's own choice. `nil`: none.
  /// - Returns: an absolute path. `nil`: the sandbox.
  package func directory(of template: TaskTemplate, isSandboxed: Bool? = nil) -> String? {
    if let taskDirectory = template.directory {
      // No shell expands `~` or `$HOME`, so they stay relative, and the validation rejects them.
      guard let first = taskDirectory.unicodeScalars.first, !"/~$".unicodeScalars.contains(first),
        let directory
      else { return taskDirectory }
      if taskDirectory == "." { return directory }
      return directory == "/" ? "/\(taskDirectory)" : "\(directory)/\(taskDirectory)"
    }
    return isSandboxed ?? (prefersSandbox || template.hasSandboxFiles) ? nil : directory
  }
}

extension TaskTemplate {
  /// Whether Reeve puts files into the task's sandbox, or takes files from there.
  fileprivate var hasSandboxFiles: Bool { !inputs.isEmpty || !outputs.isEmpty || checkpoint != nil }
}
