import Foundation
import Glibc
package import ReeveModel

/// A Unix socket that gives logins to local processes. The kernel names the caller, so it needs no secret.
///
/// A client connects and reads until the end. It gets a `ClusterLogin`, or the line `error=MESSAGE`. If it
/// gets nothing, it should try again.
package enum LoginSocket {
  package static let name = "login.sock"
  /// The directory of the socket if the master is a service.
  package static let serviceDirectory = "/run/reeve"

  /// Whether this process is a service. systemd sets the variable for `RuntimeDirectory=reeve`.
  package static var isOfService: Bool {
    ProcessInfo.processInfo.environment["RUNTIME_DIRECTORY"] == serviceDirectory
  }

  /// A client that waits for its answer. Its connection ends with this object.
  package final class LoginRequest: Sendable {
    package let process: Int32
    package let user: UInt32
    private let descriptor: Int32

    fileprivate init(_ peer: UnixSocket.Peer) {
      process = peer.process
      user = peer.user
      descriptor = peer.descriptor
    }

    deinit { close(descriptor) }

    /// Never waits, because an answer fits into the socket's buffer.
    package func answer(_ result: Result<ClusterLogin, Refusal>) {
      let text =
        switch result {
        case .success(let login): login.text
        case .failure(let refusal):
          refusal.code == .unavailable ? "" : "error=\(refusal.message)\nhint=\(refusal.hint)\n"
        }
      _ = send(descriptor, text, text.utf8.count, Int32(MSG_NOSIGNAL | MSG_DONTWAIT))
    }
  }

  /// Serves the socket on a thread of its own until the process ends.
  ///
  /// If several processes share the path, one of them serves it, and the next one takes over at its end.
  /// - Parameters:
  ///   - path: The path of the socket, of any length.
  ///   - isPublic: Whether other users may connect.
  ///   - onFailure: Gets the reason if the socket can't be made.
  ///   - handle: Gets each request.
  package static func serve(
    at path: String,
    isPublic: Bool,
    onFailure: @escaping @Sendable (String) -> Void,
    handle: @escaping @Sendable (LoginRequest) -> Void
  ) {
    let thread = Thread {
      do throws(UnixSocket.Failure) {
        let lock = open(path + ".lock", O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard lock >= 0 else { throw UnixSocket.Failure() }
        while flock(lock, LOCK_EX) != 0 { guard errno == EINTR else { throw UnixSocket.Failure() } }
        let listener = try UnixSocket.listen(at: path, mode: isPublic ? 0o666 : 0o600)
        var rates: [UInt32: RateLimit] = [:]
        while true {
          let request = LoginRequest(UnixSocket.accept(from: listener))
          if admit(request.user, &rates) { handle(request) }
        }
      } catch { onFailure("\(path): \(error)") }
    }
    thread.name = "login socket"
    thread.start()
  }

  /// Each account gets 50 logins per second. On a node, each of them costs the master a handshake.
  private static let loginCost = TimeSpan.milliseconds(20)
  /// A user with subordinate IDs has many of them.
  private static let accountsMax = 10_000

  private static func admit(_ user: UInt32, _ rates: inout [UInt32: RateLimit]) -> Bool {
    guard user != 0, user != geteuid() else { return true }
    if rates.count > accountsMax { rates = [:] }
    return rates[user, default: RateLimit(burst: .seconds(2))].admit(loginCost, at: BootClock.boot()) == nil
  }

  /// An agent first waits for a master, and the master for the report of the task's start.
  private static let timeoutSeconds = 15
  /// The time for further tries after an empty answer, such as beyond the rate.
  private static let retryTime = TimeSpan.seconds(2)

  /// Requests a login for this process. Blocks until the answer comes.
  /// - Throws: `denied` if the user or the process gets none, `unavailable` if another try can help.
  package static func request(at path: String) throws(Refusal) -> ClusterLogin {
    var text: String
    let end = BootClock.boot() + retryTime
    do {
      text = try read(path)
      while text.isEmpty, BootClock.boot() < end {
        usleep(.random(in: 20_000...200_000))
        text = try read(path)
      }
    } catch {
      guard error.code == EACCES else { throw noAnswer(from: path, ": \(error)") }
      throw Refusal(
        .denied,
        field: "login",
        "you don't have permission to use \"\(path)\"",
        hint: "ask an operator for a login from `reeve token create`"
      )
    }
    guard !text.isEmpty else { throw noAnswer(from: path, "") }
    guard text.hasPrefix("error=") else { return try ClusterLogin(parsing: text, from: path) }
    let lines = text.split(separator: "\n")
    let hint = lines.first { $0.hasPrefix("hint=") }?.dropFirst("hint=".count) ?? ""
    throw Refusal(.denied, field: "login", String(lines[0].dropFirst("error=".count)), hint: String(hint))
  }

  private static func noAnswer(from path: String, _ reason: String) -> Refusal {
    Refusal(
      .unavailable,
      field: "login",
      "no login from \"\(path)\"\(reason)",
      hint: "check that the cluster is running"
    )
  }

  private static func read(_ path: String) throws(UnixSocket.Failure) -> String {
    let descriptor = try UnixSocket.connect(to: path)
    defer { close(descriptor) }
    var timeout = timeval(tv_sec: timeoutSeconds, tv_usec: 0)
    setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
    var bytes = [UInt8](repeating: 0, count: 16_384)
    var size = 0
    while true {
      let count = bytes[size...].withUnsafeMutableBytes { Glibc.read(descriptor, $0.baseAddress, $0.count) }
      if count == 0 { return String(decoding: bytes[..<size], as: UTF8.self) }
      guard count > 0 || errno == EINTR else { throw UnixSocket.Failure() }
      size += max(0, count)
    }
  }
}
