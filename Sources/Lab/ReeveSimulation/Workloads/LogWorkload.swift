import ReeveCore
package import ReeveJobFile
package import ReeveModel

/// The jobs of a log, on one large node or on equal nodes.
///
/// A job that is wider than a node becomes tasks that fill a node each, and one task for the rest. They
/// start independently. The job waits until its last task has started.
package struct LogWorkload: MeasuredWorkload {
  /// The log without the jobs that are larger than the machine.
  package private(set) var trace: JobTrace
  package let cores: Int
  /// Whether jobs belong to the users of the log. Otherwise one user submits all of them.
  package var hasUsers = false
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
    (trace, self.cores, self.nodes, self.memory) = (log, cores, nodes, memory)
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
    for (i, job) in trace.jobs.enumerated() {
      cluster.submit(spec(of: job, index: i), at: .microseconds(job.submit.microseconds - first.microseconds))
    }
    try cluster.finish()
    var starts = trace.jobs.map(\.submit)
    for attempt in cluster.attempts {
      if let index = Int(attempt.spawn.job.text) { starts[index] = first + attempt.start }
    }
    let figures = TraceFigures(of: trace, starts: starts, cores: cores)
    return WorkloadResult(
      cluster,
      waits: zip(starts, trace.jobs).map { $0.seconds - $1.submit.seconds },
      figures: [
        ("mean_wait_s", figures.meanWait), ("median_wait_s", figures.medianWait),
        ("p95_wait_s", figures.p95Wait), ("max_wait_s", figures.maxWait),
        ("mean_bounded_slowdown", figures.meanBoundedSlowdown), ("makespan_s", figures.makespan),
        ("utilization", figures.utilization),
      ]
    )
  }

  private func spec(of job: JobTrace.LoggedJob, index: Int) -> JobSpec {
    var spec = JobSpec(id: JobID("\(index)"), name: "\(index)", user: hasUsers ? "\(job.user)" : "")
    var template = TaskTemplate.sleeping(job.run)
    template.timeLimit = job.limit
    let widest = perCore(of: job).count(in: node.resources)
    for (count, width) in [(job.cores / widest, widest), (1, job.cores % widest)] where count * width > 0 {
      template.resources = perCore(of: job) * width
      spec.appendArray(count, of: template)
    }
    return spec
  }
}
