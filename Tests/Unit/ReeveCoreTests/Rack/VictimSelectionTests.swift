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
      resources: resources,
      ranFor: ranFor,
      sequence: UInt64(index)
    )
  }

  private func victims(
    _ candidates: [Candidate],
    _ missing: Resources,
    _ limits: VictimSelection.Limits = [:]
  ) -> [Int]? {
    VictimSelection(among: candidates, for: missing, within: limits).map { $0.indices.sorted() }
  }

  @Test func `the attempts that lose the least work are chosen, whatever their priorities`() {
    let all = [one(1, ranFor: .seconds(100)), one(2, priority: 3, ranFor: .seconds(1))]
    #expect(victims(all, .cores(1)) == [2])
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

  /// The work lost if the lowest priority goes first, then the latest start. `nil`: not enough resources.
  private func greedyWork(_ candidates: [Candidate], _ missing: Resources) -> Double? {
    var (missing, work) = (missing, 0.0)
    for next in candidates.sorted(by: { ($0.priority, $1.sequence) < ($1.priority, $0.sequence) }) {
      guard missing.orZero != .zero else { break }
      missing -= next.resources
      work += next.work
    }
    return missing.orZero == .zero ? work : nil
  }

  @Test(arguments: 1...400)
  func `the choice is sufficient, and never loses more work than the lowest priorities`(seed: Int) throws {
    var chance = SeededRandom(UInt64(seed))
    let candidates = (0..<Int.random(in: 0...40, using: &chance)).map { index in
      one(
        index,
        .cores(.random(in: 0...4, using: &chance), memory: .random(in: 0...8, using: &chance)),
        priority: .random(in: -3...3, using: &chance),
        ranFor: .milliseconds(.random(in: 0...100_000, using: &chance))
      )
    }
    let missing = Resources.cores(
      .random(in: -2...20, using: &chance),
      memory: .random(in: -4...30, using: &chance)
    )
    let found = VictimSelection(among: candidates, for: missing)
    let usual = greedyWork(candidates, missing)
    #expect((found == nil) == (usual == nil))
    guard let found, let usual else { return }
    #expect(found.work <= usual)
    let freed = found.indices.reduce(Resources.zero) { $0 + candidates[$1].resources }
    #expect((missing - freed).orZero == .zero)
    #expect(Set(found.indices).count == found.indices.count)
    // Each chosen attempt is needed.
    for index in found.indices {
      #expect((missing - freed + candidates[index].resources).orZero != .zero)
    }
  }
}
