import ArgumentParser
import Foundation
import Glibc
import ReeveClient
import ReeveModel
import ReeveRuntime

/// The data directory of a cluster on this machine, locked by one `reeve up` at a time.
struct DataDirectory {
  let path: String
  /// The descriptor of the lock file. The kernel releases the lock when the process ends.
  private let lock: Int32

  var token: String { "\(path)/token" }
  /// The file with the masters' addresses.
  ///
  /// This file exists only while the cluster is up, so that clients don't wait for a stopped cluster.
  var address: String { "\(path)/address" }
  private var lastAddress: String { "\(path)/address.last" }
  var logs: String { "\(path)/log" }
  /// The checkpoints of all nodes. Copies on the same disk would be useless.
  var checkpoints: String { "\(path)/checkpoints" }

  init(holding path: String) throws {
    try FileTrust.check("\(path)/token")
    for name in ["log", "checkpoints"] { try makeDirectory("\(path)/\(name)") }
    self.path = try wholePath(path)
    lock = open(Self.lock(in: path), O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard lock >= 0, Self.acquireLock(lock) else {
      throw Refusal(
        .conflict,
        field: "data",
        "a cluster is already running in \"\(path)\"",
        hint: "stop it with `\(downCommand)`, or choose another directory with --data"
      )
    }
  }

  /// Records this process as the `reeve up` of the directory.
  func recordHolder() {
    let pid = "\(getpid())\n"
    // If the disk is full, `reeve down` says that it can't find the process.
    if ftruncate(lock, 0) == 0 { _ = write(lock, pid, pid.utf8.count) }
  }

  /// The command that stops the cluster of this directory.
  var downCommand: String {
    let isDefault = (try? wholePath(ClusterAddress.dataDirectory())) == path
    return isDefault ? "reeve down" : "reeve down --data \(path.shellWord)"
  }

  /// The `reeve up` that holds a directory. `nil`: none that this user can see on this machine.
  ///
  /// The recorded ID alone proves nothing, because it may be from an earlier boot or from another machine.
  static func holder(of path: String) -> pid_t? {
    var locked = stat()
    var opened = stat()
    guard let text = try? String(contentsOfFile: lock(in: path), encoding: .utf8),
      let pid = pid_t(text.filter(\.isNumber)), pid != getpid(), stat(lock(in: path), &locked) == 0
    else { return nil }
    let files = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(pid)/fd")) ?? []
    let hasLock = files.contains {
      stat("/proc/\(pid)/fd/\($0)", &opened) == 0
        && (opened.st_dev, opened.st_ino) == (locked.st_dev, locked.st_ino)
    }
    return hasLock ? pid : nil
  }

  static func lock(in path: String) -> String { "\(path)/up.lock" }

  /// Retries for 0.1 s, because `isHeld` takes the lock, too.
  private static func acquireLock(_ lock: Int32) -> Bool {
    for _ in 0..<10 {
      if flock(lock, LOCK_EX | LOCK_NB) == 0 { return true }
      usleep(10_000)
    }
    return false
  }

  /// Whether a `reeve up` runs or starts in this directory.
  static func isHeld(_ path: String) -> Bool { isLocked(lock(in: path)) }

  /// Whether a master runs in this directory, whichever command has started it.
  static func hasMaster(_ path: String) -> Bool {
    isLocked("\(path)/\(LoginSocket.name).lock") || isLocked("\(path)/master/lock")
  }

  private static func isLocked(_ file: String) -> Bool {
    let lock = open(file, O_RDONLY | O_CLOEXEC)
    guard lock >= 0 else { return false }
    // Closing the file also releases the lock, if this call has taken it.
    defer { close(lock) }
    return flock(lock, LOCK_SH | LOCK_NB) != 0
  }

  /// Removes the address file, so that clients don't use it.
  ///
  /// Call this when no master listens: before the first one starts, and after the last one has ended.
  func retireAddress() { unlink(address) }

  /// Keeps the addresses for the next start, in the order in which the masters were started.
  ///
  /// The address file begins with the leader. After a fail-over, that isn't the address that the user chose.
  func remember(_ addresses: [Address]) { try? writeWhole(addresses.list + "\n", to: lastAddress) }

  /// The last addresses of the masters, if they are free. Reusing them keeps the variables of open shells
  /// valid.
  var lastAddresses: [Address] {
    // A `reeve master` may have used the directory before.
    let text = [lastAddress, address].lazy.compactMap { try? String(contentsOfFile: $0, encoding: .utf8) }
      .first
    guard let text, let last = try? [Address](parsing: text.filter { !$0.isWhitespace }, field: "address")
    else { return [] }
    return last.filter { !$0.isIPv6 && Self.becomesFree($0) }
  }

  /// Waits for the address for up to a second. Masters of a `reeve up` that was just killed may still be
  /// ending.
  private static func becomesFree(_ address: Address) -> Bool {
    for _ in 0..<50 {
      if isFree(address) { return true }
      usleep(20_000)
    }
    return false
  }

  private static func isFree(_ address: Address) -> Bool {
    let socket = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    guard socket >= 0 else { return false }
    defer { close(socket) }
    var enabled: Int32 = 1
    setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &enabled, socklen_t(MemoryLayout<Int32>.size))
    var socketAddress = sockaddr_in()
    socketAddress.sin_family = sa_family_t(AF_INET)
    socketAddress.sin_port = in_port_t(address.port).bigEndian
    guard inet_pton(AF_INET, address.host, &socketAddress.sin_addr) == 1 else { return false }
    return withUnsafePointer(to: &socketAddress) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(socket, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
      }
    }
  }

  /// Up to three last lines of a role's log.
  func tail(ofLog name: String) -> String {
    let bytes = FileManager.default.contents(atPath: "\(logs)/\(name).log") ?? Data()
    let lines = String(decoding: bytes.suffix(4_096), as: UTF8.self).split(separator: "\n")
    let lastLines = lines.suffix(3)
    // An earlier start may have ended with the same line.
    let earlierEnd = lastLines.dropLast().lastIndex { $0 == lines.last }
    return lastLines[(earlierEnd.map { $0 + 1 } ?? lastLines.startIndex)...].joined(separator: "\n")
  }
}

/// The absolute path without links. Roles get it as an argument, and may have another working directory.
func wholePath(_ path: String) throws -> String {
  guard let absolutePath = realpath(path, nil) else {
    throw UsageError(
      "can't find \(path.quoted): \(String(cString: strerror(errno)))",
      hint: "check the path and its permissions"
    )
  }
  defer { free(absolutePath) }
  return try pathText(absolutePath)
}

/// Creates a directory and its parents, accessible only to this user.
func makeDirectory(_ path: String) throws {
  for end in path.indices.dropFirst().filter({ path[$0] == "/" }) + [path.endIndex] {
    let part = String(path[..<end])
    // With the slash, only a directory passes.
    if mkdir(part, 0o700) == 0 || errno == EEXIST && access("\(part)/", F_OK) == 0 { continue }
    throw UsageError(
      "can't create the directory \(part.quoted): \(String(cString: strerror(errno)))",
      hint: path.hasPrefix(ClusterAddress.dataDirectory())
        ? "set REEVE_DATA to a directory that you can write" : "check the path and its permissions"
    )
  }
}

extension DataDirectory {
  /// The help of the option `--data`.
  static var help: ArgumentHelp {
    ArgumentHelp("Data directory (default: ~/.local/state/reeve) [env: REEVE_DATA]", valueName: "dir")
  }
}
