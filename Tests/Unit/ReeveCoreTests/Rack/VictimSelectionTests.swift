import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: victim selection") struct VictimSelectionTests {
  private typealias Candidate = VictimSelection.Preemptible

  private func one(
    _ index: Int,
    _ resources: Resources = .cores(1),
    priority: Int32 = 0,
    role: RoleNumber = 1,
    ranFor: TimeSpan
  ) -> Candidate {
    Candidate(
      index: index,
      role: role,
      priority: priority,
      needs: TaskNeeds(resources),
      on: NodeCapacity(number: 1, total: Resources(cpuMillis: 64_000, memory: 1 << 40)),
      ranFor: ranFor,
      sequence: UInt64(index)
    )
  }

  private func victims(
    _ candidates: [Candidate],
    _ missing: Resources,
    _ limits: VictimSelection.Limits = [:]
  ) -> [Int]? {
    var room = NodeCapacity(number: 1, total: candidates.reduce(.zero) { $0 + $1.needs.resources })
    for candidate in candidates { room.add(candidate.needs) }
    return VictimSelection(among: candidates, for: TaskNeeds(missing), in: room, within: limits)?.indices
      .sorted()
  }

  @Test func `the lowest priority is chosen, even if it loses more work`() {
    let all = [one(1, ranFor: .seconds(100)), one(2, priority: 3, ranFor: .seconds(1))]
    #expect(victims(all, .cores(1)) == [1])
    #expect(victims(all, .cores(2)) == [1, 2])
    #expect(victims(all, .cores(3)) == nil)
    #expect(victims(all, .zero) == [])
  }

  @Test func `equal attempts are chosen by lower priority, then by later start`() {
    let second = TimeSpan.seconds(1)
    #expect(victims([one(1, priority: 2, ranFor: second), one(2, ranFor: second)], .cores(1)) == [2])
    #expect(victims([one(1, ranFor: second), one(2, ranFor: second)], .cores(1)) == [2])
  }

  @Test func `one large attempt is chosen instead of small ones with more work`() {
    let small = (1...4).map { one($0, ranFor: .seconds(30)) }
    let large = one(5, .cores(4), ranFor: .seconds(20))
    #expect(victims(small + [large], .cores(4)) == [5])
    #expect(victims(small + [large], .cores(1)) == [4])
  }

  @Test func `attempts without the missing resource are not chosen`() {
    let idle = one(1, .cores(0, memory: 8), ranFor: .zero)
    #expect(victims([idle, one(2, ranFor: .seconds(9))], .cores(1)) == [2])
    #expect(victims([idle, one(2, ranFor: .seconds(9))], .cores(0, memory: 1)) == [1])
  }

  @Test func `no role loses more than its limit`() {
    let all = [
      one(1, ranFor: .seconds(1)), one(2, ranFor: .seconds(2)), one(3, role: 2, ranFor: .seconds(9)),
    ]
    #expect(victims(all, .cores(2), [1: .cores(1), 2: .cores(5)]) == [1, 3])
    #expect(victims(all, .cores(2), [1: .cores(1), 2: .zero]) == nil)
  }

  @Test func `the victims suffice, are all needed, and have the lowest priority of any sufficient set`() {
    var work = 0.0
    var leastWork = 0.0
    for seed in 1...300 as ClosedRange<UInt64> {
      var chance = SeededRandom(seed)
      let all = (0..<7).map { index in
        one(
          index,
          .cores(.random(in: 0...4, using: &chance), memory: .random(in: 0...8, using: &chance)),
          priority: .random(in: -1...1, using: &chance),
          ranFor: .milliseconds(.random(in: 0...100_000, using: &chance))
        )
      }
      let missing = Resources.cores(
        .random(in: 0...12, using: &chance),
        memory: .random(in: 0...20, using: &chance)
      )
      func suffices(_ set: [Int]) -> Bool {
        missing.fits(in: set.reduce(.zero) { $0 + all[$1].needs.resources })
      }
      func cost(_ set: [Int]) -> (priority: Int32, work: Double) {
        (set.map { all[$0].priority }.max() ?? .min, set.reduce(0) { $0 + all[$1].work })
      }
      let sets = all.indices.reduce([[Int]()]) { sets, index in sets + sets.map { $0 + [index] } }
      let best = sets.filter(suffices).map(cost).min { $0 < $1 }
      let found = victims(all, missing)
      #expect(found.map(cost)?.priority == best?.priority, "seed \(seed)")
      guard let found, let best else { continue }
      #expect(suffices(found) && Set(found).count == found.count, "seed \(seed)")
      for index in found { #expect(!suffices(found.filter { $0 != index }), "seed \(seed)") }
      work += cost(found).work
      leastWork += best.work
    }
    #expect(work < 1.05 * leastWork)
  }
}
