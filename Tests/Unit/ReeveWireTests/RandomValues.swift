import ReeveModel

/// A seeded generator of random values.
///
/// If it `isFull`, no field is empty, zero or absent, so that tests find a forgotten field.
struct RandomValues: RandomNumberGenerator {
  private var random: SeededRandom
  let isFull: Bool

  init(seed: UInt64, isFull: Bool = false) {
    random = SeededRandom(seed)
    self.isFull = isFull
  }

  mutating func next() -> UInt64 { random.next() }

  /// A number with up to `count` bits. Zero and the maximum are frequent.
  mutating func bits(_ count: Int) -> UInt64 {
    let top = UInt64.max >> (64 - count)
    switch isFull ? 9 : next() % 10 {
    case 0: return 0
    case 1: return top
    default: return max(1, next() & top >> (next() % UInt64(count)))
    }
  }

  /// Tests aren't optimized, so `Int.random` and `map` would take most of their time.
  mutating func count(_ range: ClosedRange<Int>) -> Int {
    range.lowerBound + Int(next() >> 1) % (range.upperBound - range.lowerBound + 1)
  }

  mutating func u32() -> UInt32 { UInt32(bits(32)) }
  mutating func i32() -> Int32 { Int32(truncatingIfNeeded: bits(32)) | (isFull ? 1 : 0) }
  mutating func amount() -> Int64 { Int64(bits(58)) }
  mutating func bool() -> Bool { isFull || next() & 1 == 1 }
  mutating func wall() -> WallTime { WallTime(microseconds: amount()) }
  mutating func span() -> TimeSpan { TimeSpan(microseconds: amount()) }

  private static let letters = Array("abcdefghijklmnopqrstuvwxyz0123456789-_.äß→𝄞")

  mutating func name() -> String {
    var (name, left) = ("", count(1...12))
    while left > 0 {
      name.append(one(of: Self.letters))
      left -= 1
    }
    return name
  }

  mutating func word() -> String { isFull || bool() ? name() : "" }
  mutating func bytes() -> [UInt8] { list(0...40) { UInt8(truncatingIfNeeded: $0.bits(8)) } }
  mutating func some<T>(_ make: (inout RandomValues) -> T) -> T? { bool() ? make(&self) : nil }

  /// A list of random length. It has two to four elements if the generator `isFull`.
  mutating func list<T>(_ length: ClosedRange<Int> = 0...8, _ make: (inout RandomValues) -> T) -> [T] {
    (0..<count(isFull ? 2...4 : length)).map { _ in make(&self) }
  }

  mutating func one<T>(of all: [T]) -> T { all[count(0...all.count - 1)] }
}

// MARK: - Model values

extension RandomValues {
  mutating func attempt() -> AttemptID { AttemptID(bits(63)) }
  mutating func task() -> TaskNumber { TaskNumber(bits(62)) }
  mutating func node() -> NodeNumber { NodeNumber(u32()) }
  mutating func rack() -> RackNumber { RackNumber(u32()) }
  mutating func reservation() -> ReservationID { ReservationID(bits(62)) }
  mutating func shape() -> ShapeNumber { ShapeNumber(u32()) }
  mutating func job() -> JobID { JobID(name()) }
  mutating func term() -> Term { Term(UInt32(bits(24))) }
  mutating func generation() -> Generation { Generation(term: term(), number: bits(62)) }
  mutating func reason() -> FailureReason {
    isFull ? one(of: Array(FailureReason.allCases.dropFirst())) : one(of: FailureReason.allCases)
  }

  mutating func resources() -> Resources { Resources(cpuMillis: amount(), memory: amount(), disk: amount()) }
  mutating func nodeResources() -> Resources {
    Resources(cpuMillis: Int64(bits(50)), memory: Int64(bits(50)), disk: Int64(bits(50)))
  }
  /// Free resources are negative if a node returns with less than its tasks use.
  mutating func free() -> Resources {
    bool() ? Resources.zero - nodeResources() : nodeResources()
  }

  mutating func variable() -> TaskTemplate.Variable { .init(name: word(), value: word()) }
  mutating func attributes() -> [TaskTemplate.Variable] {
    let names = Set(list { $0.name() }).sorted()
    return names.map { .init(name: $0, value: name()) }
  }
  mutating func constraint() -> AttributeConstraint {
    AttributeConstraint(word(), in: list { $0.word() }, isNegated: bool())
  }
  mutating func template() -> TaskTemplate {
    TaskTemplate(
      command: list { $0.word() },
      environment: list { $0.variable() },
      secrets: list { $0.word() },
      inheritedEnvironment: list { $0.variable() },
      umask: some { UInt32($0.bits(9)) },
      hasTerminal: bool(),
      standardInput: standardInput(),
      resources: resources(),
      memoryLimit: some { max(1, $0.amount()) },
      memoryMax: some { max(1, $0.amount()) },
      constraints: list { $0.constraint() },
      preferences: list { $0.constraint() },
      placement: placement(),
      nodes: some { 2 + Int($0.amount() % 100) } ?? 1,
      sameRack: bool(),
      ranksPerNode: some { 1 + Int($0.amount() % 100) },
      timeLimit: some { TimeSpan(microseconds: max(1, $0.amount())) },
      deadline: some { TimeSpan(microseconds: max(1, $0.amount())) },
      beginTime: some { WallTime(microseconds: max(1, $0.amount())) },
      grace: span(),
      priority: i32(),
      onNodeLoss: NodeLossChoice.allCases[Int(bits(8)) % 3],
      directory: some { $0.name() },
      outputFiles: outputFiles(),
      retry: some { $0.retryRule() } ?? RetryRule(),
      warning: some { TimeWarning(signal: $0.i32(), before: $0.span(), isForCommand: $0.bool()) },
      labels: list { $0.variable() },
      inputs: list { $0.word() },
      outputs: list { $0.word() },
      checkpoint: some { $0.checkpointRule() },
      container: some { $0.container() }
    )
  }

  private mutating func standardInput() -> TaskInput {
    let bytes = bytes()
    return bytes.isEmpty ? one(of: [.empty, .stream]) : .bytes(bytes)
  }

  mutating func outputFiles() -> OutputFiles {
    OutputFiles(stdout: some { $0.name() }, stderr: some { $0.name() }, appends: bool())
  }

  private mutating func checkpointRule() -> CheckpointRule {
    CheckpointRule(
      directory: word(),
      interval: span(),
      warning: some { TimeWarning(signal: $0.i32(), before: $0.span(), isForCommand: $0.bool()) }
    )
  }

  mutating func retryRule() -> RetryRule {
    RetryRule(
      limit: UInt16(bits(16)),
      delay: span(),
      exitCodes: bytes(),
      reasons: list { $0.reason() }
    )
  }

  mutating func jobSpec(tasks: ClosedRange<Int> = 0...20) -> JobSpec {
    var spec = JobSpec(id: job(), name: word(), user: word(), labels: list { $0.variable() })
    spec.templates = list(1...4) { $0.template() }
    for i in spec.templates.indices.dropFirst() where bool() {
      spec.templates[i].inheritedEnvironment = spec.templates[i - 1].inheritedEnvironment
    }
    let count = isFull ? 5 : count(tasks)
    for i in 0..<count {
      let after = isFull ? [UInt32(count - 1 - i)] : list(0...3) { UInt32($0.count(0...count - 1)) }
      spec.append(
        name: word(),
        template: i % spec.templates.count,
        arguments: list(0...5) { $0.word() },
        after: after
      )
    }
    enrich(&spec)
    spec.files = some { $0.jobFiles() } ?? JobFiles()
    return spec
  }

  /// Sets optional fields. The wire format doesn't check the indices of an array.
  private mutating func enrich(_ spec: inout JobSpec) {
    spec.failuresMax = u32()
    spec.role = spec.user + "-team"
    spec.isHeld = bool()
    spec.mayWaitForNodes = bool()
    spec.localFiles.isComplete = bool()
    spec.localFiles.stamps = list {
      let time = WallTime(microseconds: Int64($0.u32()))
      return LocalFiles.Stamp(name: $0.word(), bytes: Int64($0.u32()), changed: time)
    }
    spec.isOpen = bool()
    spec.isSingleton = spec.isHeld
    spec.notes = JobNotes(comment: spec.role, submitDirectory: spec.name, scriptPath: spec.user)
    if spec.isOpen {
      spec.notes.notify = NotifyRule(channel: spec.role, recipients: [spec.user])
      (spec.notes.notify.events, spec.notes.notify.isBestEffort) = ([.ended], spec.isHeld)
    }
    spec.addition = word()
    spec.key = word()
    guard spec.entryCount > 0 else { return }
    if bool(), !spec.dependencies.isEmpty {
      spec.dependencyKinds = spec.dependencies.map { _ in UInt8(max(isFull ? 1 : 0, bits(4))) }
    }
    for entry in (isFull ? 1 : 0)..<spec.entryCount where isFull || count(0...3) == 0 {
      let runs = list(1...3) {
        TaskArray.IndexRun(first: $0.u32(), step: $0.u32(), count: UInt32($0.count(1...9)))
      }
      let values = PackedStrings(list { $0.word() })
      spec.arrays.append(TaskArray(entry: UInt32(entry), runs: runs, parallel: u32(), values: values))
      if isFull || count(0...1) == 0 {
        let axes = [Grid.Axis("lr", PackedStrings(["0.1", "\(u32())"]))]
        spec.arrays[spec.arrays.count - 1].grid = try? Grid(axes, field: "")
      }
    }
    spec.externalDependencies = list(0...2) { random in
      let condition = random.isFull ? .ended : random.one(of: DependencyKind.Condition.allCases)
      var kind = DependencyKind(condition, isEach: random.bool())
      (kind.isAlternative, kind.followsSlurm, kind.isImplied) = (random.bool(), random.bool(), random.bool())
      return ExternalDependency(entry: UInt32(random.bits(10)), job: random.job(), task: random.word(), kind)
    }
  }
}

// MARK: - Messages of sessions

extension RandomValues {
  mutating func taskAttempt() -> TaskAttempt { TaskAttempt(attempt: attempt(), task: task()) }
  mutating func start() -> TaskStart {
    TaskStart(
      attempt: attempt(),
      task: task(),
      node: node(),
      started: wall(),
      placement: placement(),
      units: list(0...2) { $0.units() }
    )
  }
  mutating func kill() -> KillCommand { KillCommand(attempt: attempt(), reason: reason()) }
  mutating func usage() -> TaskEnd.Usage {
    .init(cpu: span(), memoryPeak: amount(), readBytes: amount(), writeBytes: amount())
  }
  /// The message is never empty, because a view drops an end without any detail.
  mutating func outputs() -> TaskOutputs {
    let values = list(0...3) { TaskTemplate.Variable(name: "k-\($0.bits(8))", value: $0.word()) }
    var outputs = (try? TaskOutputs(values)) ?? TaskOutputs()
    outputs.set(files: list(0...2) { $0.writtenFile() })
    outputs.lineage = lineage()
    return outputs
  }
  mutating func end() -> TaskEnd {
    var end = TaskEnd(
      attempt: attempt(),
      task: task(),
      node: node(),
      reason: reason(),
      status: i32(),
      started: wall(),
      ended: wall(),
      usage: bool() ? usage() : .init(),
      detail: some { $0.detail() }
    )
    end.earlier = UInt16(bits(16))
    end.preemptor = task()
    end.memoryStep = UInt8(bits(8))
    end.epoch = WriteEpoch(u32())
    end.placement = placement()
    end.detail?.pastAttempts = list { $0.pastAttempt() }
    end.detail?.missingInputs = list { $0.dataName() }
    end.locality = some { $0.locality() }
    return end
  }

  mutating func rosterNode() -> RegisteredNode {
    RegisteredNode(number: node(), name: word(), lowestGeneration: bool() ? generation() : .none)
  }

  mutating func rackAssignment() -> RackAssignment {
    RackAssignment(
      rack: rack(),
      name: word(),
      term: term(),
      generation: generation(),
      nodes: list { $0.rosterNode() },
      services: list { $0.serviceChange() },
      placement: isFull ? .spread : rule(),
      nodeTimeout: TimeSpan(microseconds: max(1, amount())),
      removed: list { $0.node() }
    )
  }

  mutating func nodeStatus() -> NodeStatus {
    var status = NodeStatus(
      number: node(),
      name: word(),
      state: one(of: NodeStatus.Liveness.allCases),
      total: nodeResources(),
      free: free(),
      running: Int(u32()),
      address: word(),
      attributes: attributes(),
      health: health(),
      trialReason: word(),
      units: list { $0.units() },
      unitsFree: list { $0.units() }
    )
    status.version = "0.2.1"
    status.silentSince = WallTime(microseconds: Int64(u32()))
    status.foreignGeneration = bool() ? generation() : nil
    status.gpuRemainders = list { Int64($0.u32()) }
    status.data = some { $0.dataFigures() } ?? DataFigures()
    status.usage = some { $0.nodeUse() }
    status.images = some { $0.list { $0.nodeImage() } }
    status.failedTasks = list { $0.task() }
    status.incarnation = bits(64)
    status.waits = list { AttemptWait($0.attempt(), for: $0.one(of: AttemptWait.Cause.allCases)) }
    status.writes = some { $0.nodeWrites() }
    return status
  }

  mutating func rackOffer() -> RackOffer {
    RackOffer(
      nodes: list { $0.nodeOffer() },
      backlog: list { .init(shape: $0.shape(), count: Int($0.u32())) },
      lowestPriorities: list { .init(role: RoleNumber($0.u32()), priority: $0.i32()) },
      localityWait: some { $0.span() }
    )
  }

  mutating func rackReport() -> RackReport {
    var report = RackReport()
    report.countedIn = bits(62)
    report.waiting = list { $0.taskAttempt() }
    report.started = list { $0.start() }
    report.ends = list { $0.end() }
    report.returned = list { $0.taskAttempt() }
    report.lost = list { LostAttempt($0.taskAttempt(), on: $0.node()) }
    report.offer = some { $0.rackOffer() }
    report.nodes = list { $0.nodeStatus() }
    report.grantedReservations = list { GrantedReservation(id: $0.reservation(), node: $0.node()) }
    report.lostReservations = list { $0.reservation() }
    report.preempted = list { PreemptedAttempt(attempt: $0.attempt(), for: $0.reservation()) }
    report.data = dataExchange()
    return report
  }

  mutating func rackOrders() -> RackCommands {
    var orders = RackCommands()
    orders.batch = bits(62)
    orders.launches = launches()
    orders.kills = list { $0.kill() }
    orders.acknowledged = list { $0.attempt() }
    orders.recalls = list { Recall(shape: $0.shape(), count: Int($0.u32())) }
    (orders.messages, orders.signals) = (messages(), signals())
    orders.arrivals = list { $0.rosterNode() }
    orders.departures = list { $0.node() }
    orders.removals = list { $0.node() }
    orders.recordedPowerCuts = list { RecordedPowerCut(node: $0.node(), epoch: WriteEpoch($0.u32())) }
    orders.data = dataExchange()
    orders.reservations = list { random in
      ReservationRequest(
        id: random.reservation(),
        shape: random.shape(),
        suggestedNode: random.some { NodeNumber(max(1, $0.u32())) },
        reclaimLimits: random.list {
          ReservationRequest.ReclaimLimit(role: RoleNumber($0.u32()), limit: $0.resources())
        },
        preemption: random.some {
          ReservationRequest.Preemption(role: RoleNumber($0.u32()), below: $0.i32())
        },
        stoppingMembers: random.list { $0.attempt() }
      )
    }
    orders.reservationUses = list { ReservationUse(attempt: $0.attempt(), reservation: $0.reservation()) }
    orders.releases = list { $0.reservation() }
    orders.placement = some { $0.rule() }
    orders.services = list { $0.serviceChange() }
    orders.attemptFacts = list { random in
      AttemptFacts(
        attempt: random.attempt(),
        role: RoleNumber(random.u32()),
        priority: random.i32(),
        nodes: UInt16(random.count(1...9))
      )
    }
    (orders.dropsTemplates, orders.droppedShapes) = (bool(), [3, 8].map { ShapeNumber($0) })
    orders.promisedMemory = some { $0.list { $0.promise() } }
    orders.closedNodes = some { $0.list { $0.node() } }
    orders.suggestions = list {
      NodeSuggestion(
        attempt: $0.attempt(),
        node: $0.node(),
        cause: $0.one(of: PlacementReason.Cause.allCases)
      )
    }
    orders.shapes = list { random in
      let shape = Shape(random.resources(), random.list { $0.constraint() }, random.placement())
      return NumberedShape(number: random.shape(), shape: shape)
    }
    return orders
  }
}
