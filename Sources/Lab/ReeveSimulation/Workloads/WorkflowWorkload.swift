import ReeveCore
package import ReeveJobFile
package import ReeveModel

/// A recorded workflow on equal nodes. Transfers are free, so its files are left out.
package struct WorkflowWorkload: MeasuredWorkload {
  /// The number of nodes. Each has the CPUs of the widest task.
  package var nodes = 32
  /// Whether tasks have their run time as their time limit. Otherwise the scheduler knows no times.
  package var areTimesKnown = true
  private let workflow: Workflow

  package init(_ workflow: Workflow) { self.workflow = workflow }

  package func run(racks: Int, policy: PolicySetting) throws(Refusal) -> WorkloadResult {
    let job = try job()
    let node = NodeBlueprint(cpus: workflow.tasks.compactMap(\.coreCount).max() ?? 1)
    let cluster = VirtualCluster(try (node * nodes).inRacks(racks), policy: policy)
    cluster.submit(job)
    try cluster.finish()
    var ends = workflow.tasks.map { _ in 0.0 }
    var waitTimes: [Double] = []
    for attempt in cluster.attempts {
      guard let index = Int(attempt.spawn.name.dropFirst()) else { continue }
      ends[index] = (attempt.end ?? cluster.now).seconds
      waitTimes.append(attempt.start.seconds - (workflow.tasks[index].parents.map { ends[$0] }.max() ?? 0))
    }
    return WorkloadResult(
      cluster,
      waits: waitTimes,
      figures: [
        ("makespan_s", cluster.now.seconds),
        ("mean_wait_s", waitTimes.reduce(0, +) / Double(waitTimes.count)),
        ("utilization", cluster.cpuUse(during: .zero..<cluster.now)),
      ]
    )
  }

  private func job() throws(Refusal) -> JobSpec {
    var job = JobSpec(id: JobID("workflow"), name: "workflow")
    var numbers: [TaskTemplate: Int] = [:]
    for (i, task) in workflow.tasks.enumerated() {
      guard task.runtime <= Limits.timeLimit.seconds else {
        throw Refusal(
          .invalid,
          field: "runtimeInSeconds",
          "task \(task.id.quoted) runs for \(task.runtime) s",
          hint: "use at most ten years"
        )
      }
      var template = TaskTemplate(command: ["sleep"])
      template.resources.cpuMillis = Int64(task.coreCount ?? 1).saturatingMultiply(1_000)
      if areTimesKnown { template.timeLimit = .microseconds(max(1, Int64((task.runtime * 1e6).rounded()))) }
      let number = numbers[template] ?? job.templates.count
      if numbers.updateValue(number, forKey: template) == nil { job.templates.append(template) }
      job.append(
        name: "t\(i)",
        template: number,
        arguments: ["\(task.runtime)"],
        after: task.parents.map { UInt32($0) }
      )
    }
    try job.validate()
    return job
  }
}
