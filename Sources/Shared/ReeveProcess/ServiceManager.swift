import Glibc

/// The instance of systemd that manages the units of this process's user.
///
/// Calls use the manager's own socket, as container runtimes do, because the system may have no bus.
/// `systemd-run` can't create a scope without waiting for the units that it is ordered after.
package struct ServiceManager: Sendable {
  package struct ManagerError: Error, CustomStringConvertible {
    package let description: String
  }

  private let socket: String
  /// The unit of this process, such as `reeve-agent.service`. `nil`: the manager doesn't know this process.
  package let ownUnit: String?

  /// The time that systemd has for an answer, and then to move a process.
  private static let timeoutSeconds = 10
  private static let interface = "org.freedesktop.systemd1.Manager"
  private static let object = "/org/freedesktop/systemd1"

  /// `nil`: the machine has no systemd, or this process isn't from a login of its user.
  ///
  /// A batch job or a service with `User=` must stay in its control group. Users get controllers only with
  /// version 2 of control groups.
  package static var current: ServiceManager? {
    let user = geteuid()
    let group = group(of: getpid())
    let socket = user == 0 ? "/run/systemd/private" : "/run/user/\(user)/systemd/private"
    let hasDelegation =
      group.starts(with: ["user.slice", "user-\(user).slice"])
      && access("/sys/fs/cgroup/cgroup.controllers", F_OK) == 0
    guard access(socket, W_OK) == 0, user == 0 || hasDelegation else { return nil }
    let units = group.filter { $0.ends(with: ".service") || $0.ends(with: ".scope") }
    let isOfUser = units.first == "user@\(user).service"
    return ServiceManager(socket: socket, ownUnit: user == 0 ? units.first : isOfUser ? units.last : nil)
  }

  /// Whether the manager and its units end when the user logs out.
  package var endsAtLogout: Bool {
    guard geteuid() != 0, let name = getpwuid(geteuid())?.pointee.pw_name else { return false }
    return access("/var/lib/systemd/linger/\(String(cString: name))", F_OK) != 0
  }

  /// Whether this process is in the scope of a login, which may be killed at its end.
  package static var isInSession: Bool { group(of: getpid()).last?.starts(with: "session-") ?? false }

  /// Whether the manager is stopping all units, for a shutdown or after a logout.
  package var isStopping: Bool {
    let arguments: [BusValue] = [.text(Self.interface), .text("SystemState")]
    let call = BusCall("Get", of: "org.freedesktop.DBus.Properties", at: Self.object, arguments)
    return (try? send(call)) == "stopping"
  }

  /// Moves a process into a new scope, and waits until it is there.
  /// - Parameters:
  ///   - prefix: The start of the scope's name.
  ///   - pid: The process.
  ///   - properties: The settings of the scope. Its order matters only when it stops.
  /// - Returns: The path of its control group, from the root of the hierarchy.
  /// - Throws: The reason why the process has stayed in its unit.
  @discardableResult package func startScope(
    _ prefix: String,
    for pid: Int32,
    _ properties: KeyValuePairs<String, BusValue>
  ) throws(ManagerError) -> String {
    let name = "\(prefix)-\(String(UInt32.random(in: 1 << 28 ... .max), radix: 16)).scope"
    let commonProperties: KeyValuePairs<String, BusValue> = [
      "PIDs": .array("u", [.number(UInt32(pid))]), "CollectMode": .text("inactive-or-failed"),
    ]
    let allProperties = (Array(commonProperties) + Array(properties)).map {
      BusValue.record([.text($0), .variant($1)])
    }
    let arguments: [BusValue] = [
      .text(name), .text("ignore-dependencies"), .array("(sv)", allProperties), .array("(sa(sv))", []),
    ]
    _ = try send(BusCall("StartTransientUnit", of: Self.interface, at: Self.object, arguments))
    for _ in 0..<Self.timeoutSeconds * 500 {
      let group = Self.group(of: pid)
      if group.last == name { return "/" + group.joined(separator: "/") }
      usleep(2_000)
    }
    throw ManagerError(description: "systemd didn't start \(name)")
  }

  /// The names in the path of a process's control group, in the hierarchy of systemd.
  private static func group(of pid: Int32) -> [String] {
    guard let file = fopen("/proc/\(pid)/cgroup", "re") else { return [] }
    defer { fclose(file) }
    var bytes = [UInt8](repeating: 0, count: 16_384)
    let count = fread(&bytes, 1, bytes.count, file)
    let lines = String(decoding: bytes[..<count], as: UTF8.self).split(separator: "\n")
      .map { $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false) }
      .filter { $0.count == 3 }
    let line = lines.first { $0[1] == "name=systemd" } ?? lines.first { $0[1].isEmpty }
    return line?[2].split(separator: "/").map(String.init) ?? []
  }

  // MARK: Calls

  /// - Returns: The first argument of the answer.
  private func send(_ call: BusCall) throws(ManagerError) -> String {
    let file = try connect()
    defer { close(file) }
    // The answer to the greeting comes first. Older versions of systemd overlook a call that arrives with it.
    let user = "\(geteuid())".utf8.map { String($0, radix: 16) }.joined()
    try write(Array("\0AUTH EXTERNAL \(user)\r\n".utf8), to: file)
    guard try read(from: file).starts(with: "OK ".utf8) else {
      throw ManagerError(description: "\(socket) rejects this user")
    }
    try write(Array("BEGIN\r\n".utf8), to: file)
    try awaitReading(of: file)
    try write(call.bytes, to: file)
    var bytes: [UInt8] = []
    while true {
      guard let reply = BusReply(takingFrom: &bytes) else {
        bytes += try read(from: file)
        continue
      }
      if reply.isError { throw ManagerError(description: reply.text) }
      if reply.isAnswer { return reply.text }
    }
  }

  /// Waits until systemd has read all bytes that were sent.
  private func awaitReading(of file: Int32) throws(ManagerError) {
    for _ in 0..<Self.timeoutSeconds * 1_000 {
      var unread: Int32 = 0
      guard ioctl(file, UInt(TIOCOUTQ), &unread) == 0, unread > 0 else { return }
      usleep(1_000)
    }
    throw ManagerError(description: "\(socket) doesn't answer")
  }

  private func connect() throws(ManagerError) -> Int32 {
    guard let file = connectSocket(to: socket, type: SOCK_STREAM) else { throw failure }
    var timeout = timeval(tv_sec: Self.timeoutSeconds, tv_usec: 0)
    setsockopt(file, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
    guard peerProcessID(of: file) > 0 else {
      // Our process IDs would name other processes there.
      close(file)
      throw ManagerError(description: "systemd runs outside this container")
    }
    return file
  }

  private func write(_ bytes: [UInt8], to file: Int32) throws(ManagerError) {
    guard Glibc.send(file, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count else { throw failure }
  }

  private func read(from file: Int32) throws(ManagerError) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: 16_384)
    while true {
      let count = Glibc.read(file, &bytes, bytes.count)
      if count > 0 { return Array(bytes[..<count]) }
      if count == 0 || errno != EINTR { throw ManagerError(description: "\(socket) doesn't answer") }
    }
  }

  private var failure: ManagerError {
    ManagerError(description: "\(socket): \(String(cString: strerror(errno)))")
  }
}

extension String {
  fileprivate func ends(with suffix: String) -> Bool { utf8.reversed().starts(with: suffix.utf8.reversed()) }
}
