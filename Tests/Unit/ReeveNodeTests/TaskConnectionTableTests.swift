import ReeveModel
import ReeveNode
import ReeveTestSupport
import Testing

@Suite struct `The connections of tasks` {
  private var table = TaskConnectionTable(descriptors: 100_000)

  /// Returns the connections that stay open.
  private mutating func connect(_ count: Int, user: UInt32, among attempts: [UInt64]) -> [TaskConnectionTable
    .ID]
  {
    (0..<count).compactMap { _ in
      guard let id = table.open(for: user) else { return nil }
      if table.identify(id, among: Set(attempts.map { AttemptID($0) })) { return id }
      table.close(id)
      return nil
    }
  }

  @Test mutating func `a connection speaks for one attempt, and ends with it`() {
    let ids = connect(1, user: 1, among: [1, 2])
    let bindings = [3, 1, 2, 1].map { (attempt: UInt64) in table.bind(ids[0], to: AttemptID(attempt)) }
    #expect(bindings == [false, true, false, true])
    let closed = [table.end(AttemptID(2)), table.end(AttemptID(1))]
    #expect(closed == [[], ids] && table.attempts(of: ids[0]).isEmpty)
  }

  @Test mutating func `a user at the limit takes no connection from another user`() {
    let counts = (UInt64(1)...6).map { connect(130, user: $0 < 6 ? 1 : 2, among: [$0]).count }
    #expect(counts == [128, 128, 128, 128, 2, 128])
  }

  @Test mutating func `long requests use only the memory of their user`() {
    let ids = connect(17, user: 1, among: [1]) + connect(1, user: 2, among: [2])
    let rejected = ids.filter { !table.reserve(requestBytes: 1 << 20, for: $0) }
    #expect(rejected == [ids[16]])
  }
}
