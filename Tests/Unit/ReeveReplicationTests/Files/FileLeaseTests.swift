import Foundation
import ReeveReplication
import Testing

@Suite("File lease") struct FileLeaseTests {
  private let files: TemporaryJournal
  private var directory: String { files.directory }

  init() throws { files = try TemporaryJournal() }

  @Test func `the file lease obeys the laws of leases`() throws {
    try checkLease { _ in try FileLease.acquire(directory) }
  }

  @Test func `only one master holds the lease, until it is gone`() throws {
    var first = try FileLease.acquire(directory)
    #expect(first != nil)
    #expect(try FileLease.acquire(directory) == nil)
    let error = #expect(throws: JournalError.self) { try FileLease(taking: directory) }
    #expect(error?.code == .locked)
    first?.handOver(to: "next:1")
    first = nil
    #expect(try FileLease.acquire(directory, on: nil) { $0?.successor == "next:1" } == nil)
    #expect(FileLease.holder(of: directory)?.successor == "next:1")
    #expect(try FileLease.acquire(directory) != nil)
  }

  @Test func `the leader's record has its address, a counter and its successor`() throws {
    let lease = try FileLease(taking: directory)
    let before = try #require(FileLease.holder(of: directory))
    #expect(before.process == .current && before.process.isAlive && before.address.isEmpty)
    lease.listens(at: "[::1]:7070", http: "[::1]:7071")
    lease.renew()
    lease.handOver(to: "127.0.0.1:7071")
    let after = try #require(FileLease.holder(of: directory))
    #expect(after.address == "[::1]:7070" && after.successor == "127.0.0.1:7071")
    #expect(after.count == before.count + 1)
  }

  @Test func `a standby is listed until it is gone`() throws {
    var record: StandbyRecord? = try StandbyRecord(in: directory, at: "127.0.0.1:7071")
    record?.publishPosition(12)
    #expect(StandbyRecord.all(in: directory).map(\.address) == ["127.0.0.1:7071"])
    #expect(StandbyRecord.all(in: directory).map(\.count) == [12])
    // The highest process ID is 2^22, so this process can't exist.
    try Data("what a dead one left".utf8).write(to: URL(filePath: directory + "/standbys/99999999"))
    #expect(StandbyRecord.all(in: directory).count == 1)
    #expect(!FileManager.default.fileExists(atPath: directory + "/standbys/99999999"))
    record = nil
    #expect(StandbyRecord.all(in: directory).isEmpty)
  }

  @Test func `a leader without progress has stopped, but the time that the standby slept doesn't count`() {
    var watch = LivenessCheck(lease: .seconds(3), checkGapMax: .milliseconds(40))
    var leader = MasterRecord(address: "127.0.0.1:7070")
    func hasStopped(after time: Duration) -> Bool { watch.check(leader, after: time) }
    #expect(!hasStopped(after: .zero))
    // Two minutes of sleep count as one look.
    #expect(!hasStopped(after: .seconds(120)))
    for _ in 0..<73 { #expect(!hasStopped(after: .milliseconds(40))) }
    #expect(hasStopped(after: .milliseconds(40)))
    leader.count += 1
    #expect(!hasStopped(after: .milliseconds(40)))
    #expect(!hasStopped(after: .milliseconds(40)))
  }
}
