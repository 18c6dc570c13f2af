import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: repeated commands") struct ReceiptTests {
  var master = MasterStory()

  init() {
    var job = JobSpec.of(4)
    job.mayWaitForNodes = true
    master.submit(job)
  }

  private mutating func event(
    _ command: OperatorCommand,
    _ key: UInt64,
    _ user: String,
    _ fingerprint: UInt64 = 0
  ) -> MasterEvent {
    let id = CommandID(user: user, key: key, fingerprint: fingerprint)
    return .once(id, .ordered(master.request(), command, [TaskSelector(job: "j")]))
  }

  @discardableResult
  private mutating func give(
    _ command: OperatorCommand,
    key: UInt64,
    by user: String = "ada",
    fingerprint: UInt64 = 0
  ) -> Result<Int, Refusal>? {
    let event = event(command, key, user, fingerprint)
    master.turn(event)
    for case .obeyed(_, let result) in master.sent { return result }
    return nil
  }

  @Test mutating func `a new leader gives a repeat the first answer, and changes nothing`() {
    #expect(give(.hold, key: 1) == .success(4))
    #expect(master.newEntries.commandRanges == [0...1])
    give(.release, key: 2)
    master = MasterStory(after: master.entries)
    #expect(give(.hold, key: 1) == .success(4))
    #expect(master.newEntries == [])
  }

  @Test mutating func `a command without an effect gets none from its repeat`() {
    give(.release, key: 1)
    give(.hold, key: 2)
    #expect(give(.release, key: 1) == .success(0))
  }

  @Test mutating func `a key belongs to the first successful command of each user`() {
    give(.close, key: 1, fingerprint: 7)
    #expect(give(.hold, key: 1) == .success(4))
    #expect(give(.release, key: 1, fingerprint: 1) == .failure(.reusedRequestID))
    #expect(give(.release, key: 1, by: "bob", fingerprint: 1) == .success(4))
  }

  @Test(.slow) mutating func `a user displaces only its own receipts`() {
    give(.hold, key: 0, by: "eve")
    give(.release, key: 0)
    give(.hold, key: 1)
    let flood: [MasterEvent] = (1...10_000).map { event(.hold, $0, "eve") }
    master.turn(flood)
    #expect(give(.hold, key: 0, by: "eve") == .success(0))
    #expect(give(.hold, key: 1) == .success(4))
  }

  @Test(arguments: [24, 25] as [Int64])
  mutating func `receipts last a day, also in snapshots`(hours: Int64) throws {
    give(.hold, key: 1)
    master.time += hours * 3_600_000
    give(.hold, key: 1, by: "bob")
    var restoration = Restoration()
    try master.core.state.forEachPart(at: master.now.wall) { try restoration.restore($0) }
    #expect(try restoration.finish().state == master.core.state)
    #expect(give(.hold, key: 1) == .success(hours == 24 ? 4 : 0))
  }
}
