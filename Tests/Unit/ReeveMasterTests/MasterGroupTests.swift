import ReeveMaster
import ReeveModel
import ReeveReplication
import Testing

@Suite("Master: list of masters", .timeLimit(.minutes(5))) struct MasterGroupTests {
  private let data = TemporaryData()

  @Test func `the leader lists its addresses before and after the lease has them`() async throws {
    let lease = try FileLease(taking: data.path)
    let standby = try StandbyRecord(in: data.path, at: "a:3", http: "a:4")
    defer { withExtendedLifetime(standby) {} }
    let group = MasterGroup(lease: lease, position: { 0 }, faults: { [] })
    async let early = group.masters
    try await Task.sleep(for: .milliseconds(50))
    group.listens(at: "a:1", http: "a:2")
    var answers = [await early]
    lease.listens(at: "a:1", http: "a:2")
    answers.append(await group.masters)
    for masters in answers {
      #expect(masters.map(\.address) == ["a:1", "a:3"])
      #expect(masters.map(\.http) == ["a:2", "a:4"])
      #expect(masters.map(\.isLeading) == [true, false])
    }
  }

  /// Otherwise a master whose HTTP port is in use could never exit.
  @Test func `a cancelled request doesn't wait for the leader's addresses`() async throws {
    let group = MasterGroup(lease: try FileLease(taking: data.path), position: { 0 }, faults: { [] })
    let request = Task { await group.masters }
    request.cancel()
    #expect(await request.value.isEmpty)
  }

  @Test func `a standby has no lag until it has caught up`() async throws {
    let standby = try StandbyRecord(in: data.path, at: "a:3")
    defer { withExtendedLifetime(standby) {} }
    let group = MasterGroup(lease: try FileLease(taking: data.path), position: { 9 }, faults: { [] })
    group.listens(at: "a:1", http: "a:2")
    #expect(await group.masters.map(\.behind) == [0, nil])
    standby.publishPosition(7)
    #expect(await group.masters.map(\.behind) == [0, 2])
  }
}
