import Glibc
import ReeveProcess

/// The systemd unit of a supervisor and its tasks.
///
/// It outlives the agent's unit at a restart. At a shutdown it stops first, while tasks can still save their work.
package enum TaskScope {
  /// Units stop in the reverse order of their start. All enabled services start before `multi-user.target`.
  private static let neededUnits = [
    "multi-user.target", "remote-fs.target", "local-fs.target", "network.target", "network-online.target",
    "autofs.service", "nfs-server.service", "docker.service", "containerd.service", "podman.service",
  ]
  /// The time after which systemd kills all processes. The supervisor's own grace period ends long before.
  private static let stopMicroseconds = UInt64(
    (Supervisor.shutdownGraceMax + .seconds(25)) / .microseconds(1)
  )
  /// The subgroup of the supervisor itself, because only groups without processes can pass controllers on.
  /// hierarchies.c knows this name.
  private static let supervisorGroupName = "supervisor"

  /// Whether systemd is stopping all units. A new supervisor would be stopped too late for its tasks.
  package static var isManagerStopping: Bool { ServiceManager.current?.isStopping ?? false }

  /// Whether the tasks of this user end at the user's logout.
  package static var endsAtLogout: Bool { ServiceManager.current?.endsAtLogout ?? false }

  /// Starts a supervisor in a new scope. If systemd refuses, it runs without one, and `onProblem` gets the reason.
  static func spawn(
    _ command: [String],
    of directory: String,
    by manager: ServiceManager,
    onProblem: (String) -> Void
  ) throws -> Int32 {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      throw FileError(action: "create a socket", errno: errno)
    }
    // The supervisor looks for control groups only after this.
    defer { for end in ends { close(end) } }
    let pid = try ProcessSpawn.start(command + ["--wait"], files: [STDIN_FILENO: .descriptor(ends[0])])
    do { try start(for: pid, of: directory, by: manager) } catch { onProblem("\(error)") }
    return pid
  }

  private static func start(for pid: Int32, of directory: String, by manager: ServiceManager) throws {
    let fileSystems = mountUnits(inTable: Files.text("/etc/fstab") ?? "")
    let precedingUnits = neededUnits + fileSystems + (manager.ownUnit.map { [$0] } ?? [])
    let group = try manager.startScope(
      "reeve-tasks",
      for: pid,
      [
        "Description": .text("Reeve tasks of node \(directory.split(separator: "/").last ?? "")"),
        "Delegate": .flag(true), "TasksMax": .wideNumber(.max),
        "After": .array("s", precedingUnits.map { .text($0) }),
        "TimeoutStopUSec": .wideNumber(stopMicroseconds),
        // systemd signals all processes of a scope. Tasks ignore this signal, and get SIGTERM from the supervisor.
        "KillSignal": .signedNumber(SIGURG),
      ]
    )
    let directory = "/sys/fs/cgroup\(group)"
    guard access("\(directory)/cgroup.controllers", F_OK) == 0 else { return }
    mkdir("\(directory)/\(supervisorGroupName)", 0o755)
    try Files.writeSetting("\(pid)", to: "\(directory)/\(supervisorGroupName)/cgroup.procs")
  }

  /// The units of the file systems in an fstab. No target waits for those with the option `nofail`.
  package static func mountUnits(inTable table: String) -> [String] {
    table.split(separator: "\n").compactMap { line in
      let fields = line.split(whereSeparator: \.isWhitespace)
      guard fields.count > 1, fields[0].first != "#", fields[1].first == "/" else { return nil }
      let name = fields[1].replacing("\\040", with: " ").split(separator: "/").map(escaped).joined(
        separator: "-"
      )
      // systemd rejects longer names.
      return (1...249).contains(name.utf8.count) && name.first != "." ? "\(name).mount" : nil
    }
  }

  /// Escapes a part of a path, as `systemd-escape` does.
  private static func escaped(_ part: some StringProtocol) -> String {
    part.utf8.map { byte in
      let character = Character(Unicode.Scalar(byte))
      let isPlain =
        character.isASCII && (character.isLetter || character.isNumber || ":_.".contains(character))
      return isPlain ? String(character) : "\\x\(byte < 16 ? "0" : "")\(String(byte, radix: 16))"
    }.joined()
  }
}
