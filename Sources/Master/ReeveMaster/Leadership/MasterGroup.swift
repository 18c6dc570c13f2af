import Dispatch
import Glibc
import ReeveEtcd
package import ReeveModel
package import ReeveReplication
import ReeveRuntime

/// The leader and its standbys.
package struct MasterGroup: Sendable {
  private let lease: any Lease
  /// The last position of the journal.
  private let position: @Sendable () -> UInt64
  /// Measures the leader's health, and may block.
  private let faults: @Sendable () -> MasterFaults
  /// The leader's record. `nil`: it doesn't listen on both ports yet.
  private let leaderRecord = LatestValue<MasterRecord>()

  private static let answerTime = DispatchTimeInterval.milliseconds(10)
  /// Standbys report their positions about once per second.
  private static let catchUpTime = Duration.seconds(5)

  package init(
    lease: any Lease,
    position: @escaping @Sendable () -> UInt64,
    faults: @escaping @Sendable () -> MasterFaults
  ) {
    self.faults = faults
    self.lease = lease
    self.position = position
  }

  /// Sets the leader's addresses for gRPC and HTTP. All other methods wait for this call, because the first
  /// requests arrive before the HTTP port is open.
  package func listens(at address: String, http: String) {
    leaderRecord.value = MasterRecord(address: address, http: http)
  }

  /// `nil`: the masters share files.
  var etcd: EtcdStore? { (lease as? EtcdLease)?.store }

  /// The leader, followed by the standbys. Empty: the lease's store doesn't answer, or the task is cancelled.
  private func records() async -> [MasterRecord] {
    while leaderRecord.value == nil, !Task.isCancelled { try? await Task.sleep(for: .milliseconds(5)) }
    let (storedMasters, faults) = await onThread { (lease.masters(), self.faults()) }
    guard let ownAddress = leaderRecord.value, !storedMasters.isEmpty else { return [] }
    // The store gets the leader's addresses later. Until then, its address there is empty.
    var records =
      [ownAddress] + storedMasters.filter { !$0.address.isEmpty && $0.address != ownAddress.address }
    // Masters with common files have the same faults.
    for i in records.indices where i == 0 || etcd == nil { records[i].faults = faults }
    return records
  }

  /// All masters, the leader first.
  package var masters: [MasterView] {
    get async {
      let position = position()
      return await records().enumerated().map { i, record in
        // A standby reports 0 until it has caught up.
        let behind = record.count == 0 ? nil : Int(position - min(record.count, position))
        return MasterView(
          address: record.address,
          isLeading: i == 0,
          behind: i == 0 ? 0 : behind,
          pid: Int(record.process.pid),
          http: record.http,
          faults: record.faults,
          version: record.version
        )
      }
    }
  }

  /// The masters that have failed. Masters with common files run on one machine, and aren't tracked.
  func lostAddresses() async -> [String] { (try? await etcd?.lostMasters()) ?? [] }

  /// The addresses at which other machines reach the masters, the leader first.
  func reachableAddresses() async throws(Refusal) -> [Address] {
    let masterAddresses = await masters.compactMap { try? Address(parsing: $0.address) }.filter {
      $0.port != 0
    }
    guard !masterAddresses.isEmpty else {
      throw Refusal(.unavailable, "the master can't read the addresses of the masters", hint: "try again")
    }
    return masterAddresses.map(\.reachable)
  }

  /// Transfers the leadership to a standby. An empty address: to the healthiest one that is least behind.
  /// - Returns: The address of the next leader.
  func promote(_ address: String) async throws(Refusal) -> String {
    let masterRecords = await records(afterJoinOf: address)
    let standbys = masterRecords.dropFirst()
    guard address.isEmpty || address != masterRecords.first?.address else { return address }
    let successor =
      address.isEmpty
      ? standbys.max { ($1.faults, $0.count) < ($0.faults, $1.count) }
      : standbys.first { $0.address == address }
    guard let successor else {
      let standbyList = standbys.map(\.address).joined(separator: ", ")
      throw Refusal(
        .notFound,
        field: "address",
        standbys.isEmpty
          ? "no standby master found"
          : "no standby master found at \(address.quoted)",
        hint: standbys.isEmpty
          ? "start one with `reeve master` on the same \(etcd == nil ? "data directory" : "--store")"
          : "use one of: \(standbyList)"
      )
    }
    guard successor.faults.isEmpty || masterRecords.allSatisfy({ !$0.faults.isEmpty }) else {
      throw Refusal(
        .unavailable,
        field: "address",
        "the standby at \(successor.address) is impaired: \(successor.faults.names.joined(separator: ", "))",
        hint: "wait until `reeve masters` shows it as healthy, or promote another one"
      )
    }
    if !successor.faults.contains(.journal) { try await awaitCatchUp(of: successor) }
    // The master ends as if by SIGTERM, which keeps all decisions. The delay lets the answer leave first.
    FileThreads.newQueue().asyncAfter(deadline: .now() + Self.answerTime) {
      lease.handOver(to: successor.address)
      kill(getpid(), SIGTERM)
    }
    return successor.address
  }

  /// Lists the masters when a standby in etcd has reported its health, or when it has had the time for that.
  ///
  /// A standby registers again after each stall that outlasts its lease. Meanwhile, it is first missing and then
  /// impaired, although it needs only a moment.
  private func records(afterJoinOf address: String) async -> [MasterRecord] {
    guard etcd != nil else { return await records() }
    let deadline = ContinuousClock.now + Self.catchUpTime
    while true {
      // The lost ones are read first, so that a standby that returns in between is in one of the lists.
      let isLost = await lostAddresses().contains(address)
      let masterRecords = await records()
      let standby = masterRecords.dropFirst().first { $0.address == address }
      let isJoining = standby.map { $0.count == 0 } ?? isLost
      guard isJoining, ContinuousClock.now < deadline, !Task.isCancelled else { return masterRecords }
      try? await Task.sleep(for: .milliseconds(100))
    }
  }

  /// Waits until a standby has read the entries so far. One that hangs would leave the cluster without a leader.
  private func awaitCatchUp(of standby: MasterRecord) async throws(Refusal) {
    let address = standby.address
    let target = position()
    let deadline = ContinuousClock.now + Self.catchUpTime
    while ContinuousClock.now < deadline, !Task.isCancelled {
      let storedMasters = await onThread { lease.masters() }
      if let latest = storedMasters.first(where: { $0.address == address }), latest.count >= target {
        // In an idle cluster, a standby can have all entries although it hangs.
        if latest.beats == 0 || latest.beats != standby.beats { return }
      }
      try? await Task.sleep(for: .milliseconds(100))
    }
    throw Refusal(
      .unavailable,
      field: "address",
      "the standby at \(address) stays behind the leader, or hangs",
      hint: "check its process and its log, or promote another one"
    )
  }
}
