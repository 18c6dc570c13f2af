import Glibc
import ReeveOutput

/// Prints advice if Ctrl-C interrupts the wait for a job. The job itself continues.
enum Interruption {
  // A signal handler reads these variables. They are set once, before the handler is installed.
  nonisolated(unsafe) private static var text: UnsafeMutablePointer<CChar>?
  nonisolated(unsafe) private static var length = 0

  /// Installs the signal handler. `hint` tells the user how to follow the job again.
  static func explain(_ outcome: String, hint: String) {
    let message = "\nreeve: interrupted, but \(outcome)\nhint: \(hint)\n"
    text = strdup(message)
    length = message.utf8.count
    signal(SIGINT) { _ in
      write(STDERR_FILENO, Interruption.text, Interruption.length)
      _exit(ExitStatus.interrupted)
    }
  }
}
