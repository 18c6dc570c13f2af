import ReeveModel

/// Computes the disk space that attempts can request on a node now.
struct DiskTracker: Sendable {
  /// The free bytes beyond the reserve. `nil`: not measured, as on virtual nodes.
  private var spare: Int64?
  /// The part of its request that each attempt has filled.
  private var filled: [AttemptID: Int64] = [:]

  /// The usable space changes in steps of about this part. Otherwise each written file would be reported.
  private static let stepPart: Int64 = 64

  /// - Parameters:
  ///   - sample: the measurement.
  ///   - attempts: the attempts with their requests.
  mutating func recordSample(_ sample: DiskSample, _ attempts: AttemptTable) {
    spare = sample.available - sample.reserve
    for (attempt, usage) in sample.usageByAttempt {
      guard let request = attempts[attempt]?.resources.disk, request > 0 else { continue }
      filled[attempt] = min(request, usage.bytes)
    }
  }

  /// The files of an ended attempt stay, but no longer count against a request.
  mutating func end(_ attempt: AttemptID) { if !filled.isEmpty { filled[attempt] = nil } }

  /// The bytes that all attempts together can request, including the running ones.
  ///
  /// The unused part of a request stays reserved for its attempt.
  func usableBytes(for attempts: AttemptTable) -> Int64 {
    let (totalDisk, current) = (attempts.total.disk, attempts.usableDisk)
    guard let spare else { return current }
    let exact = min(totalDisk, filled.values.reduce(spare, +))
    let step = exact == totalDisk ? 0 : max(0, exact) / Self.stepPart
    let usable = (exact - 2 * step...exact).contains(current) ? current : exact - step
    // Less than the running attempts have requested would also keep out tasks without a request.
    return min(totalDisk, max(usable, current - attempts.free.disk))
  }
}
