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

  private mutating func offer(_ cores: Int, attributes: [String: String] = [:]) {
    for rack in racks {
      var offer = RackOffer(
        node: node(of: rack),
        free: .cores(cores),
        total: .cores(cores),
        attributes: attributes
      )
      offer.localityWait = .seconds(3)
      master.report(on: rack) { $0.offer = offer }
    }
  }

  private func node(of rack: SessionNumber) -> NodeNumber { NodeNumber(UInt32(rack.rawValue)) }

  /// Answers the queries from ID 1 on, with the bytes that the rack's node has for each.
  private mutating func answer(_ bytes: Int64..., on rack: SessionNumber) {
    let holders = zip(1..., bytes).map { InputHolder(query: $0, node: node(of: rack), bytes: $1) }
    master.report(on: rack) { report in
      report.data.holders = holders.filter { $0.bytes > 0 }
      report.data.lastAnswered = UInt64(bytes.count)
    }
  }

  /// The names in the last turn's queries, for each rack.
  private var queriedNames: [[DataName]] {
    master.commands.compactMap {
      if case .order(_, let commands) = $0 { commands.data.queries.flatMap(\.names) } else { nil }
    }
  }

  private func launches(on rack: SessionNumber) -> [Int] {
    master.launches.filter { $0.session == rack }.map(\.task)
  }

  @Test mutating func `tasks go to the node with most of their input, and elsewhere after the wait`() {
    offer(3)
    master.submit(spec(5, .reading("genomes:human", "genomes:mouse")))
    answer(100, on: 2)
    #expect(master.launches.isEmpty)
    answer(1, on: 1)
    #expect(launches(on: 2) == [1, 2, 3] && launches(on: 1) == [])
    master.time += 3_000
    master.turn()
    #expect(launches(on: 1) == [4, 5])
  }

  @Test mutating func `each task goes to the rack of its own file in the job's data set`() throws {
    offer(3)
    var job = spec(2, .reading("a"))
    job.templates.append(.reading("b"))
    job.taskTemplates[1] = 1
    master.submit(job)
    let names = try ["a", "b"].map { try DataName(set: "j", path: $0) }
    #expect(queriedNames == [names, names])
    answer(0, 100, on: 1)
    answer(100, 0, on: 2)
    #expect(launches(on: 1) == [2] && launches(on: 2) == [1])
  }

  @Test mutating func `tasks go to the rack with their image first`() {
    offer(3, attributes: [ContainerSpec.imagesAttribute: ImageKind(of: "python:3.13").rawValue])
    var template = TaskTemplate.needing(.cores(1))
    template.container = ContainerSpec(image: "python:3.13")
    master.submit(spec(4, template))
    let image = DataName(image: "python:3.13", driver: nil)
    #expect(queriedNames == [[image], [image]])
    answer(0, on: 1)
    answer(100, on: 2)
    #expect(launches(on: 2) == [1, 2, 3] && launches(on: 1) == [4])
  }

  @Test mutating func `a rack that doesn't report its data delays tasks by at most 500 ms`() {
    offer(3)
    master.submit(spec(2, .reading("genomes:human")))
    answer(0, on: 1)
    #expect(master.launches.isEmpty && master.core.nextDeadline == Instant(microseconds: 1_500_000))
    master.time += 500
    master.turn()
    #expect(master.launches.count == 2)
  }

  @Test mutating func `a rack's new session is asked about the inputs of waiting tasks`() throws {
    offer(1)
    master.submit(.of(2, id: "busy"))
    master.submit(spec(1, .reading("part")))
    answer(0, on: 1)
    master.connect("b", on: 3)
    let name = try DataName(set: "j", path: "part")
    #expect(queriedNames == [[name], [name]])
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
