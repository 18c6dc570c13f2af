import ReeveCore
package import ReeveJobFile
package import ReeveModel

/// The jobs of a log, on one large node or on equal nodes.
///
/// A job that is wider than a node becomes a gang on as few nodes as possible, with its CPUs rounded up.
package struct LogWorkload: MeasuredWorkload {
  /// The log without the jobs that are larger than the machine.
  package private(set) var trace: JobTrace
  package let cores: Int
  /// Whether jobs belong to the users of the log. Otherwise one user submits all of them.
  package var hasUsers = false
  /// Whether forecasts are judged. A user's jobs with equal requests then share their learned run time.
  package var judgesForecasts = false
  private let nodes: Int
  /// The memory of each node. `nil`: memory doesn't count.
  private let memory: Int64?

  package init(_ log: JobTrace, cores: Int, nodes: Int = 1, memory: Int64? = nil) throws(Refusal) {
    guard cores.isMultiple(of: nodes) else {
      throw Refusal(
        .invalid,
        field: "nodes",
        "\(cores) CPUs can't be spread evenly over \(nodes) nodes",
        hint: "use a number of nodes that divides the CPUs"
      )
    }
    trace = log
    self.cores = cores
    self.nodes = nodes
    self.memory = memory
    trace.jobs = log.jobs.filter { $0.cores <= perCore(of: $0).count(in: node.resources) * nodes }
    trace.dropped[.tooLarge] = log.jobs.count - trace.jobs.count
    guard !trace.jobs.isEmpty else {
      throw Refusal(.invalid, "no job of the log fits on \(cores) CPUs", hint: "use a larger --cores")
    }
  }

  private var node: NodeBlueprint {
    var node = NodeBlueprint(cpus: cores / nodes)
    if let memory { node.resources.memory = memory }
    return node
  }

  private func perCore(of job: JobTrace.LoggedJob) -> Resources {
    Resources(cpuMillis: 1_000, memory: memory == nil ? 0 : job.memoryPerCore)
  }

  package func run(racks: Int, policy: PolicySetting) throws(Refusal) -> WorkloadResult {
    let cluster = VirtualCluster(try (node * nodes).inRacks(racks), policy: policy)
    let first = trace.jobs.map(\.submit).min() ?? .zero
    let times = trace.jobs.map { TimeSpan.microseconds($0.submit.microseconds - first.microseconds) }
    for (i, job) in trace.jobs.enumerated() { cluster.submit(spec(of: job, index: i), at: times[i]) }
    cluster.runTime = { [jobs = trace.jobs] spawn in Int(spawn.job.text.dropFirst()).map { jobs[$0].run } }
    let forecasts = judgesForecasts ? try ForecastAccuracy(of: cluster, submissions: times.sorted()) : nil
    try cluster.finish()
    var starts = trace.jobs.map(\.submit)
    var racksByGang: [Int: Set<Int>] = [:]
    for attempt in cluster.attempts {
      guard let index = attempt.jobIndex else { continue }
      starts[index] = first + attempt.start
      if attempt.spawn.member != nil {
        racksByGang[index, default: []].insert(cluster.nodes[attempt.node].rack)
      }
    }
    let figures = TraceFigures(of: trace, starts: starts, cores: cores)
    var result = WorkloadResult(
      cluster,
      waits: zip(starts, trace.jobs).map { $0.seconds - $1.submit.seconds },
      figures: [
        ("mean_wait_s", figures.meanWait), ("median_wait_s", figures.medianWait),
        ("p95_wait_s", figures.p95Wait), ("max_wait_s", figures.maxWait),
        ("mean_bounded_slowdown", figures.meanBoundedSlowdown), ("makespan_s", figures.makespan),
        ("utilization", figures.utilization),
      ]
        + (racksByGang.isEmpty
          ? [] : [("in_fewest_racks", shareInFewestRacks(racksByGang, of: cluster.nodes))])
    )
    result.forecasts = forecasts
    result.figures += forecasts?.figures ?? []
    return result
  }

  /// The share of the gangs that used no more racks than they would need in an empty cluster.
  private func shareInFewestRacks(_ racksByGang: [Int: Set<Int>], of nodes: [NodeBlueprint]) -> Double {
    let sizes = Dictionary(grouping: nodes, by: \.rack).values.map(\.count).sorted(by: >)
    let count = racksByGang.count { index, racks in
      sizes.prefix(racks.count - 1).reduce(0, +) < nodeCount(of: trace.jobs[index])
    }
    return Double(count) / Double(racksByGang.count)
  }

  private func nodeCount(of job: JobTrace.LoggedJob) -> Int {
    (job.cores - 1) / perCore(of: job).count(in: node.resources) + 1
  }

  private func spec(of job: JobTrace.LoggedJob, index: Int) -> JobSpec {
    var template = TaskTemplate.sleeping(job.limit)
    template.timeLimit = job.limit
    template.nodes = nodeCount(of: job)
    template.resources = perCore(of: job) * ((job.cores - 1) / template.nodes + 1)
    var spec = JobSpec(index: index, user: hasUsers ? "\(job.user)" : "", of: template)
    if judgesForecasts { spec.name = "user\(job.user)" }
    return spec
  }
}
