import Foundation
package import ReeveModel
package import ReeveReplication
import ReeveRuntime
import ReeveWire
import Synchronization

/// The lease of a master in etcd. Its keys list the master as a standby or as the leader.
///
/// The end of the lease is counted from the moment when its renewal was sent, on the boot clock. However late
/// the answer arrives, etcd can't end the lease earlier. The master stops acting shortly before the end.
/// It continues if a late renewal succeeds, because that proves that no other master has led meanwhile.
package final class EtcdLease: Lease {
  package let store: EtcdStore
  private let id: Int64
  /// The long lease of the key that outlives a crash.
  private let memberID: Int64
  private let state: Mutex<State>
  /// The end of the lease, in microseconds of the boot clock.
  private let expiryMicros: Atomic<Int64>

  private struct State {
    var record: MasterRecord
    var published: MasterRecord?
    /// The revision of the key `leader`, which is unique. `nil`: another master leads.
    var term: Int64?
    var reportedAt = Instant(microseconds: 0)
    var memberRenewedAt = BootClock.boot()
  }

  /// The time for which a leader tries to renew its lease after the end, in microseconds.
  ///
  /// etcd renews no lease during its own election, and extends all of them afterwards. The time is short,
  /// because racks stay with a leader that is cut off from etcd until it exits.
  private static let electionMicros: Int64 = 5_000_000
  /// The safety margin before the end of the lease, in microseconds. Clocks differ slightly, and messages
  /// take time.
  private static let safetyMarginMicros: Int64 = 500_000

  /// A master that fails is listed as lost for this time, which covers a weekend.
  private static let memberSeconds: Int64 = 72 * 3_600

  private init(_ store: EtcdStore, id: Int64, memberID: Int64, until: Int64, _ record: MasterRecord) {
    self.memberID = memberID
    self.store = store
    self.id = id
    self.expiryMicros = Atomic(until)
    state = Mutex(State(record: record))
  }

  /// Registers a master as a standby, for as long as the lease is renewed.
  /// - Parameters:
  ///   - address: The master's address.
  ///   - http: The master's address for HTTP.
  ///   - store: The store of the cluster.
  ///   - note: Called with the ID of the lease before it has any keys.
  /// - Returns: The lease. The master doesn't lead yet.
  /// - Throws: `JournalError`.
  package static func registerStandby(
    at address: String,
    http: String = "",
    in store: EtcdStore,
    note: (Int64) -> Void = { _ in }
  ) async throws -> EtcdLease {
    let memberID = try await store.client.grant(seconds: memberSeconds, within: store.timeout).id
    let sent = BootClock.boot().microseconds
    let (id, seconds) = try await store.client.grant(
      seconds: store.lease.components.seconds,
      within: store.timeout
    )
    note(id)
    var record = MasterRecord(address: address, http: http)
    // It hasn't read the journal yet.
    record.faults = .journal
    let lease = EtcdLease(
      store,
      id: id,
      memberID: memberID,
      until: sent + seconds * 1_000_000 - safetyMarginMicros,
      record
    )
    try await lease.publishRecord()
    _ = try await store.transact([
      .put(store.key("members/\(address)"), Data(record.encoded), lease: memberID)
    ])
    return lease
  }

  /// Ends a lease that is no longer in use, so that no master must wait until it expires.
  /// - Throws: `JournalError`. A lease that has already ended is no error.
  package static func end(_ id: Int64, in store: EtcdStore) async throws {
    try await store.client.revoke(id, within: store.timeout)
  }

  /// Tries to become the leader.
  /// - Returns: Whether this master leads.
  /// - Throws: `JournalError`.
  package func lead() async throws -> Bool {
    let record = state.withLock { $0.record }
    // The address stays empty until the new leader listens. Until then, the master is listed as its own
    // successor.
    var next = record
    next.address = ""
    next.successor = record.address
    let answer = try await store.transact(
      if: [.isAbsent(store.key("leader"))],
      [
        .put(store.key("leader"), Data(next.encoded), lease: id),
        .delete(store.key("masters/\(record.address)")),
        .delete(store.key("successor")),
      ],
      else: [.range(store.key("leader"))]
    )
    // If an earlier answer was lost, this master already leads.
    let ownPair = answer.responses.first?.responseRange.kvs.first { $0.lease == id }
    guard answer.succeeded || ownPair != nil else { return false }
    state.withLock { $0.term = ownPair?.createRevision ?? answer.header.revision }
    return true
  }

  /// A condition for writes. It holds only while this master leads.
  var isLeading: Etcdserverpb_Compare { .isOf(state.withLock { $0.term } ?? -1, store.key("leader")) }

  package var isHeld: Bool { BootClock.boot().microseconds < expiryMicros.load(ordering: .relaxed) }

  package var isLost: Bool {
    BootClock.boot().microseconds >= expiryMicros.load(ordering: .relaxed) + Self.electionMicros
  }

  /// Publishes this master's faults if they have changed, and its last position at most once a second.
  package func publish(_ faults: MasterFaults, position: UInt64? = nil) async throws {
    let now = BootClock.boot()
    let isWorthReporting = state.withLock { state in
      state.record.faults = faults
      if let position, state.record.count != position, now - state.reportedAt > .seconds(1) {
        state.record.count = position
        state.reportedAt = now
      }
      return state.record != state.published
    }
    if isWorthReporting { try await publishRecord() }
  }

  package func keepAlive() async throws {
    let sent = BootClock.boot().microseconds
    let seconds = try await store.client.keepAlive(id, within: store.timeout / 2)
    guard seconds > 0 else { return expiryMicros.store(.min, ordering: .relaxed) }
    expiryMicros.store(sent + seconds * 1_000_000 - Self.safetyMarginMicros, ordering: .relaxed)
    guard BootClock.boot() - state.withLock({ $0.memberRenewedAt }) > .seconds(3_600) else { return }
    state.withLock { $0.memberRenewedAt = BootClock.boot() }
    _ = try? await store.client.keepAlive(memberID, within: store.timeout / 2)
  }

  /// Stores a sample of the cluster's load, unless another master leads.
  package func save(sample: String, inSlot slot: Int64) async throws {
    _ = try await store.transact(if: [isLeading], [.put(store.key("usage/\(slot)"), Data(sample.utf8))])
  }

  /// The stored samples, in any order.
  package func samples() async throws -> [String] {
    let answer = try await store.transact([.range(store.key("usage/"), through: store.key("usage0"))])
    return answer.responses.first?.responseRange.kvs.map(\.text) ?? []
  }

  private func publishRecord() async throws {
    let (record, leads) = state.withLock { ($0.record, $0.term != nil) }
    let key = store.key(leads ? "leader" : "masters/\(record.address)")
    _ = try await store.transact(if: leads ? [isLeading] : [], [.put(key, Data(record.encoded), lease: id)])
    state.withLock { $0.published = record }
  }

  // MARK: For the leader. These functions block the calling thread.

  /// Renews the lease. It tries until that succeeds or the lease is lost.
  package func renew() {
    while !isLost {
      if (try? ReservedThreads.wait { try await self.keepAlive() }) != nil, isHeld { return }
      Thread.sleep(forTimeInterval: 0.05)
    }
  }

  package func listens(at address: String, http: String) {
    state.withLock {
      $0.record.address = address
      $0.record.http = http
    }
    try? ReservedThreads.wait { try await self.publishRecord() }
  }

  package func handOver(to successor: String) {
    _ = try? ReservedThreads.wait { [store] in
      try await store.transact([.put(store.key("successor"), Data(successor.utf8))])
    }
  }

  package func release() { _ = try? ReservedThreads.wait { await self.end() } }

  /// Ends the lease, and deletes the master's keys.
  package func end() async {
    expiryMicros.store(.min, ordering: .relaxed)
    guard (try? await store.client.revoke(id, within: store.timeout)) != nil else { return }
    try? await store.client.revoke(memberID, within: store.timeout)
  }

  package func masters() -> [MasterRecord] {
    guard let storedMasters = try? ReservedThreads.wait(for: { [store] in try await store.masters() }) else {
      return []
    }
    return [storedMasters.leader].compactMap(\.self) + storedMasters.standbys
  }
}
