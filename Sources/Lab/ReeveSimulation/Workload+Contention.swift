import ReeveModel

// Jobs that compete for nodes in a settled cluster. Random jobs rarely do that for long.
extension Workload {
  /// Adds a client who fills nodes, and then submits tasks that don't fit. Most simulations have none.
  mutating func addContention(from start: Instant) {
    guard nodes.count > 1, random.chance(hasGangs ? 0.6 : 0.3) else { return }
    let preempts = random.chance(0.5)
    let backfills = !preempts || random.chance(0.5)
    let policy = PolicySetting(
      preempts ? .priority : random.pick([.priority, .priority, .fair]),
      backfills: backfills,
      reservationsMax: backfills ? random.pick([nil, nil, 1]) : nil,
      preempts: preempts
    )
    clients.append([Client.PlannedRequest(request: .order(.policy(policy), []), time: start)])
    let (filler, blocked) = preempts ? preemptionJobs() : hasGangs ? plannedJobs() : passingJobs()
    var last = addPlannedRequest(.submit(filler), at: start, after: 0)
    for (index, job) in blocked.enumerated() {
      last = addPlannedRequest(.submit(job), at: start + .milliseconds(1_500 * Int64(index + 1)), after: last)
    }
    // Preemptors may find no victims. With backfilling, the filler lasts as long as the large task waits.
    for job in blocked where !preempts { last = addPlannedRequest(.watch(job.id), at: start, after: last) }
    _ = addPlannedRequest(
      .order(.cancel, [TaskSelector(job: filler.id)]),
      at: start + .seconds(preempts ? 15 : 0),
      after: last
    )
  }

  /// Adds a user who fills a node with small tasks, and a second one with equal tasks.
  mutating func addRivals(from start: Instant) {
    guard !nodes.isEmpty else { return }
    let node = random.pick(nodes)
    var template = part(8, of: node, priority: 4)
    template.constraints = [AttributeConstraint("node", in: [node.name])]
    let policy = PolicySetting(random.pick([.priority, .fair]))
    clients.append([Client.PlannedRequest(request: .order(.policy(policy), []), time: start)])
    for (index, count) in [40, 12].enumerated() {
      var job = JobSpec(id: JobID("rival\(index)"), user: "rival\(index)")
      job.append(template, behaviours(count))
      _ = addPlannedRequest(.submit(job), at: start + .seconds(Int64(index)), after: index)
    }
  }

  /// Adds a user who requests the highest priority, and whose limits an operator changes during the faults.
  mutating func addLimitedUser(until end: Instant) {
    guard !nodes.isEmpty, random.chance(0.2) else { return }
    var change = UserChange(name: "greedy")
    change.limits.priority = Int32(random.within(0...2))
    change.limits.pendingTasks = 12
    var template = TaskTemplate(command: ["work"], resources: Resources(cpuMillis: 1_000, memory: 128 << 20))
    template.priority = Limits.priority.upperBound
    var requests: [Client.PlannedRequest] = []
    for step in 0..<4 {
      let time = Instant(microseconds: end.microseconds / 8 * Int64(step))
      let cpuMillis = Int64(random.within(1...4)) * 1_000
      change.limits.resources = ResourceQuota(Resources(cpuMillis: cpuMillis, memory: .max, disk: .max))
      change.isDisabled = step == 1 && random.chance(0.5)
      var job = JobSpec(id: JobID("greedy\(step)"), user: change.name)
      job.append(template, behaviours(random.within(4...10)))
      requests.append(
        Client.PlannedRequest(
          request: .order(.user(change), []),
          time: time,
          prerequisite: step == 0 ? nil : 2 * step - 2
        )
      )
      requests.append(
        Client.PlannedRequest(request: .submit(job), time: time, prerequisite: 2 * step, mayBeRefused: true)
      )
    }
    clients.append(requests)
  }

  private mutating func addPlannedRequest(_ request: Request, at time: Instant, after prerequisite: Int)
    -> Int
  {
    clients[clients.count - 1].append(
      Client.PlannedRequest(request: request, time: time, prerequisite: prerequisite)
    )
    return clients[clients.count - 1].count - 1
  }

  /// Endless tasks of mixed priorities on all nodes, and urgent jobs of several users.
  private mutating func preemptionJobs() -> (filler: JobSpec, blocked: [JobSpec]) {
    var filler = JobSpec(id: JobID("filler"), user: "filler")
    for node in nodes {
      let parts = random.within(1...3)
      for _ in 0..<parts {
        var template = part(parts, of: node, priority: random.within(4...8))
        template.constraints = [AttributeConstraint("node", in: [node.name])]
        if hasGangs, random.chance(0.2) { template.constraints = [] }
        widen(&template, probability: 1)
        filler.append(template, [.endless])
      }
    }
    let urgent = (0..<random.within(2...5)).map { index in
      var job = JobSpec(id: JobID("urgent\(index)"), user: "u\(index % 3)")
      let node = random.pick(nodes)
      var template = part(random.within(1...4), of: node, priority: random.within(7...10))
      widen(&template, probability: 0.6)
      job.append(template, behaviours(random.within(1...3)))
      return job
    }
    return (filler, urgent)
  }

  /// A stream of small tasks on two nodes, and a task that needs a whole one. An endless task may block one.
  private mutating func passingJobs() -> (filler: JobSpec, blocked: [JobSpec]) {
    let first = random.below(nodes.count - 1)
    let pair = nodes[first...first + 1].sorted { $0.total.cpuMillis < $1.total.cpuMillis }
    var filler = JobSpec(id: JobID("filler"), user: "filler")
    var largeTemplate = part(1, of: pair[0], priority: random.within(4...5))
    largeTemplate.constraints = [AttributeConstraint("node", in: pair.map(\.name))].normalised
    largeTemplate.placement.isExclusive = random.chance(0.3)
    for node in pair {
      var smallTemplate = part(3, of: node, priority: 4)
      smallTemplate.constraints = [AttributeConstraint("node", in: [node.name])]
      if node.name == pair[0].name, random.chance(0.4) { filler.append(smallTemplate, [.nearlyEndless]) }
      if random.chance(0.3) { smallTemplate.timeLimit = .seconds(4) }
      filler.append(smallTemplate, behaviours(60))
    }
    var job = JobSpec(id: JobID("large"), user: "large")
    job.append(largeTemplate, behaviours(1))
    return (filler, [job])
  }

  /// A task of which `count` fill the CPUs of a node. Some need a part of a GPU, too.
  mutating func part(_ count: Int, of node: Node, priority: Int) -> TaskTemplate {
    let resources = Resources(cpuMillis: node.total.cpuMillis / Int64(count), memory: 128 << 20)
    var template = TaskTemplate(command: ["work"], resources: resources)
    template.priority = Int32(priority)
    template.grace = .milliseconds(500)
    if node.units[CustomResourceAmount.gpuName] != nil, random.chance(0.5) {
      template.placement.units = [CustomResourceAmount(gpuMillis: 1_000 / Int64(count))]
    }
    return template
  }

  mutating func behaviours(_ count: Int) -> [Behaviour] {
    (0..<count).map { _ in Behaviour(milliseconds: Int64(random.within(1_000...3_000)), status: 0) }
  }

  /// Gives each task of a job a shape of its own.
  func varyShapes(of spec: inout JobSpec) {
    spec.templates = spec.taskTemplates.enumerated().map { entry, index in
      var template = spec.templates[Int(index)]
      template.resources.disk += Int64(entry) << 12
      return template
    }
    spec.taskTemplates = spec.templates.indices.map { UInt32($0) }
  }
}

extension JobSpec {
  /// Adds a template, and a task of it for each behaviour.
  mutating func append(_ template: TaskTemplate, _ behaviours: [Behaviour]) {
    mayWaitForNodes = true
    templates.append(template)
    for behaviour in behaviours {
      append(
        name: "t\(entryCount)",
        template: templates.count - 1,
        arguments: behaviour.arguments,
        after: EmptyCollection<UInt32>()
      )
    }
  }
}
