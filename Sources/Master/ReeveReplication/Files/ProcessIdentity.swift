import Glibc

/// A process of this machine. PIDs are reused, so the start time identifies it as well.
package struct ProcessIdentity: Hashable, Sendable {
  package let pid: Int32
  /// The start time, in clock ticks since the machine started.
  package let started: UInt64

  init(pid: Int32, started: UInt64) {
    self.pid = pid
    self.started = started
  }

  /// - Returns: `nil` if there is no such process. Zombies don't count.
  package init?(of pid: Int32) {
    // The second field is the program's name, which can contain any character. The other fields are counted
    // from its end.
    guard let bytes = try? Descriptor(opening: "/proc/\(pid)/stat", flags: O_RDONLY).read(4_096, at: 0),
      let end = bytes.lastIndex(of: UInt8(ascii: ")"))
    else { return nil }
    // The fields are split as bytes, because standbys read them many times a second.
    let fields = bytes[(end + 1)...].split(separator: UInt8(ascii: " "), maxSplits: 20)
    guard fields.count > 19, !fields[0].elementsEqual("Z".utf8),
      let started = UInt64(String(decoding: fields[19], as: UTF8.self))
    else { return nil }
    self.init(pid: pid, started: started)
  }

  /// This process.
  package static let current = ProcessIdentity(of: getpid()) ?? ProcessIdentity(pid: getpid(), started: 0)

  package var isAlive: Bool { ProcessIdentity(of: pid) == self }

  /// Kills the process with SIGKILL, which also works if it is stopped.
  /// - Returns: Whether it was alive and the signal could be sent.
  package func kill() -> Bool { isAlive && Glibc.kill(pid, SIGKILL) == 0 }
}
