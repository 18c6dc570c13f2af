package import ReeveModel

/// Limits the bytes that each actor adds to the audit file. Otherwise one user could rotate all other lines away.
package struct AuditQuota: Sendable {
  /// About 6,000 lines. At this rate, one actor needs four months to fill the rotated files.
  package static let bytesPerPeriod = 1 << 20
  package static let period = TimeSpan.seconds(86_400)

  private var bytesByActor: [String: Int] = [:]
  private var periodEnd = Instant?.none

  package init() {}

  /// Counts a line, and returns whether it is within the quota of its actor.
  package mutating func admitLine(bytes: Int, of actor: String, at now: Instant) -> Bool {
    if now >= periodEnd ?? now {
      bytesByActor = [:]
      periodEnd = now + Self.period
    }
    let total = bytesByActor[actor, default: 0] + bytes
    bytesByActor[actor] = total
    return total <= Self.bytesPerPeriod
  }
}
