import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: drivers and images") struct DriverChoiceTests {
  private var master = MasterStory()
  private var status = NodeStatus.node(1, .up, .cores(4, memory: 64))

  /// Connects a node with two drivers for images from registries.
  init() {
    master.connect()
    _ = master.place("n-1")
    status.attributes = [("driver", "docker"), ("driver", "podman"), ("images", "registry")].map {
      TaskTemplate.Variable(name: $0.0, value: $0.1)
    }
    report()
  }

  private mutating func report(images: [NodeImage]? = nil) {
    var status = status
    status.images = images
    master.report { $0.nodes = [status] }
  }

  private mutating func submit(_ container: ContainerSpec, id: String = "j", mayWait: Bool = false)
    -> Refusal?
  {
    var spec = JobSpec.of(1, id: id)
    spec.templates[0].container = container
    spec.mayWaitForNodes = mayWait
    master.submit(spec)
    guard case .submitted(_, .failure(let refusal))? = master.sent.first else { return nil }
    return refusal
  }

  private mutating func images(in query: Query) -> [[NodeImage]?] {
    master.turn(.asked(master.request(), query))
    guard case .answered(_, .nodes(let nodes)) = master.sent.first else { return [] }
    return nodes.map(\.status.images)
  }

  @Test mutating func `a container that no node can run is rejected with the drivers that exist`() {
    let unknown = submit(ContainerSpec(image: "a", driver: "dokker"))
    #expect(unknown?.code == .noMatchingNode && unknown?.field == "tasks[0].driver")
    #expect(unknown?.message == #"no node has the driver "dokker" (the nodes have "docker", "podman")"#)
    let file = submit(ContainerSpec(image: "/a.sif"))
    #expect(
      file?.field == "tasks[0].image" && file?.message.hasPrefix("no node has a driver for SIF") == true
    )
    #expect(submit(ContainerSpec(image: "a")) == nil)
    #expect(submit(ContainerSpec(image: "a", driver: "podman"), id: "second") == nil)
  }

  @Test mutating func `explain names the missing driver`() {
    #expect(submit(ContainerSpec(driver: "own"), mayWait: true) == nil)
    master.turn(.asked(master.request(), .explain(TaskSelector(job: "j", task: "t0"))))
    guard case .answered(_, .explained(let why)) = master.sent.first else { return #expect(Bool(false)) }
    #expect(why.code == .constraints)
    #expect(why.sentence.contains(#"no node has the driver "own" (the nodes have "docker", "podman")"#))
  }

  @Test mutating func `images stay until the rack reports others, and are listed only on request`() {
    let image = NodeImage(name: "a", driver: "docker", lastUsed: .none)
    report(images: [image])
    report()
    #expect(images(in: .images) == [[image]])
    #expect(images(in: .nodes) == [nil])
    var registration = RackReport()
    registration.nodes = [status]
    master.connect(on: 2, registering: registration)
    #expect(images(in: .images) == [nil])
  }
}
