import Glibc
import Metrics
import ReeveEtcd
import ReeveGateway
import ReeveModel
import ReeveRuntime

/// Serves the metrics of a master from its start, so that Prometheus also sees standbys.
struct MasterMetrics: Sendable {
  /// `nil`: this master is a standby.
  private let cluster = LatestValue<ClusterMetrics>()

  /// The stores are measured apart from requests, so that a request never waits for a failed store.
  private static let storeInterval = Duration.seconds(5)

  /// Listens at `options.metrics`, if that is set.
  func start(_ options: MasterOptions) async throws {
    Metric.leader.meter.set(0)
    // Prometheus sees no increase in the first sample of a counter.
    for code in Refusal.Code.allCases { Metric.rejected.counter(reason: code.rawValue).increment(by: 0) }
    guard let address = options.metrics else { return }
    try await startMetricsServer(at: address) { await cluster.value?.text() ?? MetricsText() }
    Task { await Self.measureStores(options) }
  }

  /// Adds the state of the cluster to the metrics.
  func becomeLeader(of metrics: ClusterMetrics) {
    cluster.value = metrics
    Metric.leader.meter.set(1)
  }

  @concurrent private static func measureStores(_ options: MasterOptions) async {
    let etcd = options.store.map { EtcdStore($0) }
    while !Task.isCancelled {
      var mark = stat()
      Metric.backup.meter.set(
        stat(StoreLayout(options.data).lastBackup, &mark) == 0 ? mark.st_mtim.tv_sec : 0
      )
      var disk = statvfs()
      if statvfs(options.data, &disk) == 0 {
        let block = Double(disk.f_frsize)
        let usedBlocks = Double(disk.f_blocks) - Double(disk.f_bfree)
        record("disk", used: usedBlocks * block, free: Double(disk.f_bavail) * block)
      }
      if let usage = try? await etcd?.measuredUsage() {
        record("etcd", used: Double(usage.bytes), free: Double(max(0, usage.quota - usage.bytes)))
      }
      try? await Task.sleep(for: storeInterval)
    }
  }

  private static func record(_ store: String, used: Double, free: Double) {
    for (state, bytes) in [("used", used), ("free", free)] {
      let labels = [("store", store), ("state", state)]
      Meter(label: Metric.store.rawValue, dimensions: labels, factory: MetricsRegistry.shared).set(bytes)
    }
  }
}
