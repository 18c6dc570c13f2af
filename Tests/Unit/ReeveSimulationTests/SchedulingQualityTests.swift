import ReeveJobFile
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

/// Checks generated workloads. `ReferenceScheduleTests` checks recorded ones.
@Suite("Quality of scheduling with 1, 4 and 25 racks") struct SchedulingQualityTests {
  private func results(of workload: some MeasuredWorkload) throws -> [WorkloadResult] {
    try [1, 4, 25].map { try workload.run(racks: $0, policy: .ofNewCluster) }
  }

  @Test(.slow, arguments: [(1, 0.92), (3, 0.98)])
  func `tasks run next to their blocks and keep the CPUs busy`(replicas: Int, target: Double) throws {
    var workload = BlockWorkload(blocks: 2_000)
    workload.nodes = 25
    workload.replicas = replicas
    let results = try results(of: workload)
    for (name, least) in [("node_local", target), ("busy_while_waiting", 0.9)] {
      let values = results.map { $0[name] }
      #expect(values.allSatisfy { $0 >= max(least, 0.97 * values[0]) }, "\(name): \(values)")
    }
  }

  /// The chain is last in the job. In the job's order, the workflow would take 70 s.
  @Test(.slow, arguments: [true, false]) func `the longest chain starts first`(areTimesKnown: Bool) throws {
    let tasks = (0..<100).map {
      Workflow.Task(id: "\($0)", name: "t", runtime: 10, parents: $0 > 96 ? [$0 - 1] : [])
    }
    var workload = WorkflowWorkload(Workflow(name: "chain", tasks: tasks))
    workload.areTimesKnown = areTimesKnown
    let times = try results(of: workload).map { $0["makespan_s"] }
    #expect(times.allSatisfy { (40...41.2).contains($0) }, "\(times)")
  }

  @Test(.slow) func `pods without GPUs strand no GPUs`() throws {
    let list = "cpu_milli,memory_mib,num_gpu,gpu_milli,gpu_spec\n1000,1024,1,500,\n2000,1024,0,0,\n"
    let nodes = NodeBlueprint(cpus: 8, gpus: 4) * 10 + NodeBlueprint(cpus: 16) * 15
    let workload = PodWorkload(try [TaskTemplate](pods: Array(list.utf8)), on: nodes)
    let uses = try results(of: workload).map { $0["gpus_in_use"] }
    #expect(uses.allSatisfy { (0.93...1).contains($0) }, "\(uses)")
  }

  @Test(arguments: [
    ("gpu\n", "no rows"), ("gpu\n1,2", "line 2 has 2"), ("gpu\n1\n-1", "line 3"), ("a\n1", "\"gpu\""),
  ])
  func `an invalid inventory is refused with the place of the mistake`(text: String, place: String) {
    let refusal = #expect(throws: Refusal.self) { try [NodeBlueprint](inventory: Array(text.utf8)) }
    #expect(refusal?.text.contains(place) == true)
  }
}
