import ReeveModel

// Tasks on several nodes. Simulations without gangs draw no numbers here, so that their seeds keep their meaning.
extension Workload {
  /// Most simulated clusters have too few nodes for wider gangs.
  static let gangNodesMax = 4
  /// The pool whose only user is a gang that exceeds its maximum.
  static let narrowPool = "narrow"
  static let gangUser = "gangs"

  /// May turn a template into a gang for which the cluster has enough nodes.
  mutating func widen(_ template: inout TaskTemplate, probability: Double) {
    guard hasGangs, random.chance(probability) else { return }
    let suitableCount = nodes.count { $0.alwaysSuits(template) }
    guard suitableCount > 1 else { return }
    template.nodes = random.within(2...min(suitableCount, Self.gangNodesMax))
    template.memoryMax = nil
    if template.onNodeLoss == .wait { template.onNodeLoss = .requeue }
    template.placement.antiAffinityDomain = PlacementRequest.none.antiAffinityDomain
  }

  /// Adds a user whose gangs last long enough to meet faults. No rack may suit some of them, so all are cancelled.
  mutating func addLongGangs(until end: Instant) {
    clients.append([])
    for index in 0..<random.within(2...6) {
      var template = template(isTooLarge: false, isEndless: false)
      widen(&template, probability: 1)
      template.sameRack = template.isGang && random.chance(0.4)
      var job = JobSpec(id: JobID("gang\(index)"), user: Self.gangUser)
      let behaviours = (0..<random.within(1...3)).map { _ in
        Behaviour(milliseconds: Int64(random.within(500...12_000)), status: random.chance(0.2) ? 1 : 0)
      }
      job.append(template, behaviours)
      let time = Instant(microseconds: Int64(random.below(Int(end.microseconds))))
      add(job, at: time, cancelledAt: end + .seconds(template.sameRack ? 5 : 0))
    }
  }

  /// Adds a gang that its pool can never supply completely.
  mutating func addNarrowPool() {
    let resources = Resources(cpuMillis: 50, memory: 1 << 30)
    var pool = MachinePool(name: Self.narrowPool, provider: "/cloud", resources: resources)
    pool.machinesMax = 1
    pool.idle = .zero
    pool.keepOutputs = .zero
    pool.attributes = [TaskTemplate.Variable(name: Self.narrowPool, value: "yes")]
    var template = TaskTemplate(command: ["work"], resources: resources)
    template.nodes = 3
    template.constraints = [AttributeConstraint(Self.narrowPool, in: ["yes"])]
    var job = JobSpec(id: JobID("too-wide"), user: Self.gangUser)
    job.append(template, behaviours(1))
    let start = Instant(microseconds: 0)
    clients.append([Client.PlannedRequest(request: .order(.pools(.set([pool])), []), time: start)])
    add(job, at: start, cancelledAt: start + .seconds(30))
  }

  private mutating func add(_ job: JobSpec, at time: Instant, cancelledAt end: Instant) {
    let index = clients[clients.count - 1].count
    clients[clients.count - 1] += [
      Client.PlannedRequest(request: .submit(job), time: time),
      Client.PlannedRequest(
        request: .order(.cancel, [TaskSelector(job: job.id)]),
        time: end,
        prerequisite: index
      ),
    ]
  }

  /// Tasks that run up to their limits, a gang that needs their nodes, and later tasks that would delay it.
  mutating func plannedJobs() -> (filler: JobSpec, blocked: [JobSpec]) {
    var filler = JobSpec(id: JobID("filler"), user: "filler")
    var later = JobSpec(id: JobID("later"), user: "later")
    for node in nodes {
      var template = part(random.within(1...2), of: node, priority: 5)
      template.constraints = [AttributeConstraint("node", in: [node.name])]
      template.timeLimit = random.span(.seconds(2), .seconds(8))
      filler.append(template, [.endless])
      template.priority = 4
      template.constraints = []
      template.timeLimit = random.pick([nil, .seconds(1), .seconds(3), .seconds(20)])
      later.append(template, [Behaviour(milliseconds: 14_000, status: 0)])
    }
    let node = random.pick(nodes)
    var template = part(1, of: node, priority: 5)
    template.placement.isExclusive = random.chance(0.5)
    widen(&template, probability: 1)
    var gang = JobSpec(id: JobID("wide"), user: "wide")
    gang.append(template, behaviours(1))
    return (filler, [gang, later])
  }
}

extension Workload.Node {
  /// Whether a member fits on the empty node, after each start of its agent.
  fileprivate func alwaysSuits(_ template: TaskTemplate) -> Bool {
    template.resources.fits(in: total)
      && template.placement.units.allSatisfy { $0.count <= units[$0.name]?.count ?? 0 }
      && (turns ? [attributes, []] : [attributes]).allSatisfy {
        template.constraints.areMet(by: NodeAttributes(node: name, rack: "", reported: $0))
      }
  }
}
