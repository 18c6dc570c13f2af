import Glibc
import ReeveModel
import ReeveProcess
import ReeveRuntime

/// Starts this program again in one of its roles.
enum ChildProcess {
  /// - Parameters:
  ///   - arguments: the arguments without the program's name.
  ///   - log: the file to which standard output and standard error are appended. `nil`: the child writes to the
  ///     standard error of this process.
  ///   - parentDeathPipe: tells the child that this process is gone.
  ///   - yields: whether other processes get the CPU first, as with `chrt --batch`.
  /// - Returns: the process ID.
  /// - Throws: `unavailable` if the system can't start the process.
  static func spawn(
    _ arguments: [String],
    log: String?,
    parentDeathPipe: ParentDeathPipe,
    yields: Bool = false
  ) throws(Refusal) -> pid_t {
    do {
      return try BatchPolicy.apply(if: yields) {
        try ProcessSpawn.start(
          ["reeve"] + arguments,
          // This path names the running program, even if its file has been replaced.
          program: "/proc/self/exe",
          files: [
            STDIN_FILENO: .path("/dev/null", O_RDONLY),
            STDOUT_FILENO: log.map { .path($0, O_WRONLY | O_CREAT | O_APPEND, mode: 0o640) }
              ?? .descriptor(STDERR_FILENO),
            STDERR_FILENO: .descriptor(STDOUT_FILENO),
            ParentDeathPipe.descriptor: .descriptor(parentDeathPipe.childEnd),
          ],
          // Ctrl-C must reach only this process, which then stops the roles.
          hasOwnGroup: true
        )
      }
    } catch { throw Refusal(.unavailable, "can't start \(arguments[0]): \(error)") }
  }
}
