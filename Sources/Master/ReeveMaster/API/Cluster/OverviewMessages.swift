import ReeveAPI
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

extension Reeve_Api_V1_Overview {
  init(_ overview: ClusterOverview) {
    self.init()
    sampleTime = Google_Protobuf_Timestamp(overview.at)
    nodeCount = Int32(clamping: overview.nodes)
    upNodeCount = Int32(clamping: overview.nodesUp)
    rackCount = Int32(clamping: overview.racks)
    connectedRackCount = Int32(clamping: overview.racksConnected)
    frameworkCount = Int32(clamping: overview.frameworks)
    total = Reeve_Api_V1_Resources(overview.occupancy.total.standard)
    free = Reeve_Api_V1_Resources(overview.occupancy.free.standard)
    occupancy = Reeve_Api_V1_Occupancy(overview.occupancy)
    jobCount = Int64(overview.jobs)
    activeJobCount = Int64(overview.openJobs)
    taskCounts = Reeve_Api_V1_TaskCounts(overview.tasks)
    taskCounts.dependencyFailed = Int32(clamping: overview.dependencyFailures)
    term = Int64(overview.term.rawValue)
    storeFull = overview.isStoreFull
    leaderStartTime = Google_Protobuf_Timestamp(overview.leaderSince)
    queueOrder = Reeve_Api_V1_QueueOrder(overview.policy)
    counters.assignedCount = Int64(overview.tally.assigned)
    counters.startedCount = Int64(overview.tally.started)
    counters.completedCount = Int64(overview.tally.ended[.none])
    counters.unsuccessful =
      overview.unsuccessful.reduce(into: ReasonCounts()) { $0[$1.key] = $1.value }.failures
    counters.retried = overview.tally.retried.failures
  }
}

extension ReasonCounts {
  fileprivate var failures: [Reeve_Api_V1_ReasonCount] {
    all.filter { $0.reason != .none }.map { reason, count in
      .with {
        $0.reason = Reeve_Api_V1_FailureReason(reason)
        $0.count = Int64(count)
      }
    }
  }
}

extension Reeve_Api_V1_Master {
  init(_ master: MasterView, newest: ReleaseVersion) {
    self.init()
    address = master.address
    httpAddress = master.http
    leader = master.isLeading
    lag = Int64(master.behind ?? 0)
    catchingUp = master.behind == nil
    pid = Int32(clamping: master.pid)
    faults = master.faults.names
    version = master.version
    outdated = newest.isNewer(than: master.version)
  }
}
