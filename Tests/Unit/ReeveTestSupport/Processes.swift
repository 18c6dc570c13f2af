import Foundation
package import Glibc

/// Processes listed in `/proc`.
package enum Processes {
  package struct Role {
    package var pid: pid_t
    /// `master`, `rack` or `agent`.
    package var verb: String
    /// The value of `--name`. `nil`: the role is a master.
    package var name: String?
  }

  /// Returns the roles that a process has started.
  package static func roles(of parent: pid_t) -> [Role] {
    all.filter { self.parent(of: $0) == parent }.compactMap { pid in
      let words = words(pid, "cmdline")
      guard words.count > 1 else { return nil }
      let flag = words.firstIndex(of: "--name")
      return Role(pid: pid, verb: words[1], name: flag.map { words[$0 + 1] })
    }
  }

  /// Processes whose command line or environment contains `text`. The path of a temporary directory finds all
  /// processes that use it.
  package static func mentioning(_ text: String) -> [pid_t] {
    let bytes = Data(text.utf8)
    return all.filter { pid in
      pid != getpid() && ["cmdline", "environ"].contains { content(pid, $0).range(of: bytes) != nil }
    }
  }

  /// Sorts processes by their start. Their IDs don't tell the order, because they wrap around in a long run.
  package static func oldestFirst(_ pids: [pid_t]) -> [pid_t] {
    func startTick(_ pid: pid_t) -> Int { stat(pid)?.dropFirst(19).first.flatMap { Int($0) } ?? .max }
    return pids.map { (startTick($0), $0) }.sorted(by: <).map(\.1)
  }

  package static func describe(_ pid: pid_t) -> String {
    "\(pid) (\(words(pid, "cmdline").joined(separator: " ")))"
  }

  /// Whether the process exists and isn't a zombie.
  package static func isAlive(_ pid: pid_t) -> Bool {
    guard let stat = stat(pid) else { return false }
    return stat.first != "Z" && stat.first != "X"
  }

  /// Whether the process has a handler for a signal.
  package static func handles(_ signal: Int32, _ pid: pid_t) -> Bool { mask("SigCgt", of: pid, has: signal) }

  /// Whether the process has set a signal to be ignored.
  package static func ignores(_ signal: Int32, _ pid: pid_t) -> Bool { mask("SigIgn", of: pid, has: signal) }

  private static func mask(_ name: String, of pid: pid_t, has signal: Int32) -> Bool {
    let lines = String(decoding: content(pid, "status"), as: UTF8.self).split(separator: "\n")
    guard let line = lines.first(where: { $0.hasPrefix("\(name):") }) else { return false }
    return (UInt64(line.suffix(16), radix: 16) ?? 0) >> UInt64(signal - 1) & 1 == 1
  }

  private static var all: [pid_t] {
    ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap { pid_t($0) }
  }

  /// The parts of a file such as `cmdline`, which NUL separates.
  package static func words(_ pid: pid_t, _ file: String) -> [String] {
    content(pid, file).split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
  }

  /// The content of a file of a process. Empty: the process is gone, or belongs to the kernel.
  ///
  /// Foundation leaks 4 KiB each time it reads an empty file.
  private static func content(_ pid: pid_t, _ file: String) -> Data {
    let descriptor = open("/proc/\(pid)/\(file)", O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return Data() }
    defer { close(descriptor) }
    return withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 4_096) { buffer in
      var bytes = Data()
      while case let count = read(descriptor, buffer.baseAddress, buffer.count), count > 0 {
        bytes.append(UnsafeBufferPointer(rebasing: buffer[..<count]))
      }
      return bytes
    }
  }

  private static func parent(of pid: pid_t) -> pid_t? {
    stat(pid).flatMap { $0.count > 1 ? pid_t($0[1]) : nil }
  }

  /// The fields after the name: state, parent and so on. The name itself can contain any character.
  private static func stat(_ pid: pid_t) -> [Substring]? {
    let text = String(decoding: content(pid, "stat"), as: UTF8.self)
    return text.lastIndex(of: ")").map { text[text.index(after: $0)...].split(separator: " ") }
  }
}
