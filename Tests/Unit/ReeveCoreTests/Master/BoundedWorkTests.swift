import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: bounded work") struct BoundedWorkTests {
  var master = MasterStory()

  init() { master.connect() }

  @Test(.slow, arguments: QueueOrder.allCases)
  mutating func `costly launches pause their user, but not others`(order: QueueOrder) {
    master.order(.policy(PolicySetting(order, backfills: true)))
    var costly = JobSpec.of(6, id: "costly")
    var cheap = JobSpec.of(2, id: "cheap")
    costly.user = "eve"
    cheap.user = "bob"
    costly.templates[0].outputs = (0..<Limits.dataNames).map { "file-\($0)" }
    master.submit(costly)
    master.offer(.cores(20))
    #expect(master.launches.map(\.task) == [1, 2])
    master.submit(cheap)
    #expect(master.launches.map(\.task) == [1, 2, 7, 8])
    #expect(master.core.nextDeadline.map { $0 < master.now.boot + .milliseconds(200) } == true)
    master.time += 200
    master.turn()
    #expect(master.launches.map(\.task) == [1, 2, 7, 8, 3])
    #expect(master.core.violations().isEmpty)
  }

  @Test(.slow, arguments: [("xxxxxxxx", 3), ("%{job}..", 1)])
  mutating func `a long command pauses its user after a few launches`(text: String, count: Int) {
    var spec = JobSpec.of(0)
    let words = Array(repeating: String(repeating: text, count: 12_500), count: 15)
    for i in 0..<4 { spec.append(name: "t\(i)", template: 0, arguments: words, after: []) }
    master.submit(spec)
    master.offer(.cores(20))
    #expect(master.launches.count == count)
  }

  @Test func `a pattern stops when its budget runs out`() {
    let pattern = PathPattern("*aaaaaaaab*")
    let path = String(repeating: "a", count: 200) + "b"
    var small = WorkBudget(steps: 100)
    var large = WorkBudget()
    let results = [pattern.matches(path, &small), pattern.matches(path, &large)]
    #expect(results == [false, true] && small.spent < 110)
  }

  @Test func `a job with too many dependencies task by task is rejected`() throws {
    var spec = JobSpec.of(2)
    spec.arrays = [0, 1].map { TaskArray(entry: $0, runs: [.init(first: 0, count: 1_000_000)]) }
    for _ in 0..<10 { spec.appendDependency(0, DependencyKind(.succeeded, isEach: true)) }
    try spec.validate()
    for _ in 0..<100 { spec.appendDependency(0, DependencyKind(.succeeded, isEach: true)) }
    #expect(try #require(throws: Refusal.self) { try spec.validate() }.code == .tooLarge)
  }
}
