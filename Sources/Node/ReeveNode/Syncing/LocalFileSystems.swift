import Glibc
import Synchronization

/// Syncs the file systems that keep writes in this machine's memory, because tasks may write to any of them.
///
/// Network file systems are left out. They send a file to their server when it is closed, and they may hang.
/// Each sync is a process, so that a disk that hangs can't keep the agent from exiting.
package final class LocalFileSystems: Sendable {
  package enum SyncOutcome: Equatable, Sendable {
    /// `problems` describes the file systems that were given up.
    case synced(problems: [String])
    /// The sync should be repeated, for this reason.
    case notStarted(String)
  }

  private let commands = Mutex<[String: ShellCommand]>([:])

  /// A file system is given up after this time. Otherwise no task of the node would ever count as synced.
  private static let syncTimeout = Duration.seconds(300)
  /// Local types that `/proc/filesystems` lists without a device.
  private static let typesWithoutDevice: Set<Substring> = ["zfs", "ubifs", "virtiofs"]

  package init() {}

  /// Blocks until all earlier writes are durable.
  package func sync() -> SyncOutcome {
    guard let mounts = Files.text("/proc/self/mountinfo"), let types = Files.text("/proc/filesystems") else {
      return .notStarted("can't read the list of mounts")
    }
    let paths = Self.mountPoints(in: mounts, types: types)
    commands.withLock { $0 = $0.filter { paths.contains($0.key) } }
    var problems: [String] = []
    for path in paths {
      switch command(for: path).run() {
      case .ended(.code(0), _): break
      case .ended(.code, let output):
        problems.append(String(decoding: output.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self))
      case .ended(.signal(let number), _): return .notStarted("the sync of \(path) got signal \(number)")
      case .late, .stuck: problems.append("the sync of \(path) hangs")
      case .notStarted(let error): return .notStarted("\(error)")
      }
    }
    return .synced(problems: problems)
  }

  private func command(for path: String) -> ShellCommand {
    commands.withLock { commands in
      let command =
        commands[path]
        ?? ShellCommand(
          "[ ! -r \"$MOUNT\" ] || exec sync -f \"$MOUNT\"",
          environment: ["MOUNT": path],
          timeout: Self.syncTimeout
        )
      commands[path] = command
      return command
    }
  }

  /// One mount point of each local file system that can be written to.
  /// - Parameters:
  ///   - mounts: The text of `/proc/self/mountinfo`.
  ///   - types: The text of `/proc/filesystems`.
  /// - Returns: The paths, in the order of their mounts.
  package static func mountPoints(in mounts: String, types: String) -> [String] {
    let onDevices = types.split(separator: "\n").filter { $0.hasPrefix("\t") }.map { $0.dropFirst() }
    let local = typesWithoutDevice.union(onDevices)
    let rows = mounts.split(separator: "\n").map { $0.split(separator: " ") }.filter { $0.count > 6 }
    // A later mount hides an earlier one on the same path.
    let visible = Dictionary(rows.map { ($0[4], $0[0]) }) { $1 }
    var devices: Set<Substring> = []
    return rows.compactMap { fields in
      guard let dash = fields[6...].firstIndex(of: "-"), dash + 1 < fields.count,
        // Other overlays belong to containers, and are on the disks of the machine.
        local.contains(fields[dash + 1]) || fields[dash + 1] == "overlay" && fields[4] == "/",
        fields.last?.hasPrefix("rw") == true, visible[fields[4]] == fields[0],
        devices.insert(fields[2]).inserted
      else { return nil }
      return unescaped(fields[4])
    }
  }

  /// The kernel writes spaces and some other characters as a backslash and three octal digits.
  private static func unescaped(_ path: Substring) -> String {
    let parts = path.split(separator: "\\", omittingEmptySubsequences: false)
    return parts.dropFirst().reduce(String(parts[0])) { text, part in
      guard let code = UInt8(part.prefix(3), radix: 8) else { return "\(text)\\\(part)" }
      return "\(text)\(Unicode.Scalar(code))\(part.dropFirst(3))"
    }
  }
}
