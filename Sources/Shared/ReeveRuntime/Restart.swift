import Foundation
import Glibc

/// Replaces this process by a new one of the same program.
///
/// The new process has the same arguments, process ID and standard streams. A role uses this if its state is
/// stored elsewhere. Otherwise the role would depend on its parent, which may wait for a long time before it
/// starts the role again.
package func restartProgram() -> Never {
  for name in (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? [] {
    if let file = Int32(name), file > 2 { _ = fcntl(file, F_SETFD, FD_CLOEXEC) }
  }
  ParentDeathPipe.leaveToNext()
  for number in terminatingSignals { signal(number, SIG_DFL) }
  var none = sigset_t()
  sigemptyset(&none)
  pthread_sigmask(SIG_SETMASK, &none, nil)
  let arguments = CommandLine.arguments.map { strdup($0) } + [nil]
  restoreFileLimit()
  // This path leads to the running program, even if its file has been replaced.
  execv("/proc/self/exe", arguments)
  _exit(1)
}
