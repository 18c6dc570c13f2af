package import ReeveModel

/// Decides whether a standby campaigns, and whether a leader hands over or keeps serving.
///
/// The lease alone prevents two leaders. These rules only move it to a healthy master.
package struct Election: Sendable {
  /// A master, as it has last described itself.
  package struct Candidate: Sendable {
    let address: String
    let faults: MasterFaults
    /// The last position of the journal that it has.
    let position: UInt64

    package init(address: String, faults: MasterFaults, position: UInt64) {
      self.address = address
      self.faults = faults
      self.position = position
    }
  }

  /// A successor must be healthy for this time while the leader isn't. Otherwise a short fault, or one that
  /// reaches all masters, would pass the lease around.
  package static let confirmationTime = TimeSpan.seconds(3)

  /// When the impaired leader began to see each standby healthy, with the leader's position then.
  private var healthySince: [String: (time: Instant, position: UInt64)] = [:]

  package init() {}

  /// Whether a standby that has the whole journal tries to take a free lease.
  ///
  /// The chosen successor comes first, and then the healthiest standbys. With `isLate`, they have had their
  /// time and may have failed.
  package static func campaigns(
    _ master: Candidate,
    among standbys: [Candidate],
    successor: String,
    isLate: Bool
  ) -> Bool {
    if isLate { return true }
    if standbys.contains(where: { $0.address == successor }) { return master.address == successor }
    return !standbys.contains { $0.address != master.address && $0.faults < master.faults }
  }

  /// Returns the address of the standby to which the leader hands over. `nil`: it keeps serving.
  package mutating func successor(of leader: Candidate, among standbys: [Candidate], at now: Instant)
    -> String?
  {
    let earlier = exchange(&healthySince, with: [:])
    guard !leader.faults.isEmpty else { return nil }
    var confirmed: [Candidate] = []
    for standby in standbys where standby.faults.isEmpty {
      let since = earlier[standby.address] ?? (time: now, position: leader.position)
      healthySince[standby.address] = since
      // A standby that hangs still looks healthy, but its position stays behind.
      if now - since.time >= Self.confirmationTime, standby.position >= since.position {
        confirmed.append(standby)
      }
    }
    return confirmed.max { $0.position < $1.position }?.address
  }
}
