import Glibc
import ReeveModel
import ReeveProcess
import ReeveRuntime

/// A process that was started without a shell.
struct Program: Sendable {
  let pid: pid_t

  /// - Parameters:
  ///   - arguments: the arguments, beginning with the program's path.
  ///   - variables: variables that are added to those of this process.
  ///   - output: the file for standard output. `nil`: the output is discarded.
  ///   - log: the file to which standard output and standard error are appended instead.
  ///   - parentDeathPipe: tells the process that this one is gone.
  ///   - yields: whether other processes get the CPU first.
  ///   - hasOwnSession: whether it leads a session. Linux divides the CPUs between sessions first (autogroups).
  ///   - isPolled: whether clients poll the cluster. They can fill the CPUs, so a high niceness would starve its racks.
  /// - Throws: `unavailable` if the program can't be started.
  init(
    _ arguments: [String],
    variables: [String: String] = [:],
    output: String? = nil,
    log: String? = nil,
    parentDeathPipe: ParentDeathPipe? = nil,
    yields: Bool = false,
    hasOwnSession: Bool = false,
    isPolled: Bool = false
  ) throws(Refusal) {
    var files: [Int32: ProcessSpawn.ChildFile] = [STDIN_FILENO: .path("/dev/null", O_RDONLY)]
    if let log {
      files[STDOUT_FILENO] = .path(log, O_WRONLY | O_CREAT | O_APPEND)
      files[STDERR_FILENO] = .descriptor(STDOUT_FILENO)
    } else {
      files[STDOUT_FILENO] = .path(output ?? "/dev/null", O_WRONLY | O_CREAT | O_TRUNC)
    }
    if let parentDeathPipe {
      files[ParentDeathPipe.descriptor] = .descriptor(parentDeathPipe.childEnd)
    }
    // The rack schedulers and virtual nodes of a benchmark leave the CPUs to the master.
    let variables = isPolled ? variables : variables.merging(["REEVE_YIELD": "1"]) { $1 }
    do {
      pid = try BatchPolicy.apply(if: yields) {
        try ProcessSpawn.start(arguments, variables: variables, files: files, hasOwnSession: hasOwnSession)
      }
    } catch { throw Refusal(.unavailable, "can't start \(arguments[0].quoted): \(error)") }
  }

  /// Waits until the process has ended.
  /// - Returns: the exit status, or 128 + n for signal n.
  @discardableResult
  func wait() -> Int32 {
    var status: Int32 = 0
    while waitpid(pid, &status, 0) < 0, errno == EINTR {}
    return Self.exitCode(status)
  }

  /// The exit status, which can be read only once. `nil`: the process is running.
  func poll() -> Int32? {
    var status: Int32 = 0
    return waitpid(pid, &status, WNOHANG) == pid ? Self.exitCode(status) : nil
  }

  private static func exitCode(_ status: Int32) -> Int32 {
    status & 0x7f == 0 ? status >> 8 & 0xff : 128 + status & 0x7f
  }
}
