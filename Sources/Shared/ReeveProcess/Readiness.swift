import Glibc
import Synchronization

/// Tells systemd that a unit with `Type=notify` has started, as `sd_notify` does.
package enum Readiness {
  /// `nil`: no service manager listens, or it knows already.
  private static let socket = Mutex<String?>(nil)
  private static let variable = "NOTIFY_SOCKET"
  /// The variable that keeps the socket for a program that replaces this process. Children have another ID.
  private static var ownVariable: String { "REEVE_NOTIFY_\(getpid())" }

  /// The longest wait for other machines. Otherwise their outage would block the boot of this one.
  private static let waitLimit = Duration.seconds(30)

  /// Takes the socket from the environment, so that child processes don't get it. Call it at the start.
  /// - Parameter awaited: The reason for a late start, such as `the master`.
  package static func begin(awaiting awaited: String) {
    guard let path = (getenv(variable) ?? getenv(ownVariable)).map({ String(cString: $0) }) else { return }
    unsetenv(variable)
    setenv(ownVariable, path, 1)
    socket.withLock { $0 = path }
    Task {
      try? await Task.sleep(for: waitLimit)
      socket.withLock { send("READY=1\nSTATUS=waiting for \(awaited)", to: $0) }
    }
  }

  /// Reports that this process serves requests. Later calls do nothing.
  package static func report() { socket.withLock { send("READY=1\nSTATUS=", to: $0.take()) } }

  private static func send(_ text: String, to path: String?) {
    guard let path, let file = connectSocket(to: path, type: SOCK_DGRAM) else { return }
    _ = Glibc.send(file, text, text.utf8.count, Int32(MSG_NOSIGNAL))
    close(file)
  }
}
