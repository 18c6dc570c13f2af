package import ReeveModel

/// One measurement of a node's disk.
package struct DiskSample: Hashable, Sendable {
  /// The free bytes.
  package var available: Int64
  /// The bytes that should stay free.
  package var reserve: Int64
  /// The number of files that the disk can have, if all are in use. `nil`: more can be created.
  package var exhaustedInodes: Int64?
  /// The attempts that were measured: those with a request, and all others while space is low.
  package var usageByAttempt: [AttemptID: DiskUse]

  /// Without a reserve, the disk is low when it is full.
  private static let significantBytesMin: Int64 = 1 << 20
  /// An attempt that has less than these parts of the reserve and of all inodes isn't blamed. Otherwise
  /// another program that fills the disk would get all tasks stopped, one after the other.
  private static let (reserveDivisor, inodesDivisor): (Int64, Int64) = (8, 16)

  package init(
    available: Int64,
    reserve: Int64 = 0,
    exhaustedInodes: Int64? = nil,
    usageByAttempt: [AttemptID: DiskUse] = [:]
  ) {
    (self.available, self.reserve) = (available, reserve)
    (self.exhaustedInodes, self.usageByAttempt) = (exhaustedInodes, usageByAttempt)
  }

  /// Whether an attempt should make room.
  package var isLow: Bool { available < max(reserve, Self.significantBytesMin) || exhaustedInodes != nil }

  /// How much an attempt contributes to the lack of space: its bytes beyond its request, or its files.
  /// - Returns: `nil` if space isn't low, or if the attempt's part is too small to matter.
  package func blame(for usage: DiskUse, requesting bytes: Int64) -> Int64? {
    if let exhaustedInodes { return usage.files > exhaustedInodes / Self.inodesDivisor ? usage.files : nil }
    let excess = usage.bytes - bytes
    return isLow && excess >= max(reserve / Self.reserveDivisor, Self.significantBytesMin) ? excess : nil
  }

  /// The attempt with the most blame. `request` returns its requested bytes, or `nil` if it has ended.
  package func largestConsumer(request: (AttemptID) -> Int64?) -> AttemptID? {
    let blamedAttempts = usageByAttempt.compactMap { attempt, usage in
      request(attempt).flatMap { blame(for: usage, requesting: $0) }.map { ($0, attempt) }
    }
    return blamedAttempts.max { $0 < $1 }?.1
  }
}
