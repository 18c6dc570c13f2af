/// Files of ended attempts that an agent removes together, because looking at each attempt would take long.
package struct FileGroup: Hashable, Comparable, Sendable {
  /// The time from which on attempts were added.
  package var start: WallTime
  /// The time of the last attempt, or a later one. `.none`: the group is open, so more attempts follow.
  package var end: WallTime
  /// Whether all its attempts have failed. If space runs low, their files are removed last.
  package var hasFailed: Bool

  package init(start: WallTime, end: WallTime = .none, hasFailed: Bool = false) {
    self.start = start
    self.end = end
    self.hasFailed = hasFailed
  }

  package var isOpen: Bool { end == .none }

  /// Orders groups by time.
  package static func < (a: FileGroup, b: FileGroup) -> Bool {
    (a.start, a.end, a.hasFailed ? 1 : 0) < (b.start, b.end, b.hasFailed ? 1 : 0)
  }
}
