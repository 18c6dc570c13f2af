import ReeveModel
import ReeveTestSupport

/// Queries, answers and journal entries. `kind` chooses the case of the enum.
extension RandomValues {

  mutating func refusal() -> Refusal {
    var refusal = Refusal(one(of: Refusal.Code.allCases), field: word(), word(), hint: word())
    refusal.retryMillis = Int32(clamping: amount())
    return refusal
  }

  mutating func drain() -> Drain {
    var drain = Drain(
      endsAt: some { WallTime(microseconds: max(1, $0.amount())) },
      record: window().record,
      isMaintenance: bool()
    )
    drain.blamedUser = word()
    return drain
  }

  mutating func window() -> MaintenanceWindow {
    let times = [wall(), wall()].sorted()
    var window = MaintenanceWindow(
      period: times[0]..<times[1],
      record: DrainRecord(reason: word(), author: word(), time: wall())
    )
    window.isOver = bool()
    return window
  }

  mutating func serviceChange() -> ServiceChange {
    var change = ServiceChange(node: node(), isDrained: bool(), windows: list(0...2) { $0.window().period })
    change.barredUsers = list(0...2) { $0.word() }
    change.excusedTask = some { TaskNumber($0.bits(62) + 1) }
    return change
  }

  mutating func limitChange() -> LimitChange {
    if bool() {
      var size = AttemptSize(resources(), since: wall())
      size.earlierExcess = UsageSum.ResourceTime(cpu: Double(i32()), memory: Double(i32()))
      return .size(task(), size)
    }
    guard bool() else { return bool() ? .user(userRecord()) : .prologHold(JobNumber(u32()), reason: word()) }
    var bar = NodeBar(node: node(), user: word(), cause: one(of: NodeBar.Cause.allCases), reason: word())
    bar.job = JobNumber(u32())
    bar.duration = .milliseconds(Int64(u32()))
    bar.phase = one(of: NodeBar.Phase.allCases)
    return .bar(bar)
  }

  mutating func userRecord() -> UserRecord {
    var record = UserRecord(name: word())
    record.isDisabled = bool()
    record.isOrdinary = bool()
    record.revoked = wall()
    record.expires = wall()
    record.isLocal = bool()
    guard bool() else { return record }
    record.limits.resources = role().limit
    record.limits.roles = [word()]
    record.limits.priority = i32()
    record.limits.pendingTasks = amount()
    record.limits.storedBytes = amount()
    record.limits.archivedBytes = amount()
    record.limits.defaultMicros = amount()
    record.limits.longestMicros = amount()
    record.limits.defaultMemory = amount()
    record.limits.requestsPerSecond = amount()
    return record
  }

  static let factKinds = 0..<62
  mutating func fact(_ kind: Int) -> JournalEntry {
    switch kind {
    case 0: .termBegan(term())
    case 1: .jobSubmitted(submittedJob())
    case 2: .assigned(rack(), first: attempt(), tasks: list { $0.task() })
    case 3: .returned(list { $0.taskAttempt() })
    case 4: .lost(list { $0.taskAttempt() }, at: wall())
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
          isSetByOperator: bool()
        )
      )
    case 9: .nodePlaced(placedNode(), rack())
    case 10: .nodeMarked(node(), lost: bool())
    case 11: .nodeAwaited(list { LostAttempt($0.taskAttempt(), on: $0.node()) })
    case 12: .nodeReturned(list { $0.task() })
    case 13: .retried(list { $0.end() })
    case 14: .calledOff(runs(), reason(), at: wall())
    case 15: .held(runs())
    case 16: .released(runs())
    case 17: bool() ? .prioritySet(runs(), i32()) : .jobAmended(amendment())
    case 18: .seriesBegan(runs())
    case 19: .policySet(policySetting())
    case 20: .jobClosed(JobNumber(u32()), reason(), at: wall())
    case 21: .nodeForgotten(node())
    case 27: .nodeDrained(node(), drain())
    case 28: .nodeResumed(node())
    case 60: .windowsSet(node(), list { $0.window() })
    case 61: .nodeReset(node(), incarnation: bits(64))
    case 29: .nodeKept(node(), bool())
    case 30: .resumed(list { $0.start() })
    case 22: .frameworkSubscribed(subscribedFramework())
    case 23: .frameworkRemoved(FrameworkNumber(u32()), frameworkEnd())
    case 24: .endsAcknowledged(list { $0.task() })
    case 25: .roleSet(role())
    case 32: .accessChanged(.recorded(credential()))
    case 33: .accessChanged(.dropped(list { $0.bits(64) }))
    case 34: .accessChanged(.nameBlocked(word(), bool()))
    case 35: .commanded(commandRecord())
    case 36...43: .poolChanged(poolChange(kind - 36))
    case 44: .writesSettled(node(), nodeWrites())
    case 45: .resized(runs(), resourceChange())
    case 46: .repeatsCounted(repeats())
    case 47:
      bool()
        ? .filesRecorded(task(), list { $0.writtenFile() }, some { $0.lineage() })
        : .filesDeleted(JobNumber(UInt32(count(1...9))))
    case 48: .jobsArchived(list { JobNumber($0.u32()) })
    case 49: .jobUnarchived(archivedJob())
    case 59: .scheduleChanged(scheduleChange())
    case 50: .jobsForgotten(list { JobNumber($0.u32()) })
    case 51: .limitChanged(limitChange())
    case 52: .gangAssigned(task(), first: AttemptID(bits(60)), nodes: list(2...5) { $0.node() })
    case 53: .membersStarted(list { $0.start() })
    case 54: .membersEnded(list { $0.end() })
    case 57: .dataSetRecorded(dataSetRecord())
    case 56: .dataSetsPinned(dataSetPins())
    case 55: .receiptIssued(receipt(), changes: Int(u32()))
    case 58: .messagesChanged(messageChange())
    default: .roleForgotten(word())
    }
  }

  mutating func detail() -> TaskEnd.Detail {
    var detail = TaskEnd.Detail(message: name(), stdoutTail: bytes(), stderrTail: bytes(), outputs: outputs())
    detail.image = some { ImageUse(driver: "driver-\($0.bits(8))", digest: "sha256:\($0.bits(32))") }
    detail.inputDigest = bits(64)
    detail.awaitsEpilog = bool()
    detail.members = list(0...2) { $0.memberResult() }
    detail.isDisconnected = bool()
    detail.exceedsLosses = bool()
    detail.isRefusal = bool()
    detail.gpuUse = some { GPUUse(loadMillis: 250, peakMebibytes: $0.u32()) }
    return detail
  }

  mutating func jobFiles() -> JobFiles {
    var files = JobFiles()
    files.id = job()
    files.isDeleted = bool()
    files.source = JobNumber(u32())
    files.sourceEnded = wall()
    files.reused.set([1..<3], to: count(1...99))
    files.counterparts.set([2..<4], to: count(1...99))
    files.values = [1: outputs()]
    files.keptIDs = list { $0.job() }
    return files
  }

  mutating func resourceChange() -> ResourceChange {
    var change = ResourceChange(
      cpuMillis: .to(Int64(u32())),
      memory: .by(Int64(i32())),
      disk: .to(Int64(u32())),
      time: some { .by(Int64($0.i32())) }
    )
    change.gpuMillis = Int64(u32())
    change.nodes = Int(u32() % 9) + 1
    change.droppedConstraint = "zone"
    change.beginTime = WallTime(microseconds: Int64(u32()) + 1)
    change.constraints = [AttributeConstraint("node", in: [word()], isNegated: true)]
    change.variables = [TaskTemplate.Variable(name: word(), value: word())]
    return change
  }

  mutating func amendment() -> JobAmendment {
    var spec = JobSpec(id: JobID(""), name: word())
    spec.notes.comment = word()
    spec.isSingleton = bool()
    spec.externalDependencies = [
      ExternalDependency(entry: 0, job: JobID("7"), task: word(), DependencyKind(.ended))
    ]
    let target = ExternalTarget(job: JobNumber(u32()), first: u32(), count: u32())
    var amendment = JobAmendment(JobNumber(u32()), to: spec, targets: [target])
    amendment.parallel = spec.isSingleton ? target.count : nil
    return amendment
  }

  mutating func repeats() -> [NumberedTask<RepeatRecord>] {
    list {
      NumberedTask(
        task: $0.task(),
        value: $0.repeatRecord()
      )
    }
  }

  mutating func runs() -> [TaskRange] { list { TaskRange(first: $0.task(), count: $0.u32()) } }

  mutating func submittedJob() -> SubmittedJob {
    var job = SubmittedJob(
      number: JobNumber(u32()),
      firstTask: task(),
      firstTemplate: TemplateNumber(UInt32(bits(31))),
      submitted: wall(),
      spec: jobSpec(),
      externalTargets: list { $0.externalTarget() },
      constraints: list { $0.constraint() },
      needsTimeLeft: bool(),
      term: term(),
      serial: bits(40)
    )
    job.position = Int(bits(40))
    return job
  }

  private mutating func externalTarget() -> ExternalTarget {
    var target = ExternalTarget(job: JobNumber(u32()), first: u32(), count: u32())
    target.verdict = reason()
    return target
  }
}
