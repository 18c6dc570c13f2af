import ReeveCore
package import ReeveModel

/// Endless pods that arrive one by one in random order, until they request 130 % of the GPUs.
///
/// The method is from Weng et al., "Beware of Fragmentation", USENIX ATC 2023.
package struct PodWorkload: MeasuredWorkload {
  /// Whether fractions are rounded up to whole GPUs.
  package var usesWholeGPUs = false
  /// Whether pods keep their constraints on the GPU model.
  package var hasConstraints = false
  package var seed: UInt64 = 1
  private let pods: [TaskTemplate]
  private let nodes: [NodeBlueprint]

  private static let requestedPercent: Int64 = 130
  /// The time between two arrivals. It is long enough for a pod to start before the next one arrives.
  private static let arrivalInterval = TimeSpan.milliseconds(250)
  /// The time after the last arrival, in which reservations that lead nowhere can end.
  private static let settleTime = TimeSpan.seconds(600)
  /// The most arrivals. Tiny requests would otherwise fill the memory before they fill the GPUs.
  private static let arrivalsMax = 200_000
  private static let gpu = CustomResourceAmount.gpuName

  package init(_ pods: [TaskTemplate], on nodes: [NodeBlueprint]) {
    self.pods = pods
    self.nodes = nodes
  }

  package func run(racks: Int, policy: PolicySetting) throws(Refusal) -> WorkloadResult {
    let arrivals = try arrivals()
    let cluster = VirtualCluster(try nodes.inRacks(racks), policy: policy)
    for (i, pod) in arrivals.enumerated() {
      cluster.submit(JobSpec(index: i, of: pod))
      cluster.run(for: Self.arrivalInterval)
    }
    cluster.run(for: Self.settleTime)
    let running = cluster.running
    let total = nodes.total
    let usedResources = running.reduce(ResourceSet.zero) { $0 + $1.amounts }
    return WorkloadResult(
      cluster,
      waits: running.map {
        $0.start.seconds - Double($0.jobIndex ?? 0) * Self.arrivalInterval.seconds
      },
      countsGPUs: true,
      figures: [
        ("gpus_in_use", Double(usedResources[Self.gpu]) / Double(total[Self.gpu])),
        ("cpus_in_use", Double(usedResources.standard.cpuMillis) / Double(total.standard.cpuMillis)),
        ("pods", Double(arrivals.count)), ("running", Double(running.count)),
        ("refused", Double(cluster.refusals.count)),
      ]
    )
  }

  /// Draws pods without replacement. If the list runs out, it is shuffled again.
  private func arrivals() throws(Refusal) -> [TaskTemplate] {
    var chance = SeededRandom(seed)
    var missingAmount = nodes.total[Self.gpu] * Self.requestedPercent / 100
    guard missingAmount > 0 else {
      throw Refusal(.invalid, field: "inventory", "the nodes have 0 GPUs", hint: "add nodes with GPUs")
    }
    var arrivals: [TaskTemplate] = []
    var leftoverTemplates: [TaskTemplate] = []
    while missingAmount > 0 {
      if leftoverTemplates.isEmpty { leftoverTemplates = pods.shuffled(using: &chance) }
      guard arrivals.count < Self.arrivalsMax, var pod = leftoverTemplates.popLast() else {
        throw Refusal(
          .invalid,
          field: "num_gpu",
          "\(arrivals.count) pods don't fill the GPUs",
          hint: "use pods with more GPUs, or fewer nodes"
        )
      }
      if usesWholeGPUs {
        pod.placement.units = pod.placement.units.map { CustomResourceAmount($0.name, $0.count) }
      }
      if !hasConstraints { pod.constraints = [] }
      missingAmount -= pod.shape.amounts[Self.gpu]
      arrivals.append(pod)
    }
    return arrivals
  }
}
