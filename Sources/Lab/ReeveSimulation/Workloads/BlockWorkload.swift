import ReeveCore
package import ReeveModel

/// An array whose tasks read one block each. The blocks are spread evenly over the nodes, in random order.
package struct BlockWorkload: MeasuredWorkload {
  package var nodes = 100
  package var cpusPerNode = 4
  package var replicas = 1
  package var runTimes = RunTimes.uniform(.seconds(1) ... .seconds(3))
  package var seed: UInt64 = 1
  /// Whether the tasks name the nodes of their blocks. The cluster then knows no files.
  package var usesPreferences = false
  private let blocks: Int

  private static let blockBytes: Int64 = 64 << 20
  /// The time of a block at about 10 Gbit/s. The task's CPU is idle meanwhile.
  private static let transferTime = TimeSpan.milliseconds(50)

  package init(blocks: Int) { self.blocks = blocks }

  package func run(racks: Int, policy: PolicySetting) throws(Refusal) -> WorkloadResult {
    var machines = try (NodeBlueprint(cpus: cpusPerNode) * nodes).inRacks(racks)
    let holders = try holders()
    for block in holders.indices where !usesPreferences {
      let item = DataItem(
        name: try DataName(set: "blocks", path: "\(block)"),
        size: Self.blockBytes,
        checksum: .zero
      )
      for node in holders[block] { machines[node].files.append(item) }
    }
    let cluster = VirtualCluster(machines, policy: policy, linkDelay: .milliseconds(1))
    // A block has the same run time in every run, so that runs can be compared.
    var chance = SeededRandom(~seed)
    let times = holders.map { _ in runTimes.draw(&chance) }
    cluster.runTime = { times[Int($0.index ?? 0)] }
    cluster.transferTime = { _ in Self.transferTime }
    cluster.submit(job(for: holders))
    try cluster.finish()
    let attempts = cluster.attempts
    let onNode = attempts.count { holders[Int($0.spawn.index ?? 0)].contains($0.node) }
    let inRack = attempts.count { attempt in
      holders[Int(attempt.spawn.index ?? 0)].contains { machines[$0].rack == machines[attempt.node].rack }
    }
    let crossings =
      usesPreferences
      ? attempts.count - inRack
      : cluster.transfers.count { machines[$0.source].rack != machines[$0.target].rack }
    func share(_ count: Int) -> Double { Double(count) / Double(attempts.count) }
    return WorkloadResult(
      cluster,
      waits: attempts.map(\.start.seconds),
      figures: [
        ("node_local", share(onNode)), ("rack_local", share(inRack - onNode)),
        ("remote", share(attempts.count - inRack)),
        ("bytes_between_racks", Double(Int64(crossings) * Self.blockBytes)),
        ("busy_while_waiting", cluster.cpuUse(during: .zero..<(attempts.last?.start ?? .zero))),
        ("makespan_s", cluster.now.seconds),
      ]
    )
  }

  private func job(for holders: [[Int]]) -> JobSpec {
    var job = JobSpec("read", count: blocks, of: TaskTemplate(command: ["read"]))
    if usesPreferences {
      job.templates[0].preferences = [AttributeConstraint("node", in: ["%{value}"])]
      for nodes in holders { job.arrays[0].values.append(nodes.map { "node-\($0)" }.joined(separator: ",")) }
    } else {
      job.templates[0].inputs = ["blocks:%{index}"]
    }
    return job
  }

  /// The nodes of each block.
  private func holders() throws(Refusal) -> [[Int]] {
    guard replicas <= nodes else {
      throw Refusal(
        .invalid,
        field: "replicas",
        "\(nodes) nodes can't hold \(replicas) replicas",
        hint: "use at most \(nodes)"
      )
    }
    var chance = SeededRandom(seed)
    var ring = Array(0..<nodes)
    var holders: [[Int]] = []
    for block in 0..<blocks {
      if block.isMultiple(of: nodes) { ring.shuffle(using: &chance) }
      holders.append((0..<replicas).map { ring[(block + $0) % nodes] })
    }
    return holders.shuffled(using: &chance)
  }
}
