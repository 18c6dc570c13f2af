import ReeveCore
import ReeveModel
import Testing

@Suite("Claims: the nodes of passed tasks") struct PassedTaskRuleTests {
  private func nodes(_ count: Int, waits: [Int64], _ change: (inout PassedTaskRule.Option) -> Void = { _ in })
    -> [Int]
  {
    var options = waits.indices.map { PassedTaskRule.Option(node: $0, expectedWait: .seconds(waits[$0])) }
    change(&options[0])
    return PassedTaskRule.claims(for: count, of: .task(.cpus(8)), among: options).map(\.node)
  }

  @Test func `tasks claim the nodes with the shortest waits`() {
    #expect(nodes(2, waits: [30, 20, 10]) == [2, 1])
  }

  @Test func `a claim moves only for less than half the wait`() {
    #expect(nodes(1, waits: [30, 15]) { $0.isClaimed = true } == [0])
    #expect(nodes(1, waits: [30, 14]) { $0.isClaimed = true } == [1])
  }

  @Test func `a user with several tasks claims the nodes of others`() {
    #expect(nodes(1, waits: [1, 99]) { $0.levelsNoShare = true } == [1])
  }
}

@Suite("Claims: the plans of gangs") struct GangRuleTests {
  private var rule = GangRule(for: .task(.cpus(8), limit: 1_000), size: 2)

  /// Each rack has two nodes.
  private func options(_ starts: [Int64?]) -> [GangRule.Option] {
    starts.enumerated().map { node, start in
      let bound = StartBound(time: start.map(Instant.second), shortage: start == nil ? 1 : 0)
      var option = GangRule.Option(node: node, rack: RackNumber(UInt32(node / 2) + 1), start: bound)
      option.shortage = start == 0 ? 0 : 1
      return option
    }
  }

  @Test func `all members claim the start of the last one, and leave a free node to others`() throws {
    let plan = try #require(rule.plan(among: options([0, 20, 20, 30])))
    #expect(plan.nodes.sorted() == [1, 2])
    #expect(rule.claims(for: plan).map(\.start) == [.second(20), .second(20)])
  }

  @Test func `a plan needs enough nodes, and their limits for a known start`() throws {
    #expect(rule.plan(among: options([0])) == nil)
    #expect(try #require(rule.plan(among: options([0, nil]))).start == nil)
  }

  @Test func `a node must still be usable when the last one is ready`() {
    var options = options([0, 20, 30])
    options[0].deadline = .second(10)
    #expect(rule.plan(among: options)?.start == .second(30))
  }

  @Test mutating func `one rack is worth three times the wait, but no promised start`() {
    rule.rackPatience = .since(.second(0))
    #expect(rule.plan(among: options([0, 30, 10, 99]))?.start == .second(30))
    #expect(rule.plan(among: options([0, 31, 10, 99]))?.start == .second(10))
    rule.promisedStart = .second(20)
    #expect(rule.plan(among: options([0, 30, 10, 99]))?.start == .second(10))
  }
}
