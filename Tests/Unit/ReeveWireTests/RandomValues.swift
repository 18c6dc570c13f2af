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
    var name = ""
    var left = count(1...12)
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
      spec.notes.notify.events = [.ended]
      spec.notes.notify.isBestEffort = spec.isHeld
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
      kind.isAlternative = random.bool()
      kind.followsSlurm = random.bool()
      kind.isImplied = random.bool()
      return ExternalDependency(entry: UInt32(random.bits(10)), job: random.job(), task: random.word(), kind)
    }
  }
}
