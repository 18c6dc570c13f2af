package import ReeveModel

/// Work that runs on a `VirtualCluster` to measure the quality of scheduling.
package protocol MeasuredWorkload: Sendable {
  func run(racks: Int, policy: PolicySetting) throws(Refusal) -> WorkloadResult
}

/// The figures of one run. They come from the starts and ends on the nodes, not from counters of the cores.
package struct WorkloadResult: Sendable {
  /// The figures by their names in JSON. Shares are fractions of 1.
  package internal(set) var figures: [(name: String, value: Double)]
  /// The waiting times in seconds. For a job log, they have the order of its jobs.
  package let waits: [Double]
  package let duration: TimeSpan
  /// Whether `use` counts GPUs instead of CPUs.
  package let countsGPUs: Bool
  package internal(set) var forecasts: ForecastAccuracy?
  private let attempts: [ObservedAttempt]
  private let total: ResourceSet

  init(
    _ cluster: VirtualCluster,
    waits: [Double],
    countsGPUs: Bool = false,
    figures: [(name: String, value: Double)]
  ) {
    self.figures = figures
    self.waits = waits
    self.countsGPUs = countsGPUs
    duration = cluster.now
    attempts = cluster.attempts
    total = cluster.nodes.total
  }

  /// The figure with this name. Not a number: there is no such figure.
  package subscript(name: String) -> Double { figures.first { $0.name == name }?.value ?? .nan }

  /// The mean fraction of the cluster in use, for equal parts of the duration.
  package func use(steps: Int) -> [Double] {
    func millis(_ set: ResourceSet) -> Double {
      Double(countsGPUs ? set[CustomResourceAmount.gpuName] : set.standard.cpuMillis)
    }
    let step = duration.microseconds / Int64(steps)
    return (0..<Int64(steps)).map { i in
      let period = TimeSpan.microseconds(i * step)..<TimeSpan.microseconds((i + 1) * step)
      return attempts.mean(during: period) { millis($0.amounts) } / millis(total)
    }
  }
}

extension PolicySetting {
  /// The policies that simulations compare. `ff`, `easy` and `sjf-easy` are names from the literature.
  package static let compared: [(name: String, policy: PolicySetting)] = [
    ("default", .ofNewCluster), ("ff", PolicySetting(.fcfs)), ("easy", easy(.fcfs)),
    ("sjf-ff", PolicySetting(.sjf)), ("sjf-easy", easy(.sjf)),
    ("fair", PolicySetting(.fair, backfills: true)),
  ]

  /// Finds one of the compared policies.
  package init(compared name: String) throws(Refusal) {
    guard let namedPolicy = Self.compared.first(where: { $0.name == name }) else {
      throw Refusal(
        .invalid,
        field: "policy",
        "unknown policy \(name.quoted)",
        hint: "use one of: \(Self.compared.map(\.name).joined(separator: ", "))"
      )
    }
    self = namedPolicy.policy
  }

  private static func easy(_ queueOrder: QueueOrder) -> PolicySetting {
    var policy = PolicySetting(queueOrder, backfills: true)
    policy.reservationsMax = 1
    return policy
  }
}
