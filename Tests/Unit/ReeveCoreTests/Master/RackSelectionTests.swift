import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: choice of the rack") struct RackSelectionTests {
  private var master = MasterStory()
  private let racks: [SessionNumber] = [1, 2]

  init() {
    master.connect("a", on: 1)
    master.connect("b", on: 2)
  }

  private func spec(_ count: Int, id: String = "j", _ template: TaskTemplate) -> JobSpec {
    var spec = JobSpec.of(count, id: id)
    spec.templates = [template]
    return spec
  }

  private mutating func offer(_ cores: Int) {
    for rack in racks { master.offer(.cores(cores), on: rack) }
  }

  private mutating func tell(_ set: String, _ bytes: Int64, on rack: SessionNumber) {
    master.report(on: rack) { $0.data.held = [HeldSet(set, bytes: bytes)] }
  }

  private var setsAsked: [[String]] {
    master.commands.compactMap { if case .order(_, let commands) = $0 { commands.data.sets } else { nil } }
  }

  private func launches(on rack: SessionNumber) -> [Int] {
    master.launches.filter { $0.session == rack }.map(\.task)
  }

  @Test mutating func `tasks go to the rack with most of their input, as long as it has resources`() {
    master.submit(spec(5, .reading("genomes:human", "genomes:mouse")))
    #expect(setsAsked == [["genomes"], ["genomes"]])
    offer(3)
    // The racks will soon report where the data is.
    tell("genomes", 100, on: 2)
    #expect(master.launches.isEmpty)
    tell("genomes", 1, on: 1)
    #expect(launches(on: 2) == [1, 2, 3] && launches(on: 1) == [4, 5])
  }

  @Test mutating func `tasks go to the rack with their image first`() {
    var template = TaskTemplate.needing(.cores(1))
    template.container = ContainerSpec(image: "python:3.13")
    master.submit(spec(4, template))
    let set = DataName(image: "python:3.13", driver: nil).set
    #expect(setsAsked == [[set], [set]])
    tell(set, 0, on: 1)
    offer(3)
    tell(set, 100, on: 2)
    #expect(launches(on: 2) == [1, 2, 3] && launches(on: 1) == [4])
  }

  @Test mutating func `a rack that doesn't report its data delays tasks by at most 500 ms`() {
    master.submit(spec(2, .reading("genomes:human")))
    offer(3)
    tell("genomes", 0, on: 1)
    #expect(master.launches.isEmpty && master.core.nextDeadline == Instant(microseconds: 1_500_000))
    master.time += 500
    master.turn()
    #expect(master.launches.count == 2)
  }

  @Test
  mutating func `racks are asked about the job's own data set, again in each new session`() {
    var flow = spec(2, .reading("part"))
    flow.templates.append(TaskTemplate(command: ["write"], resources: .cores(1)))
    flow.taskTemplates[0] = 1
    master.submit(flow)
    #expect(setsAsked == [["j"], ["j"]])
    master.connect("b", on: 3, incarnation: 8)
    #expect(setsAsked == [["j"]])
  }

  @Test mutating func `with anti-affinity over racks, each rack gets one task and the next one waits`() {
    let placement = PlacementRequest(antiAffinity: "db", antiAffinityDomain: .rack)
    master.submit(
      spec(3, TaskTemplate(command: ["run"], resources: .cores(1), placement: placement))
    )
    offer(8)
    #expect(launches(on: 1).count == 1 && launches(on: 2).count == 1)
    // A task with another name isn't affected.
    master.submit(
      spec(
        1,
        id: "k",
        TaskTemplate(
          resources: .cores(1),
          placement: PlacementRequest(antiAffinity: "web", antiAffinityDomain: .rack)
        )
      )
    )
    offer(8)
    #expect(master.launches.map(\.task) == [1, 2, 4])
    let first = launches(on: 1)[0]
    let end = master.end(first)
    master.report(on: 1) { $0.ends = [end] }
    #expect(launches(on: 1).last == 3)
    #expect(master.replayed == master.core.state)
  }
}
