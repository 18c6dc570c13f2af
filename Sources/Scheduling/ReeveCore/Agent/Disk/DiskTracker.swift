import ReeveModel

/// Computes the disk space that attempts can request on a node now.
struct DiskTracker: Sendable {
  /// The free bytes beyond the reserve. `nil`: not measured, as on virtual nodes.
  private var spareBytes: Int64?
  /// The part of its request that each attempt has filled.
  private var usedBytesByAttempt: [AttemptID: Int64] = [:]

  /// The usable space changes in steps of about this part. Otherwise each written file would be reported.
  private static let stepDivisor: Int64 = 64

  /// - Parameters:
  ///   - sample: the measurement.
  ///   - attempts: the attempts with their requests.
  mutating func recordSample(_ sample: DiskSample, _ attempts: AttemptTable) {
    spareBytes = sample.free.bytes - sample.reserve.bytes
    for (attempt, usage) in sample.usageByAttempt {
      guard let request = attempts[attempt]?.resources.disk, request > 0 else { continue }
      usedBytesByAttempt[attempt] = min(request, usage.bytes)
    }
  }

  /// The files of an ended attempt stay, but no longer count against a request.
  mutating func end(_ attempt: AttemptID) {
    if !usedBytesByAttempt.isEmpty { usedBytesByAttempt[attempt] = nil }
  }

  /// The bytes that all attempts together can request, including the running ones.
  ///
  /// The unused part of a request stays reserved for its attempt.
  func usableBytes(for attempts: AttemptTable) -> Int64 {
    let totalDisk = attempts.total.disk
    let currentBytes = attempts.usableDisk
    guard let spareBytes else { return currentBytes }
    let exactBytes = min(totalDisk, usedBytesByAttempt.values.reduce(spareBytes, +))
    let step = exactBytes == totalDisk ? 0 : max(0, exactBytes) / Self.stepDivisor
    let usable =
      (exactBytes - 2 * step...exactBytes).contains(currentBytes) ? currentBytes : exactBytes - step
    // Less than the running attempts have requested would also keep out tasks without a request.
    return min(totalDisk, max(usable, currentBytes - attempts.free.disk))
  }
}
