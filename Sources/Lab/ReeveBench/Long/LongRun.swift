import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveRuntime
import Synchronization

/// Runs the work of an ordinary user with default limits. Meanwhile it measures the leader's memory, and kills
/// the leader twice.
final class LongRun: Sendable {
  /// The user's work. It must call `record(ended:)` as its tasks end, and return after the last one.
  typealias Work = @Sendable (BenchCluster, _ userVariables: [String: String]) async throws -> Void

  /// The leader's resident memory, in KiB.
  private struct Memory {
    /// The current and the largest size when a tenth of the tasks had ended.
    var early: (current: Int, peak: Int)?
    var laterMax = 0
    var peak = 0
  }

  private let name: String
  private let setting: BenchSetting
  private let endedTasks = Atomic(0)
  private let memory = Mutex(Memory())
  private let kills = Mutex<[WallTime]>([])

  static let user = "ada"
  private static let fullSize = 1_000_000
  private static let sampleInterval = Duration.milliseconds(100)
  /// Tasks take time, so that each kill hits running ones.
  private static let runTime = "100ms"
  /// The tasks of one node in a small run. They last eight seconds, so that it doesn't end before the kills.
  private static let tasksPerNode = 5_000

  init(_ name: String, _ setting: BenchSetting) {
    self.name = name
    let nodesMax = setting.tasks < Self.fullSize ? setting.tasks / Self.tasksPerNode : .max
    var largeSetting = setting.virtual(nodes: min(setting.virtualNodes, nodesMax))
    largeSetting.runTime = Self.runTime
    self.setting = largeSetting
  }

  var nodes: Int { setting.nodes }

  func record(ended count: Int) { endedTasks.store(count, ordering: .relaxed) }

  /// Runs the work on a new cluster, and checks that each task has ended exactly once.
  func perform(_ report: @escaping @Sendable (Figure) -> Void, work: @escaping Work) async throws {
    try await BenchCluster.audited(name, report) { [setting, plan] in
      try await FragileCluster.start(setting, plan, directory: $0)
    } body: { [self] cluster, roles in
      let userVariables = try await cluster.logIn(Self.user)
      let start = ContinuousClock.now
      try await withThrowingDiscardingTaskGroup { group in
        group.addTask { await self.sampleMemory(of: roles, cluster.client) }
        group.addTask {
          do { try await self.killLeaders(of: roles, cluster.client) } catch  where Task.isCancelled {}
        }
        defer { group.cancelAll() }
        try await work(cluster, userVariables)
      }
      let rate = Double(setting.tasks) / (ContinuousClock.now - start).seconds
      report(Figure("\(name).tasks_per_second", rate, "tasks/s"))
      reportMemory(report)
      cluster.observations.recordAnswer(try await cluster.client.jobs())
      // With etcd, the audit reads the journal of a master that is a standby by now.
      while try await cluster.client.masters().count(where: { !$0.catchingUp && $0.lag == 0 })
        < setting.masters
      {
        try await Task.sleep(for: Self.sampleInterval)
      }
    } review: { journal in
      var record = LongRecord()
      try journal.read { for entry in $0 { record.add(entry) } }
      for figure in try record.figures(name, kills: kills.withLock { $0 }) { report(figure) }
    }
  }

  /// A smaller run has as many snapshots as a full one, so that a kill can hit one.
  private var plan: FragileCluster.Plan {
    var plan = FragileCluster.Plan(usesEtcd: setting.usesEtcd)
    if setting.tasks < Self.fullSize {
      let bytes = MasterOptions.defaultSnapshotBytes * setting.tasks / Self.fullSize
      plan.masterOptions = ["--snapshot-every", "\(bytes)B"]
    }
    return plan
  }

  private func hasEnded(percent: Int) -> Bool {
    endedTasks.load(ordering: .relaxed) * 100 >= setting.tasks * percent
  }

  // MARK: Memory

  private func sampleMemory(of roles: FragileCluster, _ client: ClusterClient) async {
    while (try? await Task.sleep(for: Self.sampleInterval)) != nil {
      guard let leader = try? await roles.leadingMaster(client).process else { continue }
      let current = leader.memory
      let peak = leader.memoryPeak
      memory.withLock { memory in
        memory.peak = max(memory.peak, peak)
        guard current > 0, hasEnded(percent: 10) else { return }
        if memory.early == nil { memory.early = (current, peak) }
        memory.laterMax = max(memory.laterMax, current)
      }
    }
  }

  private func reportMemory(_ report: (Figure) -> Void) {
    let memory = memory.withLock { $0 }
    report(Figure("\(name).memory_peak", Double(memory.peak) / 1_024, "MiB"))
    guard let early = memory.early else { return }
    report(Figure("\(name).memory_peak_at_tenth", Double(early.peak) / 1_024, "MiB"))
    report(Figure("\(name).memory_at_tenth", Double(early.current) / 1_024, "MiB"))
    report(Figure("\(name).memory_later_max", Double(memory.laterMax) / 1_024, "MiB"))
    report(Figure("\(name).memory_growth", Double(memory.laterMax) / Double(early.current), "ratio"))
  }

  // MARK: Kills

  /// Kills a leader after 30 % of the tasks, and another one when it writes its first snapshot after 50 %.
  private func killLeaders(of roles: FragileCluster, _ client: ClusterClient) async throws {
    while !hasEnded(percent: 30) { try await Task.sleep(for: .milliseconds(10)) }
    kill(try await roles.leadingMaster(client).process)
    while !hasEnded(percent: 50) { try await Task.sleep(for: .milliseconds(10)) }
    let (leader, address) = try await roles.leadingMaster(client)
    try await SnapshotWatch(roles.directory(ofMaster: address)).onNextSnapshot { self.kill(leader) }
  }

  private func kill(_ leader: ClusterProcess) {
    // With the ID 0, the signal would go to the whole process group.
    guard leader.pid > 0, Glibc.kill(leader.pid, SIGKILL) == 0 else { return }
    kills.withLock { $0.append(BootClock().now().wall) }
  }
}
