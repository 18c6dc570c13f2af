import ReeveModel

extension RandomValues {
  static let snapshotPartKinds = [
    "head", "jobs", "active", "setbacks", "awaited", "unacknowledged", "outputs", "cancellations", "pools",
    "receipts", "unitGrants", "schedules",
    "writes", "gang", "dataSetPins", "dataSetRecord", "messages",
  ]

  mutating func messageChange() -> MessageChange {
    let event = one(of: MessageEvent.allCases)
    let sources = list { $0.u32() }
    var channel = MessageChannel(name: word())
    channel.ciphertext = bytes()
    channel.domains = [word()]
    channel.sender = word()
    channel.subscriptions = [event]
    channel.recipients = [word()]
    channel.rateLimit = count(1...99)
    channel.pageURL = word()
    var message = OutboundMessage(event, subject: word(), text: word())
    message.id = wall().microseconds
    message.channel = word()
    message.recipients = [word()]
    message.user = word()
    message.job = bits(40)
    message.problem = word()
    message.state = .failed
    message.tries = count(1...8)
    let changes: [MessageChange] = [
      .channelSet(channel), .channelRemoved(word()), .recorded([message]), .startsAwaited(sources),
      .announced(event, sources: sources, [message]), .occurred(event, sources: sources),
    ]
    return one(of: changes)
  }

  mutating func snapshotPart(_ kind: String) -> SnapshotPart {
    switch kind {
    case "head": .head(snapshotHead())
    case "jobs": .jobs(list { $0.snapshotJob() })
    case "active": .active(list { NumberedTask(task: $0.task(), value: $0.activeTask()) })
    case "setbacks": .setbacks(list { NumberedTask(task: $0.task(), value: $0.setback()) })
    case "outputs": .outputs(outputRecords())
    case "receipts": .receipts(list { $0.receipt() })
    case "cancellations": .cancellations(list { $0.commandRecord() })
    case "dataSetPins": .dataSetPins(dataSetPins())
    case "dataSetRecord": .dataSetRecord(dataSetRecord())
    case "schedules": .schedules(list { $0.scheduleChange() })
    case "gang": .gang(task(), gangRecord())
    case "pools": .pools(poolSnapshot())
    case "messages": .messages(messageChange())
    case "writes":
      .writes(
        list { random in
          SnapshotWrites(
            node: random.node(),
            unsynced: random.list { EpochTasks(epoch: WriteEpoch($0.u32()), tasks: $0.runs()) },
            lost: random.some { $0.epochs() },
            marked: random.runs()
          )
        }
      )
    case "unitGrants": .unitGrants(list { $0.start() })
    case "awaited": .awaited(list { NumberedTask(task: $0.task(), value: $0.node()) })
    default:
      .unacknowledged(
        list {
          let end = UnacknowledgedEnd(
            reason: $0.reason(),
            status: $0.i32(),
            node: $0.node(),
            attempt: $0.attempt()
          )
          return NumberedTask(task: $0.task(), value: end)
        }
      )
    }
  }

  mutating func archivedJob() -> ArchivedJob {
    var job = ArchivedJob(parts: [snapshotJob(), snapshotJob()])
    job.isAddition = bool()
    let head = snapshotHead()
    job.framework = head.frameworks.first
    job.resizedTemplates = head.resizedTemplates
    job.repeats = head.repeats
    job.dataSetPins = list { $0.dataSetPins() }
    job.relatives = list { JobNumber($0.u32()) }
    job.cancellations = list { $0.commandRecord() }
    if case .outputs(let rows) = snapshotPart("outputs") { job.outputs = rows }
    if case .writes(let rows) = snapshotPart("writes") { job.writes = rows }
    return job
  }

  private mutating func outputRecords() -> OutputRecords {
    var records = OutputRecords(rows: list { NumberedTask(task: $0.task(), value: $0.outputs()) })
    let record = [1] + bytes()
    let extent = OutputBlock.Extent(
      tasks: TaskRange(first: task(), count: 2),
      firstIndex: u32(),
      step: u32() | 1
    )
    let forms = list { PathForm(text: $0.name()) }
    let lengths = [0, UInt8(record.count)]
    if let block = OutputBlock(extent, baseAttempt: attempt(), forms: forms, lengths: lengths, bytes: record)
    {
      records.blocks = [block]
    }
    return records
  }

  private mutating func snapshotJob() -> SnapshotJob {
    let job = submittedJob()
    var states = TaskStates(
      one(of: Array(TaskState.allCases.dropFirst(isFull ? 1 : 0))),
      count: job.spec.count
    )
    for index in 0..<states.count where isFull || bool() {
      states[index] = one(of: Array(TaskState.allCases.dropFirst(isFull ? 1 : 0)))
      if bool() { states.setHeld(true, at: index..<index + 1) }
    }
    var saved = SnapshotJob(
      job: job,
      ended: wall(),
      closed: isFull ? wall() : WallTime(microseconds: 5),
      closedFor: reason(),
      states: states,
      priorities: list { RunLengthMap.ValueRun(first: $0.u32(), count: $0.u32(), $0.i32()) },
      unstartedEnds: list {
        RunLengthMap.ValueRun(first: $0.u32(), count: $0.u32(), UnstartedEnd($0.reason(), at: $0.wall()))
      },
      resized: list { RunLengthMap.ValueRun(first: $0.u32(), count: $0.u32(), TemplateNumber($0.u32())) },
      hasRetriedEndedTasks: bits(1) == 1,
      attemptAfterEnd: attempt(),
      lastEnd: LastEnd(reason: reason(), status: i32()),
      reasons: FailureReasons(reason()),
      usage: usageSum(),
      requeues: u32(),
      locality: bool() ? locality() : LocalityCounts()
    )
    if bool() { saved.archivedAdditions = archivedAdditions() }
    return saved
  }

  private mutating func archivedAdditions() -> ArchivedAdditions {
    var additions = ArchivedAdditions()
    for state in TaskState.allCases where state.isTerminal { additions.tasks[state] = Int(u32()) }
    additions.entries = 1 + Int(u32())
    additions.dependencyFailures = Int(u32())
    return additions
  }

  private mutating func activeTask() -> ActiveTask {
    var active = ActiveTask(
      attempt: attempt(),
      job: JobNumber(u32()),
      template: TemplateNumber(u32()),
      rack: rack()
    )
    active.node = node()
    active.started = wall()
    active.killReason = reason()
    active.placement = placement()
    return active
  }

  private mutating func setback() -> RetryState {
    var setback = RetryState()
    setback.attempts = UInt16(bits(16))
    setback.losses = UInt8(bits(8))
    setback.retries = UInt16(bits(16))
    setback.retriedAt = wall()
    setback.lostAt = wall()
    setback.lostSize = some { AttemptSize($0.resources(), since: $0.wall()) }
    setback.reason = reason()
    setback.status = i32()
    setback.preemptions = UInt8(bits(8))
    setback.preemptor = task()
    setback.pastAttempts = list { $0.pastAttempt() }
    return setback
  }

  mutating func subscribedFramework() -> SubscribedFramework {
    SubscribedFramework(
      number: FrameworkNumber(u32()),
      job: JobNumber(u32()),
      jobID: JobID("j" + word()),
      info: FrameworkInfo(
        id: JobID(word()),
        name: word(),
        role: word(),
        user: word(),
        failover: TimeSpan(microseconds: Int64(bits(40))),
        answerTime: span()
      ),
      submitted: wall()
    )
  }

  mutating func frameworkEnd() -> FrameworkEnd {
    let counts = (0..<4).map { _ in Int64(bits(40)) }
    return FrameworkEnd(
      outcome: some { $0.one(of: FrameworkEnd.Outcome.allCases) },
      progress: some {
        FrameworkProgress(
          unit: $0.word(),
          total: counts[0],
          running: counts[1],
          completed: counts[2],
          failed: counts[3]
        )
      }
    )
  }

  mutating func role() -> Role {
    Role(
      name: word(),
      weight: Double(count(1...9)),
      guarantee: ResourceQuota(
        Resources(cpuMillis: Int64(count(1...9)), memory: .max, disk: 1),
        custom: ["gpu": 2_500, "fpga": 0]
      ),
      limit: ResourceQuota(
        Resources(cpuMillis: .max, memory: Int64(count(1...9)), disk: 2),
        custom: ["gpu": 1_000]
      )
    )
  }

  private mutating func snapshotHead() -> SnapshotHead {
    var head = SnapshotHead(
      term: term(),
      nextAttempt: bits(40),
      lastGeneration: generation(),
      policy: policySetting(),
      runTimes: runTimes(),
      racks: list {
        RackOwnership(
          rack: $0.rack(),
          name: $0.word(),
          incarnation: $0.bits(64),
          generation: $0.generation(),
          isSetByOperator: $0.bool()
        )
      },
      nodes: list {
        SnapshotNode(
          node: $0.placedNode(),
          rack: $0.rack(),
          isLost: $0.bool(),
          lostBefore: $0.attempt(),
          movedBefore: $0.attempt(),
          resetBefore: $0.attempt(),
          incarnation: $0.bits(64),
          isReturning: $0.bool(),
          isForgotten: $0.bool(),
          drain: $0.some { $0.drain() },
          windows: $0.list { $0.window() },
          isKept: $0.bool()
        )
      },
      frameworks: list {
        SnapshotFramework(framework: $0.subscribedFramework(), end: $0.some { $0.frameworkEnd() })
      },
      roles: list { $0.role() },
      jobCount: Int(u32()),
      taskCount: Int(u32()),
      activeCount: Int(u32()),
      lastJobID: bits(64),
      wall: wall()
    )
    head.credentials = list { $0.credential() }
    head.nextJob = JobNumber(u32())
    head.nextTask = TaskNumber(bits(50))
    head.nextTemplate = TemplateNumber(u32())
    head.nextFramework = FrameworkNumber(u32())
    head.removed.forgottenSets[job()] = head.nextJob
    head.removed.jobs = 1
    head.removed.dependencyFailures = 2
    head.removed.tasks[.failed] = 3
    head.repeats = repeats()
    head.ledger.add(usageSum(), on: 3, user: "ann", role: "batch", labels: [])
    head.ledger.add(usageSum(), on: 3, user: "ann", role: "batch", labels: [.init(name: "team", value: "a")])
    head.unsuccessful = [.exitCode: 3, .dataMissing: 500]
    head.resizedTemplates = list {
      ResizedTemplate(
        number: TemplateNumber($0.u32()),
        base: TemplateNumber($0.u32()),
        change: $0.resourceChange()
      )
    }
    head.blockedNames = list { $0.word() }
    head.limits = [.user(userRecord()), .operatorHold(runs()), .size(task(), AttemptSize(resources()))]
    return head
  }
}

// Policies and observed run times.
extension RandomValues {
  mutating func policySetting() -> PolicySetting {
    var criteria = isFull || bool() ? PriorityCriteria(terms: []) : .plain
    if criteria != .plain {
      let factors = PriorityCriteria.Factor.named + [.label(word(), labelValues())]
      criteria.terms = list { random in
        PriorityCriteria.WeightedFactor(
          random.one(of: factors),
          weight: Double(random.i32()) / 8,
          per: Double(random.u32()) + 1
        )
      }
      criteria.shares = byName { PriorityCriteria.UserShare(user: $0, share: $1) }
    }
    let order: QueueOrder = isFull ? .priority : one(of: QueueOrder.allCases)
    let backfills = isFull || bool()
    var setting = PolicySetting(
      order,
      backfills: backfills,
      reservationsMax: backfills ? some { $0.count(1...99) } : nil,
      preempts: isFull || bool(),
      criteria: criteria,
      placement: some { $0.rule() }
    )
    if order == .priority { setting.halfLife = some { TimeSpan.seconds(86_400 * Int64($0.count(1...99))) } }
    return setting
  }

  private mutating func usageSum() -> UsageSum {
    var sum = UsageSum()
    sum.seconds = Double(u32())
    sum.usedCPU = 0.5
    sum.usedMemory = 2
    sum.usedGPU = 3
    sum.idleGPU = 4
    sum.requested = .init(cpu: 3, memory: 4, gpu: 5)
    sum.wasted = .init(cpu: 6, memory: 7, gpu: 8)
    return sum
  }

  private mutating func labelValues() -> PriorityCriteria.LabelValues {
    PriorityCriteria.LabelValues(table: byName { .init(word: $0, value: $1) }, otherwise: Double(i32()) / 8)
  }

  /// Values sorted by name, without duplicates.
  private mutating func byName<T>(_ make: (String, Double) -> T) -> [T] {
    var values: [String: Double] = [:]
    let words = list { $0.word() }
    for (i, word) in words.enumerated() { values[word] = Double(i) + 0.5 }
    return values.sorted { $0.key < $1.key }.map { make($0.key, $0.value) }
  }

  private mutating func runTimes() -> ObservedRunTimes {
    var generations: [[TaskKind: ObservedRunTimes.Mean]] = []
    for _ in 0..<2 {
      let means = list { random in
        var mean = ObservedRunTimes.Mean()
        mean.time = TimeSpan(microseconds: random.amount())
        mean.expected = TimeSpan(microseconds: random.amount())
        mean.ends = random.u32()
        return (TaskKind(hash: random.bits(64)), mean)
      }
      generations.append(Dictionary(means) { $1 })
    }
    return ObservedRunTimes(recent: generations[0], older: generations[1])
  }
}
