package import ReeveModel

/// Decides when an agent removes the files of ended attempts.
package struct FileRetention: Sendable {
  /// The time for which files are kept after the end of their job. `nil`: no master has answered yet.
  package private(set) var keptFor: TimeSpan?
  /// The age that the next expired groups may have in total. It grows with time.
  private var deletableSpan = TimeSpan.zero
  private var lastCheckedAt: Instant?
  /// Expired groups with files of jobs that had not ended long enough, and when to look at them again.
  private var recheckTimes: [FileGroup: Instant] = [:]

  /// After a step of the clock, all files may seem to be old. They are then removed no faster than this, so
  /// that there is time to correct the clock: a month of files takes more than a day.
  private static let catchUpFactor: Int64 = 24
  /// A group covers this part of the time for which files are kept. Readers look into all of them.
  private static let groupsPerTime: Int64 = 60
  private static let shortestSpan = TimeSpan.seconds(1)

  package init() {}

  package mutating func keep(for time: TimeSpan) { keptFor = time }

  /// The time after which a group of files is closed.
  package var groupSpan: TimeSpan { retentionFraction(Self.groupsPerTime) }

  /// The interval between two looks at the same files.
  private var interval: TimeSpan { retentionFraction(30) }

  private func retentionFraction(_ parts: Int64) -> TimeSpan {
    let time = keptFor ?? Limits.defaultFileRetention
    return max(Self.shortestSpan, .microseconds(time.microseconds / parts))
  }

  /// Finds the groups whose files have expired, unless their job needs them.
  /// - Parameters:
  ///   - groups: all groups, the oldest first.
  ///   - now: the current time.
  /// - Returns: the groups to look at now.
  package mutating func expired(_ groups: [FileGroup], at now: Now) -> [FileGroup] {
    guard let keptFor else { return [] }
    let elapsed = lastCheckedAt.map { now.boot - $0 } ?? .zero
    lastCheckedAt = now.boot
    deletableSpan = min(interval, deletableSpan + .microseconds(elapsed.microseconds * Self.catchUpFactor))
    recheckTimes = recheckTimes.filter { groups.contains($0.key) }
    var expired: [FileGroup] = []
    for group in groups where !group.isOpen {
      guard group.end.microseconds + keptFor.microseconds <= now.wall.microseconds else { continue }
      if let next = recheckTimes[group] {
        if next <= now.boot { expired.append(group) }
        continue
      }
      let cost = min(interval, TimeSpan(microseconds: group.end.microseconds - group.start.microseconds))
      guard cost <= deletableSpan else { break }
      deletableSpan = TimeSpan(microseconds: deletableSpan.microseconds - cost.microseconds)
      expired.append(group)
    }
    return expired
  }

  /// Notes that some jobs still need files of an expired group.
  package mutating func retain(_ group: FileGroup, at now: Instant) { recheckTimes[group] = now + interval }
}
