import Glibc

/// Names a process in a file. Boot and start time tell it from later processes with the same ID.
package enum ProcessStamp {
  /// `nil`: the process has ended.
  package static func text(of pid: Int32) -> String? {
    guard let status = ProcessStatus(of: pid), status.state != "Z" else { return nil }
    return "\(pid) \(status.startTicks) \(Machine.currentBootID)"
  }

  /// Waits for the leader of a process group, and then kills the group.
  /// - Returns: whether it has ended in time.
  package static func awaitEnd(of stamp: String, within timeout: Duration) -> Bool {
    guard let pid = Int32(stamp.prefix { $0 != " " }), text(of: pid) == stamp else { return true }
    defer { kill(-pid, SIGKILL) }
    let deadline = ContinuousClock.now + timeout
    while text(of: pid) == stamp, .now < deadline { usleep(20_000) }
    return text(of: pid) != stamp
  }
}
