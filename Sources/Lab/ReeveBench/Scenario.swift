package import ReeveModel
package import ReeveSimulation

/// A measurement. Add new ones to `scenarios`, too.
package protocol Scenario: Sendable {
  /// The name on the command line, which is also the beginning of its figures' names.
  var name: String { get }
  /// The description in the help.
  var summary: String { get }
  /// Measures, and reports each figure as soon as it is known.
  /// - Throws: `CancellationError` soon after the task is cancelled. Long computations must check for that.
  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws
}

/// All scenarios, in the order in which they run.
package let scenarios: [any Scenario] = [
  CoresScenario(), ScaleScenario(), LatencyScenario(), ChainScenario(), ForkJoinScenario(),
  SubmitScenario(), QueueScenario(), SpawnScenario(), ThroughputScenario(), GrowthScenario(), DagScenario(),
  MixedScenario(), ChaosScenario(), RestartScenario(), FailoverScenario(), SharingScenario(),
  OffersScenario(), UsersScenario(), ShapesScenario(), GangScenario(),
  WatchScenario(), ForecastScenario(), BucketTransferScenario(),
  SiteScenario(isBusy: false), SiteScenario(isBusy: true),
  SimulatedSiteScenario(grows: false), SimulatedSiteScenario(grows: true),
  SiteQueueScenario(), SimulatedQueueScenario(),
  LongOffersScenario(), LongArrayScenario(), LongJobsScenario(),
]

/// The cluster to measure, and the number of repetitions.
package struct BenchSetting: Sendable {
  /// The path of `reeve`.
  package var executable: String
  package var nodes: Int
  /// Whether the nodes are virtual.
  package var isVirtual = false
  /// Whether many clients poll the cluster.
  var isPolled = false
  package var racks: Int
  package var masters = 1
  /// Cores that each node offers, as for `reeve up`.
  package var cpus: String?
  /// Memory that each node offers, as for `reeve up`.
  package var memory: String?
  /// The kind of limits for tasks, as for `reeve up`.
  package var limits: String?
  /// The run time of tasks on virtual nodes, as for `reeve up`.
  package var runTime: String?
  /// Recorded nodes for the scenarios `shapes` and `site`. `nil`: they use built-in ones.
  package var inventory: [NodeBlueprint]?
  /// Recorded pods for `site`. `nil`: it uses built-in ones.
  package var pods: [TaskTemplate]?
  /// The S3 URL of a prefix for the scenario `s3`. `nil`: it is skipped.
  package var bucket: String?
  /// The number of repetitions of measurements that take seconds.
  package var repeats: Int
  /// The number of virtual nodes in large clusters.
  package var virtualNodes = 1_000
  /// The number of tasks for large clusters.
  package var tasks = 1_000_000
  /// Whether the scenarios `long` keep the journal in etcd.
  package var usesEtcd = false
  package var queue = QueueSize(users: 200, lanes: 3_000, jobs: 100_000)

  package init(executable: String, nodes: Int = 4, racks: Int = 2, cpus: String? = nil, repeats: Int = 3) {
    self.executable = executable
    self.nodes = nodes
    self.racks = racks
    self.cpus = cpus
    self.repeats = repeats
  }
}

extension BenchSetting {
  private static let rackSize = 25

  /// The setting for a large cluster: virtual nodes of 64 cores, 25 per rack, and three masters.
  ///
  /// `nodes`: the number of nodes. `nil`: the number in this setting.
  func virtual(nodes: Int? = nil) -> BenchSetting {
    var cluster = self
    cluster.nodes = nodes ?? virtualNodes
    cluster.isVirtual = true
    cluster.masters = 3
    cluster.racks = max(1, cluster.nodes / Self.rackSize)
    cluster.cpus = "64"
    cluster.memory = "64GiB"
    return cluster
  }
}
