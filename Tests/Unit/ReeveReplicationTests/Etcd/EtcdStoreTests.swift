import Foundation
import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveTestSupport
import Testing

/// Uses a real etcd.
@Suite("etcd: the lease and the journal", .serialized) struct EtcdStoreTests {
  private let etcd: EtcdMember
  private let store: EtcdStore
  /// No test here lets a lease expire. The time limits of the calls grow with it.
  private static let longLease = "lease=60s"

  init() async throws {
    etcd = try EtcdMember()
    store = try etcd.store(options: "?\(Self.longLease)")
    var tries = 0
    while (try? await store.cluster(orElse: 7, token: "t")) == nil, tries < 200 {
      tries += 1
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  private func master(_ port: Int) async throws -> EtcdLease {
    try await Self.register("127.0.0.1:\(port)", in: store)
  }

  /// Registers a master that renews its lease on a thread, as a real one does, until the test drops the lease.
  private static func register(_ address: String, in store: EtcdStore) async throws -> EtcdLease {
    let lease = try await EtcdLease.registerStandby(at: address, in: store)
    Thread.detachNewThread { [weak lease] in
      while lease?.isLost == false {
        try? ReservedThreads.wait { [lease] in try await lease?.keepAlive() }
        Thread.sleep(forTimeInterval: 0.5)
      }
    }
    return lease
  }

  /// Random bytes, which can't be compressed.
  private func payload(_ count: Int, seed: UInt32) -> [UInt8] {
    var random = seed
    return (0..<count).map { _ in
      random = random &* 1_664_525 &+ 1_013_904_223
      return UInt8(random >> 24)
    }
  }

  private func log(_ store: EtcdStore) -> EtcdLog { EtcdLog(store, cluster: 7) { _ in } }

  private static func all(_ log: EtcdLog, after position: UInt64 = 0) async throws -> [[UInt8]] {
    var found = [[UInt8]]()
    var last = position
    while try await log.read(
      after: last,
      {
        #expect($0 == last + 1)
        last = $0
        found.append($1)
      }
    ) {}
    return found
  }

  @Test func `the first cluster keeps its prefix, and another token is refused there`() async throws {
    #expect(try await store.cluster(orElse: 8, token: "t") == 7)
    let error = await #expect(throws: JournalError.self) {
      try await store.cluster(orElse: 8, token: "other")
    }
    #expect(error?.code == .otherCluster)
    #expect(try await etcd.store(prefix: "elsewhere").cluster(orElse: 8, token: "other") == 8)
  }

  @Test func `only one master leads, and a former leader can't write any more`() async throws {
    let first = try await master(1)
    let second = try await master(2)
    #expect(try await first.lead())
    #expect(try await !second.lead())
    // The leader asks again after a lost answer.
    #expect(try await first.lead())
    let log = log(store)
    try await log.append([1], at: 1, under: first)
    var masters = try await store.masters()
    #expect(masters.leader?.address == "" && masters.standbys.map(\.address) == ["127.0.0.1:2"])
    #expect(masters.isLeader("127.0.0.1:1"))
    await onThread { first.listens(at: "127.0.0.1:1", http: "127.0.0.1:2") }
    masters = try await store.masters()
    #expect(masters.leader?.address == "127.0.0.1:1")
    #expect(!masters.isLeader("127.0.0.1:2"))
    await first.end()
    #expect(!first.isHeld)
    #expect(try await second.lead())
    let error = await #expect(throws: JournalError.self) { try await log.append([9], at: 2, under: first) }
    #expect(error?.code == .locked)
    try await log.append([2], at: 2, under: second)
    // The leader repeats the write after a lost answer.
    try await log.append([2], at: 2, under: second)
    #expect(try await Self.all(log) == [[1], [2]])
    masters = try await store.masters()
    #expect(masters.leader?.successor == "127.0.0.1:2" && masters.standbys.isEmpty)
  }

  @Test func `a snapshot without enough space is refused, and the journal stays complete`() async throws {
    let store = try etcd.store(options: "?quota=1KiB&\(Self.longLease)")
    let lease = try await Self.register("127.0.0.1:1", in: store)
    #expect(try await lease.lead())
    let log = log(store)
    for position in 1...3 as ClosedRange<UInt64> { try await log.append([1], at: position, under: lease) }
    let snapshots = try FileSnapshots(directory: etcd.directory, cluster: 7)
    let made = try snapshots.write(position: 2, version: .baseline) { try $0([9]) }
    let journal = EtcdJournal(log, under: lease, position: 3)
    #expect(await onThread { journal.shortage }?.code == .diskFull)
    let kept = await onThread {
      Result { try journal.storeSnapshot(made, of: snapshots, needless: 1) }
    }
    let error = #expect(throws: JournalError.self) { try kept.get() }
    #expect(error?.code == .diskFull)
    #expect(try await log.firstPosition() == 1)
  }

  /// Checks the same laws as for files.
  @Test(arguments: 1...2 as ClosedRange<UInt64>)
  func `the etcd journal obeys the laws of journals`(seed: UInt64) async throws {
    let lease = try await master(1)
    let log = log(store)
    #expect(try await lease.lead())
    try await onThread {
      Result {
        try checkJournal(seed: seed) {
          let position = try ReservedThreads.wait { UInt64(try await Self.all(log).count) }
          return EtcdJournal(log, under: lease, position: position)
        }
      }
    }.get()
  }

  @Test func `the etcd lease obeys the laws of leases`() async throws {
    try await onThread { [store] in
      Result {
        try checkLease { address in
          try ReservedThreads.wait {
            let lease = try await Self.register(address, in: store)
            return try await lease.lead() ? lease : nil
          }
        }
      }
    }.get()
  }

  @Test(.slow) func `payloads of all sizes come back in order`() async throws {
    // The largest one needs more than one answer.
    let payloads = [0, 1, 5_000, 3 << 20, 1 << 20, 15 << 20, 7].enumerated().map {
      payload($1, seed: UInt32($0))
    }
    let lease = try await master(1)
    #expect(try await lease.lead())
    let log = log(store)
    for (i, payload) in payloads.enumerated() {
      try await log.append(payload, at: UInt64(i) + 1, under: lease)
    }
    #expect(try await Self.all(log) == payloads)
    #expect(try await Self.all(log, after: 5) == Array(payloads.suffix(2)))
  }

  @Test func `a snapshot replaces the trimmed entries`() async throws {
    let lease = try await master(1)
    #expect(try await lease.lead())
    let log = log(store)
    #expect(try await log.firstPosition() == 1)
    for position in 1...6 as ClosedRange<UInt64> {
      try await log.append([UInt8(position)], at: position, under: lease)
    }
    #expect(try await log.readSnapshot { _ in }?.position == nil)
    let parts = [payload(2 << 20, seed: 1), payload(10, seed: 2)]
    let snapshots = try FileSnapshots(directory: etcd.directory, cluster: 7)
    let made = try snapshots.write(position: 5, version: .baseline) { add in
      for part in parts { try add(part) }
    }
    let journal = EtcdJournal(log, under: lease, position: 6)
    let kept = await onThread {
      Result { try journal.storeSnapshot(made, of: snapshots, needless: 4) }
    }
    try kept.get()
    #expect(await onThread { journal.shortage } == nil)
    #expect(try await log.firstPosition() == 5)
    var found: [[UInt8]] = []
    #expect(try await log.readSnapshot { found.append($0) }?.position == 5)
    #expect(found == parts)
    #expect(try await Self.all(log, after: 4) == [[5], [6]])
    let trimmed = await #expect(throws: JournalError.self) { _ = try await Self.all(log) }
    #expect(trimmed?.code == .segmentMissing)
    let later = try snapshots.write(position: 6, version: ReleaseVersion(9, 2)) { try $0([9]) }
    try await onThread { Result { try journal.storeSnapshot(later, of: snapshots, needless: 4) } }.get()
    let newer = await #expect(throws: JournalError.self) {
      _ = try await log.readSnapshot { _ in }
    }
    #expect(newer?.code == .newerFormat)
  }
}
