import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Conflicts between options") struct OptionConflictTests {
  private struct Request {
    var task = TaskTemplate(command: ["true"])
    var cluster = OptionContext()

    /// The rows of the table that apply.
    var rows: Set<Int> { Set(table.indices.filter { table[$0].problem(task, cluster) != nil }) }
  }

  private static let table = OptionConflict.rejected + OptionConflict.reported

  /// Examples of each option. A name starts with the field.
  private static let options: [String: @Sendable (inout Request) -> Void] = [
    "hasTerminal": { $0.task.hasTerminal = true },
    "standardInput": { $0.task.standardInput = .stream },
    "outputFiles": { $0.task.outputFiles = OutputFiles(stdout: "/o", stderr: "/e", appends: false) },
    "resources": { $0.task.resources.memory = 0 },
    "memoryLimit": { $0.task.memoryLimit = $0.task.resources.memory },
    "memoryMax": { $0.task.memoryMax = 1 << 30 },
    "constraints": { $0.task.constraints = [AttributeConstraint("zone", in: ["a"])] },
    "preferences": { $0.task.preferences = [AttributeConstraint("node", in: ["a"])] },
    "rule=pack": { $0.task.placement.rule = .pack },
    "rule=spread": { $0.task.placement.rule = .spread },
    "units": { $0.task.placement.units = [CustomResourceAmount(gpuMillis: 500)] },
    "isExclusive": { $0.task.placement.isExclusive = true },
    "antiAffinity": {
      $0.task.placement.antiAffinity = "web"
      $0.task.placement.antiAffinityDomain = .rack
    },
    "antiAffinityDomain": { $0.task.placement.antiAffinityDomain = .rack },
    "nodes": { $0.task.nodes = 2 },
    "sameRack": { $0.task.sameRack = true },
    "ranksPerNode": { $0.task.ranksPerNode = 2 },
    "timeLimit": { $0.task.timeLimit = .seconds(60) },
    "deadline": { $0.task.deadline = .seconds(60) },
    "beginTime": {
      $0.task.beginTime = WallTime(microseconds: 1 << 40)
      $0.cluster.submitted = WallTime(microseconds: 1)
    },
    "grace": { $0.task.grace = .seconds(600) },
    "priority": { $0.task.priority = 5 },
    "onNodeLoss=wait": { $0.task.onNodeLoss = .wait },
    "onNodeLoss=fail": { $0.task.onNodeLoss = .fail },
    "limit": { $0.task.retry.limit = 3 },
    "delay": { $0.task.retry.delay = .seconds(9) },
    "exitCodes": { $0.task.retry.exitCodes = [0] },
    "reasons": { $0.task.retry.reasons = FailureReason.allCases.filter(\.mayBeRetried) },
    "warning": { $0.task.warning = TimeWarning(signal: 10, before: .seconds(5)) },
    "environment": { $0.task.environment = [TaskTemplate.Variable(name: "PATH", value: "/opt/bin:$PATH")] },
    "secrets": { $0.task.secrets = ["KEY"] },
    "inputs": { $0.task.inputs = ["job:file"] },
    "outputs": { $0.task.outputs = ["file"] },
    "checkpoint": { $0.task.checkpoint = CheckpointRule(directory: "state", interval: .seconds(90)) },
    "container=offline": { $0.task.container = ContainerSpec(image: "debian", network: .none) },
    "container=pod": { $0.task.container = ContainerSpec(image: "debian", driver: "kubernetes") },
    "looksAtPriorities": { $0.cluster.looksAtPriorities = false },
    "looksAtDeadlines": { $0.cluster.looksAtDeadlines = false },
    "priorityMax": { $0.cluster.priorityMax = 0 },
    "hasDefaultTime": { $0.cluster.hasDefaultTime = true },
    "defaultMemory": { $0.cluster.defaultMemory = 1 << 30 },
  ]

  private func rows(_ names: String...) -> Set<Int> {
    var request = Request()
    for name in names { Self.options[name]?(&request) }
    return request.rows
  }

  /// If this fails, give the new field an example, and read the code that acts on it together with each other option.
  @Test func `each field has an example, or is unrelated`() {
    let values: [Any] = [TaskTemplate(), RetryRule(), PlacementRequest(), OptionContext()]
    let fields = Set(values.flatMap { Mirror(reflecting: $0).children.compactMap(\.label) })
    let unrelated = [
      "command", "inheritedEnvironment", "umask", "directory", "labels", "retry",
      "placement",
      "policyName", "submitted",
    ]
    let examples = Self.options.keys.map { String($0.prefix { $0 != "=" }) }
    #expect(fields.symmetricDifference(examples + unrelated) == [])
  }

  @Test func `all pairs act together, except for the known ones`() {
    var conflicts = Set<String>()
    var needs = Set<String>()
    var usedRows = Set<Int>()
    for a in Self.options.keys {
      for b in Self.options.keys where a != b {
        let both = rows(min(a, b), max(a, b))
        usedRows.formUnion(both)
        if !rows(a).isSubset(of: both) { needs.insert("\(a) \(b)") }
        guard a < b, let row = both.subtracting(rows(a)).subtracting(rows(b)).min() else { continue }
        conflicts.insert("\(a) \(row < OptionConflict.rejected.count ? "rejects" : "warns") \(b)")
      }
    }
    let knownConflicts = [
      "checkpoint rejects hasTerminal", "hasTerminal rejects limit", "hasTerminal rejects outputFiles",
      "hasTerminal rejects ranksPerNode", "hasTerminal rejects standardInput", "antiAffinity rejects nodes",
      "container=offline rejects nodes", "container=pod rejects nodes", "memoryMax rejects nodes",
      "nodes rejects onNodeLoss=wait", "container=pod rejects secrets", "checkpoint warns timeLimit",
      "container=pod warns warning", "checkpoint warns container=pod", "nodes warns rule=spread",
      "inputs warns rule=pack", "inputs warns rule=spread", "looksAtPriorities warns priority",
      "priority warns priorityMax", "deadline warns looksAtDeadlines", "beginTime warns deadline",
      "memoryMax warns onNodeLoss=fail", "defaultMemory warns resources", "defaultMemory warns isExclusive",
    ]
    // The first option doesn't act without the second.
    let knownNeeds = [
      "hasTerminal onNodeLoss=fail", "memoryMax memoryLimit", "antiAffinityDomain antiAffinity",
      "sameRack nodes",
      "warning timeLimit", "delay limit", "exitCodes limit", "reasons limit", "reasons timeLimit",
      "reasons hasDefaultTime", "reasons container=offline", "reasons container=pod",
      "reasons onNodeLoss=fail",
    ]
    #expect(conflicts.symmetricDifference(knownConflicts) == [])
    #expect(needs.symmetricDifference(knownNeeds) == [])
    #expect(usedRows.count == Self.table.count && rows() == [])
  }

  @Test func `a job names each conflict once, with its first task`() {
    var job = JobSpec(id: JobID("j"))
    for i in 0..<3 {
      job.templates.append(TaskTemplate(command: ["true"]))
      job.templates[i].sameRack = i > 0
      job.append(name: "t\(i)", template: i, arguments: [String](), after: [UInt32]())
    }
    job.failuresMax = 1
    #expect(job.optionWarnings().map(\.field) == ["tasks[1].sameRack"])
    job.appendDependency(0, DependencyKind(.failed))
    #expect(job.optionWarnings().map(\.field) == ["maxFailures", "tasks[1].sameRack"])
  }
}
