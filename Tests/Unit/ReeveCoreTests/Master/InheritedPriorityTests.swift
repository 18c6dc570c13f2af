import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: inherited priority") struct InheritedPriorityTests {
  private var master = MasterStory()

  init() {
    master.connect()
    _ = master.place("n")
    master.order(.policy(PolicySetting(.priority)))
  }

  private static func job(_ id: String, after job: String = "", task: String = "", priority: Int32 = 0)
    -> JobSpec
  {
    var spec = JobSpec.of(1, id: id, priority: priority)
    if !job.isEmpty {
      spec.externalDependencies = [ExternalDependency(entry: 0, job: JobID(job), task: task)]
    }
    return spec
  }

  /// The tasks that `reeve ps --queue` lists.
  private var queue: [String] {
    mutating get {
      master.turn(.asked(master.request(), .queue(limit: 100)))
      guard case .answered(_, .tasks(let tasks, _)) = master.sent.first else { return [] }
      return tasks.map { "\($0.job)/\($0.name)" }
    }
  }

  private mutating func explain(_ job: String, _ task: String = "t0") -> Explanation? {
    master.turn(.asked(master.request(), .explain(TaskSelector(job: job, task: task))))
    guard case .answered(_, .explained(let explanation)) = master.sent.first else { return nil }
    return explanation
  }

  @Test mutating func `a task inherits the priority of later and of indirect dependents`() {
    master.submit(Self.job("low"))
    master.submit(Self.job("middle", priority: 10))
    #expect(queue == ["middle/t0", "low/t0"])
    master.submit(Self.job("between", after: "low"))
    #expect(queue == ["middle/t0", "low/t0"])
    master.submit(Self.job("urgent", after: "between", priority: 100))
    #expect(queue == ["low/t0", "middle/t0"])
    let why = explain("low")
    #expect(why?.prioritySource == TaskView.PrioritySource(priority: 100, task: "urgent/t0"))
    #expect(why?.sentence.contains("from urgent/t0, which depends on it") == true)
    #expect(why?.terms.map(\.value) == [100])
    #expect(explain("middle")?.prioritySource == nil)
    master.offer(.cores(1))
    #expect(master.launches.map(\.task) == [1])
    #expect(master.core.violations() == [])
  }

  @Test mutating func `a task inherits the current priority, and only while its dependent waits`() {
    master.submit(Self.job("low"))
    master.submit(Self.job("urgent", after: "low", priority: 100))
    master.submit(Self.job("middle", priority: 10))
    #expect(queue == ["low/t0", "middle/t0"])
    master.order(.priority(5), "urgent")
    #expect(queue == ["middle/t0", "low/t0"])
    #expect(explain("low")?.prioritySource?.priority == 5)
    master.order(.priority(50), "urgent")
    #expect(queue == ["low/t0", "middle/t0"])
    master.order(.cancel, "urgent")
    #expect(queue == ["middle/t0", "low/t0"])
    #expect(explain("low")?.prioritySource == nil)
    master.order(.retry(alsoCancelled: true), "urgent")
    #expect(queue == ["low/t0", "middle/t0"])
    #expect(master.core.violations() == [])
  }

  @Test mutating func `a dependent raises the priority of one array task, or of all of them`() {
    var array = JobSpec.of(1, id: "array")
    array.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: 4)])]
    master.submit(array)
    master.submit(Self.job("middle", priority: 10))
    master.submit(Self.job("one", after: "array", task: "t0.2", priority: 20))
    #expect(queue == ["array/t0.2", "middle/t0", "array/t0.0", "array/t0.1", "array/t0.3"])
    master.submit(Self.job("all", after: "array", priority: 15))
    #expect(queue == ["array/t0.2", "array/t0.0", "array/t0.1", "array/t0.3", "middle/t0"])
    #expect(explain("array", "t0.1")?.prioritySource?.task == "all/t0")
    #expect(explain("array", "t0.2")?.prioritySource?.task == "one/t0")
  }

  @Test mutating func `between arrays, priorities are inherited task by task`() {
    var pair = JobSpec.of(2, id: "pair", edges: [[], [0]])
    pair.dependencyKinds = [DependencyKind(isEach: true).code]
    pair.arrays = [0, 1].map { TaskArray(entry: $0, runs: [.init(first: 0, count: 4)]) }
    master.submit(pair)
    master.order(.priority(7), "pair/t1.2")
    #expect(queue == ["pair/t0.2", "pair/t0.0", "pair/t0.1", "pair/t0.3"])
    master.order(.priority(9), "pair/t1")
    #expect(queue == (0..<4).map { "pair/t0.\($0)" })
    #expect(master.core.violations() == [])
  }

  @Test mutating func `priorities are also inherited under a new leader and a new policy`() {
    master.order(.policy(PolicySetting(.fcfs)))
    master.submit(Self.job("middle", priority: 10))
    master.submit(Self.job("low"))
    master.submit(Self.job("urgent", after: "low", priority: 100))
    #expect(queue == ["middle/t0", "low/t0"])
    #expect(explain("low")?.prioritySource == nil)
    master.order(.policy(PolicySetting(.priority)))
    #expect(queue == ["low/t0", "middle/t0"])
    master = MasterStory(after: master.entries)
    #expect(queue == ["low/t0", "middle/t0"])
  }

  @Test mutating func `a task in a rack's backlog is recalled and sent again with its new priority`() {
    master.submit(Self.job("low"))
    master.offer(.cores(1))
    #expect(master.launches.map(\.task) == [1])
    master.submit(Self.job("urgent", after: "low", priority: 100))
    #expect(master.recalls.map(\.count) == [Int(UInt32.max)])
    master.report { [back = master.named(1)] in $0.returned = [back] }
    master.offer(.cores(1))
    let commands = master.commands.compactMap {
      if case .order(_, let commands) = $0 { commands } else { nil }
    }
    #expect(commands.flatMap(\.launches.launches).map(\.priority) == [100])
  }

  @Test mutating func `a rack gets no pause for returning recalled tasks`() {
    master.submit(Self.job("low"))
    master.offer(.cores(1))
    for round in 1...12 {
      master.time += 100
      master.submit(Self.job("urgent\(round)", after: "low", priority: .init(round)))
      master.report { [back = master.named(1)] in $0.returned = [back] }
      master.offer(.cores(1))
      #expect(master.launches.count == round + 1)
    }
  }

  /// A job with `count` tasks, and an urgent task that depends on every other one.
  private static func pairs(_ count: Int, id: String) -> JobSpec {
    var spec = JobSpec.of(count, id: id)
    var urgent = spec.templates[0]
    urgent.priority = 5
    spec.templates.append(urgent)
    for i in stride(from: 0, to: count, by: 2) {
      spec.append(name: "u\(i)", template: 1, arguments: [String](), after: [UInt32(i)])
    }
    return spec
  }

  @Test mutating func `tasks of a new job are counted once`() {
    master.submit(Self.pairs(1, id: "pair"))
    master.submit(Self.job("later"))
    #expect(explain("later")?.ahead == 1)
  }

  /// Every other task is urgent, so each is queued by itself.
  @Test(.slow, .timeLimit(.minutes(1)))
  mutating func `neighbours of different urgency are queued in linear time`() {
    master.submit(Self.pairs(300_000, id: "pairs"))
    for _ in 0..<30 { master.turn() }
    #expect(queue.prefix(2) == ["pairs/t0", "pairs/t2"])
  }

  /// A priority change visits each of the 10,000 tasks of a graph once, and no tasks without dependents.
  @Test(.slow, .timeLimit(.minutes(1))) mutating func `priorities in large graphs are inherited quickly`() {
    var edges: [[UInt32]] = [[]]
    for i in 1..<10_000 as Range<UInt32> { edges.append(Array(Set([i - 1, i / 2, i / 3])).sorted()) }
    master.submit(.of(10_000, id: "graph", edges: edges))
    var many = JobSpec.of(1, id: "many", priority: 50)
    many.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: 1_000_000)])]
    master.submit(many)
    for priority in 51...60 as ClosedRange<Int32> {
      master.order(.priority(priority), "graph/t9999")
      #expect(explain("graph")?.prioritySource?.priority == priority)
    }
    #expect(queue.first == "graph/t0")
  }
}
