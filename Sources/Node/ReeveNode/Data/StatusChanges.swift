import Glibc

/// Counts the changes of a stored file's `ctime` that the store's own links don't explain.
///
/// A task can restore the time of modification after a write, but not the `ctime`.
struct StatusChanges: Sendable {
  /// A file from an earlier agent may have changed at any time.
  static let unknown = StatusChanges(lastSeen: timespec())

  /// `nil`: no task has had the file as an input.
  private var lastSeen: timespec?
  private(set) var foreignCount = 0
  /// The value of `foreignCount` at the start of the last successful comparison with the checksum.
  var verifiedCount = 0

  init(lastSeen: timespec? = nil) { self.lastSeen = lastSeen }

  /// Counts a change since the last call.
  mutating func observe(_ path: String) {
    let time = Self.changeTime(of: path)
    if let lastSeen, lastSeen.tv_sec != time.tv_sec || lastSeen.tv_nsec != time.tv_nsec { foreignCount += 1 }
    lastSeen = time
  }

  /// Accepts the change that the store has just made.
  mutating func ignoreChange(of path: String) { lastSeen = Self.changeTime(of: path) }

  private static func changeTime(of path: String) -> timespec {
    var status = stat()
    lstat(path, &status)
    return status.st_ctim
  }
}
