import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: files of idle machines") struct FileSaveTests {
  private var master = MasterStory()
  private var status = NodeStatus(
    number: 1,
    name: "n1",
    state: .up,
    total: .cores(4, memory: 16),
    address: "a:1"
  )
  /// The requests that the test hasn't answered yet.
  private var requests: [FileSaveRequest] = []

  private var phases: [PoolMachine.Phase] { master.core.state.pools.table.allMachines.map(\.phase) }

  private static func settings(hasStorage: Bool) -> MasterCore.Settings {
    var settings = MasterCore.Settings.prompt
    settings.hasStorage = hasStorage
    return settings
  }

  /// Runs the first of two tasks on a new machine, and leaves it idle for two minutes.
  private mutating func work(hasStorage: Bool, outputs: [String] = []) {
    master = MasterStory(settings: Self.settings(hasStorage: hasStorage))
    master.connect()
    master.order(.pools(.set([.named("a")])))
    master.turn(.providerReplied(.listed(pool: "a", .success([]))))
    var spec = JobSpec.of(2)
    spec.templates[0].outputs = outputs
    spec.isHeld = true
    master.submit(spec)
    master.order(.release, "j/t0")
    wait()
    master.turn(.providerReplied(.started(pool: "a", key: "1-1", .success(1))))
    _ = master.place("n1")
    say(.up)
    master.turn(
      .providerReplied(.listed(pool: "a", .success([ListedMachine(id: "m", key: "1-1", node: "n1")])))
    )
    run(1)
    wait(120)
  }

  private mutating func run(_ task: Int) {
    master.offer(.cores(4, memory: 16))
    master.report { [start = master.start(task), end = master.end(task, .none)] in
      $0.started = [start]
      $0.ends = [end]
    }
  }

  private mutating func wait(_ seconds: Int = 1) {
    for _ in 0..<seconds {
      master.time += 1_000
      master.turn([])
      for case .saveFiles(let request) in master.sent { requests.append(request) }
    }
  }

  private mutating func say(_ state: NodeStatus.Liveness) {
    status.state = state
    master.report { [status] in $0.nodes = [status] }
  }

  private mutating func answer(_ problem: String? = nil) throws {
    try #require(requests.count == 1)
    master.turn(.filesSaved(requests.removeFirst(), problem: problem))
  }

  private mutating func keptBecause() -> String? {
    master.turn(.asked(master.request(), .pools))
    for case .answered(_, .pools(let view)) in master.sent {
      return view.pools.first?.machines.first?.keptBecause
    }
    return nil
  }

  private mutating func addNode(_ state: NodeStatus.Liveness = .up, attributes: [TaskTemplate.Variable] = [])
  {
    let node = NodeStatus(
      number: master.place("home"),
      name: "home",
      state: state,
      address: "b:1",
      attributes: attributes
    )
    master.report { $0.nodes = [node] }
  }

  @Test(arguments: [[], ["result"]])
  mutating func `with a storage, a machine stops when its node has confirmed, and not before`(
    outputs: [String]
  ) throws {
    work(hasStorage: true, outputs: outputs)
    #expect(phases == [.running] && requests.map(\.address) == ["a:1"] && requests.map(\.keeper) == [nil])
    try answer()
    wait(2)
    #expect(phases == [.stopping] && requests == [])
  }

  @Test mutating func `a failed copy keeps the machine with its reason, and is tried again`() throws {
    work(hasStorage: true)
    for _ in 0..<10 {
      try answer("access denied")
      wait(8)
      #expect(keptBecause() == "has files that aren't in the object storage: access denied")
    }
    try answer()
    wait(2)
    #expect(phases == [.stopping])
  }

  @Test mutating func `an answer doesn't cover attempts that have ended after the request`() throws {
    work(hasStorage: true)
    let early = requests.removeFirst()
    master.order(.release, "j/t1")
    run(2)
    wait(2)
    master.turn(.filesSaved(early, problem: nil))
    wait(120)
    #expect(phases == [.running] && requests.count == 1)
  }

  @Test(arguments: [false, true])
  mutating func `a node is asked again after an upload or after a silence`(isSilent: Bool) throws {
    work(hasStorage: true)
    if !isSilent { status.data.bytes = 10 }
    say(isSilent ? .suspect : .up)
    wait()
    say(.up)
    master.turn(.filesSaved(requests.removeFirst(), problem: nil))
    wait(120)
    #expect(phases == [.running] && requests.count == 1)
  }

  @Test mutating func `a new leader asks again`() throws {
    work(hasStorage: true, outputs: ["result"])
    try answer()
    master = MasterStory(after: master.entries, settings: Self.settings(hasStorage: true))
    master.connect()
    say(.up)
    wait(120)
    #expect(phases == [.running] && requests.count == 1)
  }

  @Test(arguments: [[], ["result"]])
  mutating func `only outputs keep the machine of a node that is lost before it confirms`(outputs: [String]) {
    work(hasStorage: true, outputs: outputs)
    say(.lost)
    wait(120)
    #expect(phases == [outputs.isEmpty ? .stopping : .running])
  }

  @Test mutating func `without a storage, outputs go to a node of no pool`() throws {
    work(hasStorage: false, outputs: ["result"])
    addNode(attributes: [TaskTemplate.Variable(name: MachinePool.attribute, value: "a")])
    wait(5)
    #expect(requests == [] && keptBecause() == "has outputs of job \"j\"")
    addNode()
    wait()
    #expect(requests.map(\.keeper) == ["b:1"])
    try answer("the disk is full")
    wait(2)
    #expect(
      keptBecause() == "has outputs of job \"j\", and can't copy them to node \"home\": the disk is full"
    )
    try answer()
    wait(2)
    #expect(phases == [.stopping])
  }

  @Test mutating func `a copy on a node that is lost doesn't count`() throws {
    work(hasStorage: false, outputs: ["result"])
    addNode()
    wait()
    try answer()
    addNode(.lost)
    wait(120)
    #expect(phases == [.running] && requests == [])
  }
}
