import ReeveModel

/// The machines of a simulation, and the clients with their requests.
struct Workload: Sendable {
  struct Node: Sendable {
    var name: String
    var label: String?
    var total: Resources
    /// The attributes of the node. If `turns` is set, every other start of the agent has none.
    var attributes: [TaskTemplate.Variable]
    var turns: Bool
    var units: [CustomResourceAmount]
  }

  private(set) var racks: [String]
  private(set) var nodes: [Node]
  var clients: [[Client.PlannedRequest]]
  var random: Generator
  let hasGangs: Bool
  private let span: TimeSpan
  /// Arrays "a" and "b" of jobs, and their indices.
  private var arrayPairs: [(job: JobID, runs: [TaskArray.IndexRun])] = []

  init(_ options: SimulationOptions, _ chance: inout Generator) {
    let rackCount = options.racks ?? chance.within(1...3)
    hasGangs = options.hasGangs
    let nodeCount = options.nodes ?? chance.within(max(rackCount, hasGangs ? 3 : 1)...max(rackCount, 8))
    let jobCount = options.jobs ?? chance.within(hasGangs ? 2...10 : 4...24)
    let isLabelled = chance.chance(0.7)
    let hasEqualRacks = chance.chance(0.5)
    racks = (0..<rackCount).map { "r\($0)" }
    nodes = []
    for i in 0..<nodeCount {
      let total = Resources(
        cpuMillis: chance.pick([2_000, 4_000, 8_000]),
        memory: chance.pick([2, 4, 16]) << 30,
        disk: 10 << 30
      )
      let zone = TaskTemplate.Variable(name: "zone", value: chance.pick(["a", "b", "c"]))
      let rack = hasEqualRacks || i < rackCount ? i % rackCount : chance.pick([0, 0, i % rackCount])
      nodes.append(
        Node(
          name: "n\(i)",
          label: isLabelled ? racks[rack] : nil,
          total: total,
          attributes: chance.chance(0.8) ? [zone] : [],
          turns: chance.chance(0.3),
          units: Self.units(of: i, &chance)
        )
      )
    }
    clients = []
    span = .seconds(Int64(chance.within(5...60)))
    self.random = chance.branch()
    let clientCount = min(jobCount, self.random.within(1...4))
    clients = Array(repeating: [], count: clientCount)
    for j in 0..<jobCount { addJob(j, for: j % clientCount) }
  }

  private mutating func addJob(_ j: Int, for client: Int) {
    let kind = random.below(100)
    let time = Instant(microseconds: 0) + random.span(.zero, span)
    var spec = JobSpec(id: JobID("j\(j)"), name: "job \(j)", user: "u\(client)")
    let isEndless = kind < 12
    let isTooLarge = kind >= 97
    let templates = random.within(1...3)
    for _ in 0..<templates { spec.templates.append(template(isTooLarge: isTooLarge, isEndless: isEndless)) }
    fill(&spec, isEndless: isEndless)
    if !isTooLarge, random.chance(0.08) { varyShapes(of: &spec) }
    // Some jobs wait for nodes that never come, and are cancelled later.
    spec.mayWaitForNodes = isTooLarge && j.isMultiple(of: 2)
    if !isEndless { addJobFeatures(&spec, j) }
    spec.externalDependencies.sort { $0.entry < $1.entry }
    if !isEndless, random.chance(0.4) { addData(to: &spec) }
    refer(&spec)
    spec.isOpen = !isEndless && !isTooLarge && random.chance(0.15)
    var submit = Client.PlannedRequest(request: .submit(spec), time: time)
    // The job that this one depends on may be missing.
    submit.mayBeRefused =
      !spec.externalDependencies.isEmpty
      || spec.templates.contains { template in
        !template.constraints.isEmpty || template.placement.hasExtras || template.isGang
          || nodes.contains { node in
            !template.resources.fits(in: node.total) || template.memoryMax ?? 0 > node.total.memory
          }
      }
    let first = clients[client].count
    clients[client].append(submit)
    clients[client].append(Client.PlannedRequest(request: .watch(spec.id), time: time, prerequisite: first))
    let mustCancel = isTooLarge || isEndless && spec.templates.contains { $0.timeLimit == nil }
    let submission = FirstSubmission(spec: spec, time: time, client: client, requestIndex: first)
    for feature in WorkloadFeature.allCases where random.chance(feature.probability) {
      add(feature, to: submission, mustEnd: mustCancel)
    }
    // This job never ends by itself.
    if mustCancel { add(.cancelsJob, to: submission, mustEnd: true) }
    if spec.isOpen { addMore(to: submission) }
  }

  mutating func template(isTooLarge: Bool, isEndless: Bool) -> TaskTemplate {
    let node = random.pick(nodes)
    let largest = node.total
    let needsWholeNode = random.chance(0.1)
    let resources = Resources(
      cpuMillis: needsWholeNode
        ? largest.cpuMillis : min(largest.cpuMillis, random.pick([100, 250, 500, 1_000, 2_000])),
      memory: min(largest.memory, random.pick([32 << 20, 128 << 20, 512 << 20, 1 << 30, 2 << 30])),
      disk: random.chance(0.2) ? 1 << 30 : 0
    )
    let mayGrow = !isTooLarge && random.chance(0.15)
    var template = TaskTemplate(command: ["work"], resources: isTooLarge ? Self.tooLarge : resources)
    if mayGrow {
      template.memoryLimit = resources.memory
      template.memoryMax = min(largest.memory, random.pick([2, 3, 8]) * resources.memory)
    }
    if random.chance(0.2) { template.constraints = constraints(metBy: node).normalised }
    template.placement = placement(on: node)
    if isEndless && random.chance(0.4) || random.chance(0.1) {
      template.timeLimit = random.span(.milliseconds(50), .seconds(3))
    }
    template.grace = random.span(.milliseconds(10), .seconds(2))
    if random.chance(0.3) { template.priority = Int32(random.within(-2...2)) }
    if random.chance(0.5) { template.onNodeLoss = random.pick([.wait, .wait, .wait, .fail]) }
    if random.chance(0.2) {
      template.retry = RetryRule(
        limit: UInt16(random.within(1...3)),
        delay: random.pick([.zero, .milliseconds(100), .seconds(2)]),
        exitCodes: random.chance(0.3) ? [1, 2] : []
      )
    }
    if random.chance(0.15) {
      template.checkpoint = CheckpointRule(directory: "state", interval: .seconds(1))
    }
    widen(&template, probability: 0.35)
    return template
  }

  /// The largest resources that a task may request.
  static let tooLarge = Resources(
    cpuMillis: Limits.cpuMillis,
    memory: Limits.bytes,
    disk: Limits.bytes
  )

  /// Draws constraints that at least this node meets while there is no fault.
  private mutating func constraints(metBy node: Node) -> [AttributeConstraint] {
    let other = random.pick(nodes).name
    guard !node.turns, random.chance(0.8) else {
      return [AttributeConstraint("node", in: [node.name, other])]
    }
    guard let zone = node.attributes.first?.value else {
      return [AttributeConstraint("zone", in: ["a", random.pick(["b", "c"])], isNegated: true)]
    }
    return random.chance(0.5)
      ? [AttributeConstraint("zone", in: [zone])]
      : [AttributeConstraint("zone", in: ["a", "b", "c"].filter { $0 != zone }, isNegated: true)]
  }

  /// Adds a failure limit, arrays and dependencies of all kinds, also on earlier jobs.
  private mutating func addJobFeatures(_ spec: inout JobSpec, _ j: Int) {
    if random.chance(0.1) { spec.failuresMax = UInt32(random.within(1...3)) }
    if random.chance(0.25) {
      for entry in 0..<spec.entryCount where random.chance(0.3) { spec.arrays.append(array(at: entry)) }
    }
    if random.chance(0.3), !spec.dependencies.isEmpty {
      spec.dependencyKinds = spec.dependencies.map { _ in
        DependencyKind(random.pick([.succeeded, .succeeded, .failed, .ended])).code
      }
    }
    if random.chance(0.3) { pair(&spec) }
    if let array = spec.arrays.first, Int(array.entry) + 1 < spec.entryCount, random.chance(0.3) {
      // This entry depends on a single task of an array in the same job.
      let task = "\(spec.taskNames[Int(array.entry)]).\(array.index(random.below(array.count)))"
      spec.externalDependencies.append(
        ExternalDependency(entry: array.entry + 1, job: JobID(""), task: task, DependencyKind(.ended))
      )
    }
    guard j > 0, random.chance(0.2) else { return }
    spec.externalDependencies.append(
      ExternalDependency(
        entry: UInt32(random.below(spec.entryCount)),
        job: reference(toJob: random.below(j)),
        task: random.chance(0.4) ? "t0" : "",
        DependencyKind(random.pick(DependencyKind.Condition.withinJob))
      )
    )
  }

  private func reference(toJob j: Int) -> JobID { JobID("u\(j % clients.count)@j\(j)") }

  /// Lets each task write a file, and read the files of its dependencies.
  mutating func addData(to spec: inout JobSpec) {
    guard spec.arrays.isEmpty, spec.dependencyKinds.isEmpty, spec.hasDependencies else { return }
    for entry in 0..<spec.entryCount {
      var template = spec.templates[Int(spec.taskTemplates[entry])]
      template.outputs = ["%{task}.out"]
      template.inputs = spec.dependencies[spec.dependencyRange(entry)].map {
        "\(spec.taskNames[Int($0)]).out"
      }
      spec.taskTemplates[entry] = UInt32(spec.templates.count)
      spec.templates.append(template)
    }
  }

  /// Lets each task refer to the name that its first dependency sets, if that must succeed.
  private func refer(_ spec: inout JobSpec) {
    guard !spec.dependencies.isEmpty else { return }
    var arguments = PackedLists()
    for entry in 0..<spec.entryCount {
      let edge = spec.dependencyRange(entry).first { spec.dependencyKind($0).condition == .succeeded }
      let word = edge.map { "%{\(spec.taskNames[Int(spec.dependencies[$0])]).\(References.key)}" }
      arguments.append(spec.arguments[entry] + (word.map { [$0] } ?? []))
    }
    spec.arguments = arguments
  }

  private mutating func array(at entry: Int) -> TaskArray {
    let first = UInt32(random.below(50))
    var array = TaskArray(
      entry: UInt32(entry),
      runs: [
        TaskArray.IndexRun(
          first: first,
          step: UInt32(random.within(1...3)),
          count: UInt32(random.within(1...12))
        )
      ]
    )
    if random.chance(0.3) { array.parallel = UInt32(random.within(1...4)) }
    return array
  }

  /// Adds two arrays. Each task of the second one depends on the same task of the first.
  private mutating func pair(_ spec: inout JobSpec) {
    let entry = spec.entryCount
    for name in ["a", "b"] {
      let behaviour = Behaviour(
        milliseconds: Int64(random.within(1...500)),
        status: random.chance(0.2) ? 1 : 0
      )
      spec.append(
        name: name,
        template: random.below(spec.templates.count),
        arguments: behaviour.arguments,
        after: EmptyCollection<UInt32>()
      )
    }
    spec.appendDependency(
      UInt32(entry),
      DependencyKind(random.pick(DependencyKind.Condition.withinJob), isEach: true)
    )
    let runs = array(at: entry).runs
    for index in [entry, entry + 1] { spec.arrays.append(TaskArray(entry: UInt32(index), runs: runs)) }
    // The new arrays may depend on such arrays of an earlier job, task by task.
    if let earlierPair = arrayPairs.last, random.chance(0.5) {
      for index in 0..<2 { spec.arrays[spec.arrays.count - 2 + index].runs = earlierPair.runs }
      spec.externalDependencies.append(
        ExternalDependency(
          entry: UInt32(entry),
          job: earlierPair.job,
          task: "b",
          DependencyKind(random.pick(DependencyKind.Condition.withinJob), isEach: true)
        )
      )
    }
    arrayPairs.append((spec.qualifiedID, spec.arrays[spec.arrays.count - 1].runs))
  }

  /// Fills a job with a random structure.
  ///
  /// The structures are a single task, a chain, a fork with a join, any graph, many similar tasks, and a
  /// swarm of short tasks.
  mutating func fill(_ spec: inout JobSpec, isEndless: Bool) {
    let kind = random.below(6)
    let count = kind == 0 ? 1 : random.within(2...(kind == 5 ? 300 : kind == 4 ? 40 : 12))
    let slowest = random.pick(kind == 5 ? [2, 10, 30] : [20, 200, 2_000, 5_000])
    let failureChance = random.chance(0.3) ? 0.1 : 0
    for i in 0..<count {
      let dependencies: [UInt32] =
        switch kind {
        case 1: i == 0 ? [] : [UInt32(i - 1)]
        case 2: i == 0 ? [] : i == count - 1 ? (1..<max(2, i)).map { UInt32($0) } : [0]
        case 3: (0..<i).filter { _ in random.chance(2 / Double(i + 1)) }.map { UInt32($0) }
        default: []
        }
      let template = random.below(spec.templates.count)
      // Some tasks run for longer than the loss of their node lasts.
      let isLong = spec.templates[template].onNodeLoss == .wait && kind != 5 && random.chance(0.2)
      let behaviour = Behaviour(
        milliseconds: Int64(random.within(1...(isLong ? 40_000 : slowest))),
        status: random.chance(failureChance) ? Int32(random.within(1...3)) : 0,
        statusAfterSIGTERM: random.pick([0, 0, -15, 3])
      )
      spec.append(
        name: "t\(i)",
        template: template,
        arguments: (isEndless && random.chance(0.5) ? .endless : behaviour).arguments,
        after: dependencies.filter { $0 < UInt32(i) }
      )
    }
  }
}
