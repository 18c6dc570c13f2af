import ReeveCore
import ReeveModel

/// An additional action of users on a job that they have submitted.
///
/// To add a command, write a case here with its probability, and a line in `add`. A new kind of request also
/// needs a case of `Request`, its event in `masterEvent`, and its answer in `Client`.
///
/// The properties of tasks are in `Workload.template` and `Behaviour`, and the faults in `Fault`. Add a case
/// to `CoverageMark`, so that the tests require the new event.
enum WorkloadFeature: CaseIterable {
  case cancelsTask
  case cancelsJob
  case cancelsTwice
  /// Cancels a task, possibly before its job is submitted.
  case cancelsBefore
  /// Cancels a task at about the time at which it ends by itself.
  case cancelsAtTheEnd
  case follows
  /// Holds a task or a job, and releases it later.
  case holdsTask
  case holdsJob
  case prioritises
  /// Starts a new series of failed tasks, and sometimes of cancelled or completed ones.
  case retries
  /// Gives pending tasks other resources.
  case resizes
  case setsPolicy
  /// Sets the weight and the guarantee of a role. The guarantees together may exceed the cluster.
  case setsRole
  /// Drains a node, and usually resumes it later.
  case drains
  /// Moves a node to another rack, or a rack to another process.
  case moves
  case asksWhy
  case asksTasks
  case asksCluster
  /// Submits another job with the same ID, later or at once.
  case submitsOther
  case submitsOtherAtOnce
  /// Repeats the submission with its key, later or at once.
  case submitsAgain
  case submitsAgainAtOnce
  /// Submits a short job without an ID, usually several times with the same key.
  case submitsWithoutID
  /// Submits a job with values at the ends of their ranges, and cancels it later.
  case submitsExtremeValues

  var probability: Double {
    switch self {
    case .cancelsTask, .submitsAgain, .submitsAgainAtOnce: 0.15
    case .cancelsJob, .submitsOther, .cancelsTwice, .asksCluster: 0.1
    case .cancelsBefore, .submitsOtherAtOnce, .submitsExtremeValues: 0.05
    case .cancelsAtTheEnd, .follows, .prioritises, .retries: 0.2
    case .holdsTask, .holdsJob, .resizes, .submitsWithoutID: 0.1
    case .setsPolicy, .setsRole, .drains, .moves: 0.05
    case .asksTasks, .asksWhy: 0.3
    }
  }
}

extension Workload {
  /// The first submission of a job. All its other requests follow this one.
  struct FirstSubmission {
    var spec: JobSpec
    var time: Instant
    var client: Int
    var requestIndex: Int
  }

  /// Adds the requests of a feature.
  ///
  /// `mustEnd`: the job never ends by itself. Its submission must therefore succeed, so that it can be
  /// cancelled.
  mutating func add(_ feature: WorkloadFeature, to job: FirstSubmission, mustEnd: Bool) {
    let task = random.below(job.spec.count)
    let entry = TaskLayout(of: job.spec).entry(at: task)
    let taskSelector = TaskSelector(
      job: job.spec.id,
      task: job.spec.taskName(at: task, TaskLayout(of: job.spec))
    )
    let jobSelector = TaskSelector(job: job.spec.id)
    switch feature {
    case .cancelsTask: add(.order(.cancel, [taskSelector]), to: job, within: .seconds(6))
    case .cancelsJob: add(.order(.cancel, [jobSelector]), to: job, within: .seconds(20))
    case .cancelsTwice:
      add(.order(.cancel, [taskSelector, jobSelector]), to: job, within: .seconds(6))
      add(.order(.cancel, [jobSelector]), to: job, within: .seconds(6))
    case .cancelsBefore:
      var plannedRequest = Client.PlannedRequest(request: .order(.cancel, [taskSelector]), time: job.time)
      plannedRequest.mayBeUnknown = true
      clients[job.client].append(plannedRequest)
    case .cancelsAtTheEnd:
      let length = Behaviour(arguments: job.spec.arguments[entry]).milliseconds
      guard length < Behaviour.endless.milliseconds else { return }
      let end = job.time + .milliseconds(length)
      add(.order(.cancel, [taskSelector]), to: job, at: end + random.span(.zero, .milliseconds(60)))
    case .follows: add(.follow(taskSelector), to: job, within: .seconds(6))
    case .holdsTask: holdForAWhile(taskSelector, of: job)
    case .holdsJob: holdForAWhile(jobSelector, of: job)
    case .prioritises:
      let priority = Int32(random.within(-3...3))
      add(
        .order(.priority(priority), [random.pick([taskSelector, jobSelector])]),
        to: job,
        within: .seconds(6)
      )
    // Endless tasks aren't retried, because their new series would never end.
    case .retries: if !mustEnd { retry(job, task: taskSelector) }
    case .resizes:
      let request = smallRequest()
      addChange(.resize(request), of: random.pick([taskSelector, jobSelector]), job, within: .seconds(6))
    case .setsPolicy:
      add(.order(.policy(policySetting()), []), to: job, within: .seconds(20))
    case .setsRole:
      add(.order(.role(roleChange()), []), to: job, within: .seconds(10))
      clients[job.client][clients[job.client].count - 1].mayBeUnknown = true
    case .drains: drainForAWhile(job)
    case .moves: addRandomMove(job)
    case .asksWhy: add(.ask(.explain(taskSelector)), to: job, within: .seconds(6))
    case .asksTasks:
      let selector = TaskSelector(job: job.spec.id)
      add(.ask(.tasks(Query.TaskFilter(selector: selector, details: true))), to: job, within: .seconds(20))
    case .asksCluster:
      let query = random.pick([
        Query.jobs(Query.JobFilter(all: true)), .nodes, .racks, .queue(limit: 50), .policy,
      ])
      add(.ask(query), to: job, within: .seconds(20))
    case .submitsAgain: add(.submit(job.spec), to: job, within: .seconds(20))
    case .submitsAgainAtOnce, .submitsOtherAtOnce:
      // If the first submission could fail and the second succeed, no request would cancel or close the job.
      if !mustEnd, !job.spec.isOpen, !clients[job.client][job.requestIndex].mayBeRefused {
        submitAtOnce(job, isOther: feature == .submitsOtherAtOnce)
      }
    case .submitsWithoutID: submitWithoutID(job)
    case .submitsExtremeValues: submitExtremeValues(job)
    case .submitsOther:
      add(.submit(differentJob(job.spec)), to: job, within: .seconds(20))
      clients[job.client][clients[job.client].count - 1].mustBeRefused = true
    }
  }

  private mutating func roleChange() -> RoleChange {
    let total = nodes.reduce(Resources.zero) { $0 + $1.total }
    let guarantee = Resources(
      cpuMillis: total.cpuMillis / Int64(random.within(2...8)),
      memory: random.chance(0.5) ? .max : total.memory / 4,
      disk: .max
    )
    // Each task fits into this limit by itself.
    let limit = nodes.reduce(Resources.zero) { $0.maximum($1.total) } * (hasGangs ? Self.gangNodesMax : 1)
    return RoleChange(
      name: random.pick(Self.teamRoles + [Role.batchName]),
      weight: Double(random.within(1...4)),
      guarantee: random.chance(0.8) ? .amounts(guarantee) : RoleChange.Quota.none,
      limit: random.chance(0.3) ? .amounts(limit) : RoleChange.Quota.none
    )
  }

  /// Adds tasks to an open job, and closes it. Some additions may come too late.
  mutating func addMore(to job: FirstSubmission) {
    for k in 0..<random.within(1...4) {
      var addition = JobSpec(id: job.spec.id, user: job.spec.user)
      addition.addition = "more\(k)"
      addition.templates = [template(isTooLarge: false, isEndless: false)]
      fill(&addition, isEndless: false)
      addition.taskNames = PackedStrings((0..<addition.entryCount).map { "more\(k)-\($0)" })
      if random.chance(0.5) {
        let kind = DependencyKind(random.pick(DependencyKind.Condition.withinJob))
        addition.externalDependencies = [
          ExternalDependency(entry: 0, job: JobID(""), task: job.spec.taskNames[0], kind)
        ]
      }
      add(.submit(addition), to: job, within: .seconds(20))
      clients[job.client][clients[job.client].count - 1].mayBeRefused = true
    }
    add(.order(.close, [TaskSelector(job: job.spec.id)]), to: job, within: .seconds(25))
    // A cancel of the whole job also closes it.
    clients[job.client][clients[job.client].count - 1].mayBeUnknown = true
  }

  /// Criteria with which the given priority decides within a job.
  private static let criteria = PriorityCriteria(
    terms: [
      PriorityCriteria.WeightedFactor(.priority, weight: 2), PriorityCriteria.WeightedFactor(.age),
      PriorityCriteria.WeightedFactor(.deadline),
      PriorityCriteria.WeightedFactor(.size, weight: -1),
      PriorityCriteria.WeightedFactor(.fairShare, weight: 5),
    ],
    shares: [PriorityCriteria.UserShare(user: "u1", share: 2)]
  )

  func isEndless(_ spec: JobSpec) -> Bool {
    (0..<spec.entryCount).contains {
      Behaviour(arguments: spec.arguments[$0]).milliseconds >= Behaviour.endless.milliseconds
    }
  }

  private mutating func holdForAWhile(_ selector: TaskSelector, of job: FirstSubmission) {
    add(
      .order(.hold, [selector]),
      thenAfterAWhile: .order(.release, [selector]),
      to: job,
      within: .seconds(6)
    )
  }

  private mutating func policySetting() -> PolicySetting {
    let criteria = random.pick([PriorityCriteria.plain, Self.criteria])
    let queueOrder = random.pick(QueueOrder.allCases)
    let backfills = random.chance(0.5)
    return PolicySetting(
      queueOrder,
      backfills: backfills,
      reservationsMax: backfills ? random.pick([nil, 1, 2]) : nil,
      preempts: queueOrder == .priority && random.chance(0.7),
      criteria: criteria,
      placement: random.pick([nil] + PlacementRule.allCases)
    )
  }

  private mutating func addRandomMove(_ job: FirstSubmission) {
    let node = "n\(random.below(nodes.count))"
    let command = random.pick([
      OperatorCommand.moveNodes([node], to: random.pick(racks)), .moveNodes([node], to: nil),
      .moveRack(random.pick(racks), to: "\(random.below(racks.count))"),
    ])
    add(.order(command, []), to: job, within: .seconds(20))
    clients[job.client][clients[job.client].count - 1].mayBeUnknown = true
  }

  /// Drains a node and resumes it later. The master may not know the node yet.
  private mutating func drainForAWhile(_ job: FirstSubmission) {
    let node = "n\(random.below(nodes.count))"
    let deadline = random.chance(0.6) ? random.skewedSpan(.milliseconds(1), .seconds(10)) : nil
    let drain = Request.order(.drain([node], within: deadline), [])
    add(drain, thenAfterAWhile: .order(.resume([node]), []), to: job, within: .seconds(10))
    for i in clients[job.client].indices.suffix(2) { clients[job.client][i].mayBeUnknown = true }
  }

  private mutating func add(
    _ request: Request,
    thenAfterAWhile undo: Request,
    to job: FirstSubmission,
    within delayMax: TimeSpan
  ) {
    add(request, to: job, within: delayMax)
    let first = clients[job.client].count - 1
    let time = clients[job.client][first].time + random.skewedSpan(.milliseconds(1), .seconds(20))
    clients[job.client].append(Client.PlannedRequest(request: undo, time: time, prerequisite: first))
  }

  private mutating func add(_ request: Request, to job: FirstSubmission, within delayMax: TimeSpan) {
    add(request, to: job, at: job.time + random.skewedSpan(.zero, delayMax))
  }

  private mutating func add(_ request: Request, to job: FirstSubmission, at time: Instant) {
    clients[job.client].append(
      Client.PlannedRequest(request: request, time: time, prerequisite: job.requestIndex)
    )
  }

  /// Submits a job without waiting for the first answer, from any client. If the two jobs differ, either may
  /// be accepted.
  private mutating func submitAtOnce(_ job: FirstSubmission, isOther: Bool) {
    let spec = isOther ? differentJob(job.spec) : job.spec
    let time = job.time + random.skewedSpan(.zero, .milliseconds(50))
    var plannedRequest = Client.PlannedRequest(request: .submit(spec), time: time)
    plannedRequest.mayBeRefused = isOther
    if isOther { clients[job.client][job.requestIndex].mayBeRefused = true }
    clients[random.below(clients.count)].append(plannedRequest)
  }

  /// Submits a short job that the master numbers. Any client may repeat the call, with the same key.
  private mutating func submitWithoutID(_ job: FirstSubmission) {
    var spec = JobSpec(id: JobID(""), user: job.spec.user)
    spec.key = "key-of-\(job.spec.id)"
    spec.templates = [
      TaskTemplate(command: ["work"], resources: Resources(cpuMillis: 100, memory: 32 << 20, disk: 0))
    ]
    let behaviour = Behaviour(milliseconds: Int64(random.within(1...50)), status: 0)
    spec.append(name: "t0", template: 0, arguments: behaviour.arguments, after: EmptyCollection<UInt32>())
    for _ in 0..<random.within(1...3) {
      let time = job.time + random.skewedSpan(.zero, .seconds(20))
      clients[random.below(clients.count)].append(Client.PlannedRequest(request: .submit(spec), time: time))
    }
  }

  private mutating func submitExtremeValues(_ job: FirstSubmission) {
    var spec = JobSpec(id: JobID("extreme-\(job.spec.id)"), user: job.spec.user)
    spec.mayWaitForNodes = true
    spec.templates = [extremeTemplate(), extremeTemplate()]
    // The sum of eight of the largest amounts overflows.
    for i in 0..<random.within(1...20) {
      let words = Behaviour(milliseconds: Int64(random.within(1...500)), status: 0).arguments
      spec.append(name: "t\(i)", template: i % 2, arguments: words, after: EmptyCollection<UInt32>())
    }
    let submission = FirstSubmission(
      spec: spec,
      time: job.time,
      client: job.client,
      requestIndex: clients[job.client].count
    )
    clients[job.client].append(Client.PlannedRequest(request: .submit(spec), time: job.time))
    for feature in [WorkloadFeature.asksWhy, .asksCluster, .cancelsJob] {
      add(feature, to: submission, mustEnd: true)
    }
  }

  /// Draws a template. About a third of them fit on a node.
  private mutating func extremeTemplate() -> TaskTemplate {
    let resources = Resources(
      cpuMillis: random.pick([1, 1, Limits.cpuMillis]),
      memory: random.pick([0, Limits.leastMemory, Limits.bytes]),
      disk: random.pick([0, 0, Limits.bytes])
    )
    var template = TaskTemplate(command: ["work"], resources: resources)
    template.priority = random.pick([Limits.priority.lowerBound, Limits.priority.upperBound])
    template.timeLimit = random.pick([.microseconds(1), Limits.timeLimit])
    template.grace = random.pick([.zero, Limits.grace])
    if hasGangs { template.nodes = random.pick([1, 2, Limits.gangNodes]) }
    return template
  }

  /// A different job with the same key, or an equal job with another key.
  private func differentJob(_ spec: JobSpec) -> JobSpec {
    var other = spec
    if spec.count.isMultiple(of: 2) { other.name += ", but another" } else { other.key = "other-\(spec.id)" }
    return other
  }
}

// Commands that change requests.
extension Workload {
  private mutating func retry(_ job: FirstSubmission, task: TaskSelector) {
    let alsoCompleted = random.chance(0.15)
    let command = OperatorCommand.retry(
      alsoCancelled: random.chance(0.3) && !isEndless(job.spec),
      alsoCompleted: alsoCompleted,
      change: random.chance(0.3) ? smallRequest() : ResourceChange()
    )
    addChange(command, of: alsoCompleted ? task : TaskSelector(job: job.spec.id), job, within: .seconds(30))
  }

  mutating func addChange(
    _ command: OperatorCommand,
    of tasks: TaskSelector,
    _ job: FirstSubmission,
    within span: TimeSpan
  ) {
    add(.order(command, [tasks]), to: job, within: span)
    clients[job.client][clients[job.client].count - 1].mayBeUnknown = true
  }

  /// Draws a change that fits each node.
  private mutating func smallRequest() -> ResourceChange {
    ResourceChange(
      cpuMillis: .to(random.pick([100, 250, 500])),
      memory: random.chance(0.3) ? .to(32 << 20) : nil,
      time: random.chance(0.3) ? .to(random.span(.seconds(1), .seconds(5)).microseconds) : nil
    )
  }
}
