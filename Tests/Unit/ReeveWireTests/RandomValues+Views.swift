import ReeveModel

/// Queries, answers and journal entries. `kind` chooses the case of the enum.
extension RandomValues {
  static let queryKinds = 0..<11
  mutating func query(_ kind: Int) -> Query {
    switch kind {
    case 0:
      .jobs(
        .init(
          job: some { $0.job() },
          user: some { $0.name() },
          state: some { $0.name() },
          label: some { $0.variable() },
          all: bool(),
          limit: Int(max(1, u32())),
          before: bits(62)
        )
      )
    case 1:
      .tasks(
        .init(
          what: selector(),
          node: some { $0.name() },
          after: bits(62),
          limit: Int(max(1, u32())),
          details: bool()
        )
      )
    case 2: .nodes
    case 3: .racks
    case 4: .queue(limit: Int(max(1, u32())))
    case 5: .policy
    case 6: .overview
    case 8: .fileNeeds(list { $0.job() }, withInputs: bool())
    case 9: .pools
    case 10: .images
    default: .explain(selector())
    }
  }

  static let answerKinds = 0..<11
  mutating func answer(_ kind: Int) -> Answer {
    switch kind {
    case 0: .jobs(list { $0.jobProgress() }, next: bits(62))
    case 1: .tasks(list { $0.taskView() }, next: bits(62))
    case 2: .nodes(list { $0.nodeView() })
    case 3: .racks(list { $0.rackView() })
    case 4: .tasks(list { $0.taskView() }, next: bits(62))
    case 5: .policy(policySetting())
    case 6: .overview(overview())
    case 7: .explained(explanation())
    case 8:
      .fileNeeds(
        FileNeeds(
          keptFor: TimeSpan(microseconds: amount()),
          unfinished: list { $0.job() },
          recent: list { $0.job() },
          inputs: list { $0.job() },
          unknown: list { $0.job() }
        )
      )
    case 9: .pools(poolsView())
    default: .refused(refusal())
    }
  }

  mutating func overview() -> ClusterOverview {
    var overview = ClusterOverview()
    overview.at = WallTime(microseconds: amount())
    overview.nodes = Int(u32())
    overview.nodesUp = Int(u32())
    overview.racks = Int(u32())
    overview.racksConnected = Int(u32())
    overview.frameworks = Int(u32())
    (overview.total, overview.free) = (resources(), free())
    (overview.gpuMillis, overview.freeGPUMillis) = (amount(), amount())
    overview.jobs = Int(bits(40))
    overview.openJobs = Int(bits(40))
    for state in TaskState.allCases { overview.tasks[state] = Int(bits(40)) }
    overview.policy = one(of: QueueOrder.allCases)
    overview.tally.assigned = Int(bits(40))
    overview.tally.started = Int(bits(40))
    overview.tally.locality = locality()
    for reason in FailureReason.allCases {
      overview.tally.ended[reason] = Int(bits(40))
      overview.tally.retried[reason] = Int(bits(40))
    }
    return overview
  }

  mutating func refusal() -> Refusal {
    Refusal(one(of: Refusal.Code.allCases), field: word(), word(), hint: word())
  }
  mutating func selector() -> TaskSelector {
    TaskSelector(
      job: name(),
      task: some { $0.name() },
      state: some { $0.name() },
      label: some { $0.variable() },
      user: some { $0.name() }
    )
  }

  mutating func explanation() -> Explanation {
    var explanation = Explanation(
      task: taskView(),
      code: one(of: Explanation.ReasonCode.allCases),
      sentence: word()
    )
    explanation.ahead = Int(bits(40))
    explanation.waitsForCount = Int(bits(40))
    explanation.racks = list {
      Explanation.RackFunnel(
        rack: $0.word(),
        isConnected: $0.bool(),
        nodes: Int($0.u32()),
        drained: Int($0.u32()),
        unhealthy: Int($0.u32()),
        failing: Int($0.u32()),
        matching: Int($0.u32()),
        largeEnough: Int($0.u32()),
        fitsNow: Int($0.bits(40)),
        free: $0.free()
      )
    }
    explanation.terms = list {
      Explanation.PriorityPart(name: $0.word(), value: Double($0.i32()) / 8, weight: Double($0.i32()) / 8)
    }
    let states = Array(TaskState.allCases.dropFirst(isFull ? 1 : 0))
    explanation.waitsFor = list {
      Explanation.Ancestor(job: $0.job(), task: $0.word(), state: $0.one(of: states))
    }
    explanation.prioritySource = some { $0.prioritySource() }
    return explanation
  }

  mutating func prioritySource() -> TaskView.PrioritySource {
    TaskView.PrioritySource(priority: i32(), task: word())
  }

  static let orderKinds = 0..<14
  mutating func order(_ kind: Int) -> OperatorCommand {
    switch kind {
    case 0: .cancel
    case 1: .hold
    case 2: .release
    case 3: .priority(Int32.random(in: Limits.priority, using: &self))
    case 4: .retry(alsoCancelled: bool())
    case 5: .close
    case 6: .drain(list { $0.name() }, within: some { $0.span() })
    case 7: .resume(list { $0.name() })
    case 8: .moveRack(name(), to: word())
    case 9: .moveNodes(list { $0.name() }, to: some { $0.name() })
    case 10: .placement(rule())
    case 11: .deleteFiles
    case 13: .removeNode(name())
    default: .policy(policySetting())
    }
  }
  mutating func nodeView() -> NodeView {
    var status = nodeStatus()
    (status.awaitingDriver, status.writes) = ([], nil)
    return NodeView(status: status, rack: word(), drain: some { $0.drain() })
  }
  mutating func drain() -> Drain { Drain(endsAt: some { WallTime(microseconds: max(1, $0.amount())) }) }

  mutating func rackView() -> RackView {
    RackView(
      number: rack(),
      name: word(),
      state: one(of: RackView.Connectivity.allCases),
      address: word(),
      nodes: Int(u32()),
      total: resources(),
      free: free(),
      assigned: Int(bits(40)),
      generation: generation()
    )
  }

  mutating func jobProgress() -> JobProgress {
    var counts = TaskCounts()
    for state in TaskState.allCases { counts[state] = Int(bits(40)) }
    var progress = JobProgress(
      id: job(),
      name: word(),
      user: word(),
      labels: list { $0.variable() },
      submitted: wall(),
      ended: wall(),
      counts: counts,
      reason: reason(),
      status: i32()
    )
    progress.keptUntil = wall()
    progress.isOpen = bool()
    progress.isStopped = bool()
    progress.cancelledBy = list { $0.word() }
    progress.dependencyFailures = Int(bits(40))
    progress.hitByPowerCut = Int(bits(40))
    if bool() { progress.locality = locality() }
    return progress
  }

  mutating func taskView() -> TaskView {
    let states = TaskState.allCases.dropFirst(isFull ? 1 : 0)
    var view = TaskView(number: task(), name: word(), job: job(), state: one(of: Array(states)))
    view.reason = reason()
    view.status = i32()
    view.node = word()
    view.rack = word()
    view.attempt = attempt()
    view.attempts = Int(u32())
    view.priority = i32()
    view.resources = resources()
    view.memoryMax = some { max(1, $0.amount()) }
    view.constraints = list { $0.constraint() }
    view.placement = placement()
    view.timeLimit = some { TimeSpan(microseconds: max(1, $0.amount())) }
    view.beginTime = some { WallTime(microseconds: max(1, $0.amount())) }
    view.awaitsNode = bool()
    view.isHeld = bool()
    view.isInBackOff = bool()
    view.isFetchingImage = bool()
    view.isHitByPowerCut = bool()
    view.index = some { UInt32($0.bits(31)) }
    view.shortValue = word()
    view.labels = list { $0.variable() }
    view.inputs = list { $0.word() }
    view.outputs = list { $0.word() }
    view.outputFiles = outputFiles()
    view.submitted = wall()
    view.started = wall()
    view.ended = wall()
    view.usage = usage()
    view.details = some { $0.details() }
    return view
  }

  mutating func details() -> TaskView.Details {
    var details = TaskView.Details(
      command: list { $0.word() },
      environment: list { $0.variable() },
      after: list { $0.word() },
      end: some { $0.detail() },
      attempts: list { $0.attemptView() }
    )
    details.end?.image = nil
    details.live = some { $0.liveUse() }
    details.durable = WallTime(microseconds: amount())
    details.queued = WallTime(microseconds: amount())
    details.prioritySource = some { $0.prioritySource() }
    details.cancelledBy = word()
    details.container = some { $0.container() }
    details.value = some { $0.word() }
    return details
  }

  static let factKinds = 0..<45
  mutating func fact(_ kind: Int) -> JournalEntry {
    switch kind {
    case 0: .termBegan(term())
    case 1: .jobSubmitted(submittedJob())
    case 2: .assigned(rack(), first: attempt(), tasks: list { $0.task() })
    case 3: .returned(list { $0.taskAttempt() })
    case 4: .lost(list { $0.taskAttempt() })
    case 5: .started(list { $0.start() })
    case 6: .ended(list { $0.end() })
    case 7: .endOrdered(list { $0.task() }, reason())
    case 8:
      .rackGranted(
        RackOwnership(
          rack: rack(),
          name: word(),
          incarnation: bits(64),
          generation: generation(),
          isByOrder: bool()
        )
      )
    case 9: .nodePlaced(rosterNode(), rack())
    case 10: .nodeMarked(node(), lost: bool())
    case 11: .nodeAwaited(list { LostAttempt($0.taskAttempt(), on: $0.node()) })
    case 12: .nodeReturned(list { $0.task() })
    case 13: .retried(list { $0.end() })
    case 14: .calledOff(runs(), reason(), at: wall())
    case 15: .held(runs())
    case 16: .released(runs())
    case 17: .prioritySet(runs(), i32())
    case 18: .roundBegan(runs())
    case 19: .policySet(policySetting())
    case 20: .jobClosed(JobNumber(u32()), reason(), at: wall())
    case 21: .nodeForgotten(node())
    case 27: .nodeDrained(node(), drain())
    case 28: .nodeResumed(node())
    case 29: .nodeKept(node(), bool())
    case 30: .resumed(list { $0.start() })
    case 22: .frameworkSubscribed(subscribedFramework())
    case 23: .frameworkRemoved(FrameworkNumber(u32()))
    case 24: .endsAcknowledged(list { $0.task() })
    case 25: .roleSet(role())
    case 32: .accessChanged(.recorded(credential()))
    case 33: .accessChanged(.dropped(list { $0.bits(64) }))
    case 34: .accessChanged(.nameBlocked(word(), bool()))
    case 35: .commanded(commandRecord())
    case 36...43: .poolChanged(poolChange(kind - 36))
    case 44: .writesSettled(node(), nodeWrites())
    default: .roleForgotten(word())
    }
  }

  mutating func runs() -> [TaskRange] { list { TaskRange(first: $0.task(), count: $0.u32()) } }

  mutating func submittedJob() -> SubmittedJob {
    SubmittedJob(
      number: JobNumber(u32()),
      firstTask: task(),
      firstTemplate: TemplateNumber(UInt32(bits(31))),
      submitted: wall(),
      spec: jobSpec(),
      externalTargets: list { ExternalTarget(job: JobNumber($0.u32()), first: $0.u32(), count: $0.u32()) },
      constraints: list { $0.constraint() },
      needsTimeLeft: bool()
    )
  }
}
