import ReeveModel

/// The archives that each user has begun to upload in the current hour. The hour begins with the first one.
struct RecentUploads: Sendable {
  private struct Period: Sendable {
    var endMicros: Int64
    var archives: Set<UploadedArchive> = []
    var bytes = 0
  }

  private var periods: [String: Period] = [:]
  private static let length = TimeSpan.seconds(3_600)
  /// Each archive counts with at least this size, which bounds their number.
  private static let bytesMin = 4_096

  private func period(of user: String, at now: WallTime) -> Period? {
    periods[user].flatMap { $0.endMicros > now.microseconds ? $0 : nil }
  }

  func bytes(of user: String, at now: WallTime) -> Int { period(of: user, at: now)?.bytes ?? 0 }

  /// The bytes that an archive adds. 0: it already counts.
  func addedBytes(of archive: UploadedArchive, by user: String, at now: WallTime) -> Int {
    period(of: user, at: now)?.archives.contains(archive) == true ? 0 : max(Self.bytesMin, Int(archive.size))
  }

  mutating func add(_ archive: UploadedArchive, by user: String, at now: WallTime) {
    if period(of: user, at: now) == nil {
      periods[user] = Period(endMicros: now.microseconds + Self.length.microseconds)
    }
    let bytes = addedBytes(of: archive, by: user, at: now)
    periods[user]?.bytes += bytes
    periods[user]?.archives.insert(archive)
  }
}
