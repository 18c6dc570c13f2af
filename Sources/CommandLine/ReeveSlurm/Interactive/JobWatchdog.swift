import ReeveRuntime
import Foundation
import ReeveProcess

/// A process that cancels a job if this one is killed. It waits for the end of a pipe.
struct JobWatchdog: Sendable {
  private let pipeEnd: Int32
  /// No user waits for the watchdog, so it can outlast the restart of a master.
  private static let outageLimit = "10m"
  private static let script = #"read -r job && ! read -r dismissal && exec "$0" cancel "$job""#

  init() throws {
    var ends: [Int32] = [-1, -1]
    guard pipe(&ends) == 0 else { throw SlurmError("can't create a pipe; raise `ulimit -n`") }
    defer { close(ends[0]) }
    pipeEnd = ends[1]
    let program = Executable.beside("reeve")
    let discarded = ProcessSpawn.ChildFile.path("/dev/null", O_WRONLY)
    var variables = SlurmInstallation.variables().filter { EnclosingJob.variable($0.key) == nil }
    variables["REEVE_CONNECT_TIMEOUT"] = Self.outageLimit
    // With its own session, it survives a signal to the caller's process group.
    _ = try ProcessSpawn.start(
      ["/bin/sh", "-c", Self.script, program],
      variables: variables,
      files: [STDIN_FILENO: .descriptor(ends[0]), STDOUT_FILENO: discarded, STDERR_FILENO: discarded],
      hasOwnSession: true
    )
  }

  func watch(_ job: String) { write(pipeEnd, job + "\n", job.utf8.count + 1) }

  /// Call this when the job has ended.
  func dismiss() { write(pipeEnd, "\n", 1) }
}
