import ReeveAPI
import ReeveCore
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveTestSupport
import ReeveWire
import SwiftProtobuf
import Testing

/// Later masters must be able to read and use all values that a master accepts.
@Suite("Wire: extreme values")
struct ExtremeValueTests {
  @Test(.slow) func `jobs, commands, roles and policies at their limits survive the journal and snapshots`()
    throws
  {
    for seed in 1...40 as ClosedRange<UInt64> {
      var values = ExtremeValues(seed: seed)
      var story = MasterStory()
      story.connect()
      let node = Resources(cpuMillis: 1 << 50, memory: 1 << 50, disk: 1 << 50)
      let number = story.place("n", rack: "r")
      // While the node's size is unknown, each request is accepted.
      story.report { $0.nodes = [NodeStatus(number: number, name: "n", state: .unknown)] }
      for round in 0..<4 {
        let job = values.job("job-\(round)")
        try job.validate()
        try job.checkRecord()
        story.submit(job)
        let isTaken = story.sent.contains { if case .submitted(_, .success) = $0 { true } else { false } }
        #expect(isTaken, "seed \(seed): \(story.sent)")
        try order(.role(values.role()), &story)
        try order(.policy(values.policy()), &story)
        try order(.priority(values.end(of: Limits.priority)), on: "job-\(round)", &story)
        try order(.drain(["n"], within: values.one(.zero, Limits.timeLimit)), &story)
        try order(.resume(["n"]), &story)
        story.time += 20_000
        story.offer(node)
        work(&story)
        try lookAtAll(of: &story)
      }
      try expectSame(story, seed)
    }
  }

  @Test(.slow) func `sums over millions of tasks of the largest size don't overflow`() throws {
    var story = MasterStory()
    story.connect()
    for number in 0..<12 {
      var job = JobSpec.of(1, id: "job-\(number)")
      job.templates[0].resources = Resources(
        cpuMillis: Limits.cpuMillis - Int64(number),
        memory: Limits.bytes,
        disk: Limits.bytes
      )
      job.arrays = [TaskArray(entry: 0, runs: [TaskArray.IndexRun(first: 0, count: 1_000_000)])]
      job.mayWaitForNodes = true
      try job.validate()
      story.submit(job)
    }
    for _ in 0..<3 {
      story.time += 20_000
      story.offer(.cores(16, memory: 64))
      try lookAtAll(of: &story)
    }
    try expectSame(story, 0)
  }

  @Test func `a journaled amount out of range is corrected, but refused from other processes`() throws {
    var submitted = Reeve_V1_JobSubmitted(
      SubmittedJob(
        number: 1,
        firstTask: 1,
        firstTemplate: 0,
        submitted: WallTime(microseconds: 1),
        spec: JobSpec.of(1)
      )
    )
    submitted.wallMicros = -5
    submitted.spec.templates[0].resources.memory = .max
    submitted.spec.templates[0].graceMicros = -1
    var role = Reeve_V1_Role(Role(name: "r"))
    role.weight = -1
    var group = Reeve_V1_JournalGroup()
    group.facts = [.with { $0.jobSubmitted = submitted }, .with { $0.roleSet = role }]
    group.wallMicros = .min
    // The same amount is refused if another process sends it.
    #expect(throws: WireError.self) { try SubmittedJob(wire: submitted) }
    let (entries, wall) = try decodeGroup(group.serializedBytes())
    #expect(wall == .none)
    guard case .jobSubmitted(let read) = entries[0], case .roleSet(let kept) = entries[1] else {
      Issue.record("\(entries)")
      return
    }
    #expect(read.submitted == .none && read.spec.templates[0].resources.memory == Limits.bytes)
    #expect(read.spec.templates[0].grace == .zero && kept.weight == RoleChange.weights.lowerBound)
  }

  // MARK: Steps

  private func order(_ order: OperatorCommand, on job: String? = nil, _ story: inout MasterStory) throws {
    try order.validate(of: job.map { [TaskSelector(job: $0)] } ?? [])
    try order.checkRecord()
    if let job { story.order(order, job) } else { story.order(order) }
  }

  /// Starts and ends all active tasks.
  private func work(_ story: inout MasterStory) {
    let tasks = story.core.state.active.keys.map { Int($0.rawValue) }.sorted()
    story.report { [story] report in
      report.started = tasks.map { story.start($0) }
      report.ends = tasks.map { task in
        var end = story.end(task, task % 3 == 0 ? .preempted : task % 3 == 1 ? .outOfMemory : .none)
        // Simulates a node whose clock was corrected meanwhile.
        end.started = WallTime(microseconds: 1)
        end.ended = WallTime(microseconds: Limits.bytes)
        end.usage = .init(cpu: TimeSpan(microseconds: Limits.bytes), memoryPeak: Limits.bytes)
        return end
      }
    }
  }

  /// Expects an answer to each query.
  private func lookAtAll(of story: inout MasterStory) throws {
    let queries: [Query] = [
      .jobs(.init(all: true, limit: 100)),
      .tasks(.init(selector: TaskSelector(job: ""), limit: 20, details: true)), .nodes, .racks,
      .queue(limit: 20), .policy, .frameworks, .offers, .roles, .users, .overview,
      .fileNeeds([JobID("job-0")], withInputs: true),
      .explain(TaskSelector(job: "job-0")),
    ]
    for query in queries {
      story.turn(.asked(story.request(), query))
      #expect(story.sent.contains { if case .answered = $0 { true } else { false } }, "\(query)")
      for case .answered(_, let answer) in story.sent { try show(answer) }
    }
  }

  /// Converts an answer to public messages and their rows, which must not trap.
  private func show(_ answer: Answer) throws {
    switch answer {
    case .jobs(let jobs, _): for job in jobs { _ = JobRow(try sent(.init(job))).fields }
    case .tasks(let tasks, _):
      for task in tasks { _ = TaskRow(try sent(.init(task, withSettings: true))).fields }
    case .nodes(let nodes): for node in nodes { _ = NodeRow(try sent(.init(node))).fields }
    case .racks(let racks): for rack in racks { _ = RackRow(try sent(.init(rack))).fields }
    case .policy(let policy): _ = PolicySheet(try sent(.init(policy))).text
    case .explained(let explanation): _ = ExplanationSheet(try sent(.init(explanation))).text
    default: break
    }
  }

  private func sent<Sent: SwiftProtobuf.Message>(_ message: Sent) throws -> Sent {
    try Sent(serializedBytes: message.serializedBytes() as [UInt8])
  }

  /// Expects that the journal and the snapshots restore the master's state.
  private func expectSame(_ story: MasterStory, _ seed: UInt64) throws {
    let bytes = try encodeGroup(story.entries, at: WallTime(microseconds: 7))
    let entries = try decodeGroup(bytes).entries
    #expect(entries == story.entries, "seed \(seed)")
    var replayed = ClusterState()
    for fact in entries { replayed.apply(fact) }
    #expect(replayed == story.core.state, "seed \(seed)")
    var restoration = Restoration()
    for part in story.core.state.parts(tasks: 1_000, bytes: 1 << 20) {
      try restoration.restore(decodeSnapshotPart(encodeSnapshotPart(part)))
    }
    #expect(try restoration.finish().state == story.core.state, "seed \(seed)")
  }
}
