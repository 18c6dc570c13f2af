import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Search through jobs") struct LookingThroughTests {
  /// Copies of these jobs as the master returns them.
  private func copies(_ specs: JobSpec...) -> [JobCopy] {
    var master = MasterStory()
    for spec in specs { master.submit(spec) }
    master.turn(.copiesWanted(master.request(), .after(TaskNumber(0), limit: 100)))
    guard case .copied(_, let copies)? = master.sent.first else { return [] }
    return copies
  }

  private var pictures: JobSpec {
    var spec = JobSpec(id: JobID("pictures"), user: "ann")
    spec.templates = [TaskTemplate(command: ["paint", "Sky"]), TaskTemplate(command: ["frame"])]
    spec.append(name: "tile", template: 0, arguments: [], after: [])
    spec.append(name: "wall", template: 1, arguments: ["--OAK"], after: [0])
    spec.arrays = [TaskArray(entry: 0, runs: [TaskArray.IndexRun(first: 8, count: 5)])]
    return spec
  }

  private func numbers(
    _ text: String,
    _ selector: TaskSelector = TaskSelector(job: ""),
    after: UInt64 = 0,
    limit: Int = 100,
    by caller: Caller = Caller(user: "root", access: .operator)
  ) -> [UInt64] {
    copies(.of(2), pictures).flatMap {
      TextSearch(text, selector, by: caller).tasks(of: $0, after: after, limit: limit).map(\.rawValue)
    }
  }

  @Test func `a text is found in IDs, names and commands, regardless of case`() {
    #expect(numbers("t1") == [2])
    #expect(numbers("TILE.1") == [5, 6, 7])
    #expect(numbers("paint sky") == [3, 4, 5, 6, 7])
    #expect(numbers("frame --oak") == [8])
    #expect(numbers("pictures/tile.9") == [4])
    #expect(numbers("pictures/") == [3, 4, 5, 6, 7, 8])
    #expect(numbers("pictures", after: 4, limit: 2) == [5, 6])
    #expect(numbers("nothing") == [])
  }

  @Test func `only the owner finds a task by its command`() {
    for (text, own) in [("paint sky", [3, 4, 5, 6, 7]), ("--oak", [8])] as [(String, [UInt64])] {
      #expect(numbers(text, by: Caller(user: "ann", access: .user)) == own)
      #expect(numbers(text, by: Caller(user: "bob", access: .user)) == [])
      #expect(numbers(text, by: Caller(user: "ann", access: .viewer)) == [])
    }
    #expect(numbers("tile.9", by: Caller(user: "bob", access: .viewer)) == [4])
  }

  @Test func `results are limited to the selected state, user and label`() {
    #expect(numbers("", TaskSelector(job: "", user: "ann")) == [3, 4, 5, 6, 7, 8])
    #expect(numbers("", TaskSelector(job: "", state: "running")) == [])
    let label = TaskTemplate.Variable(name: "a", value: "b")
    #expect(numbers("", TaskSelector(job: "", label: label)) == [])
  }
}
