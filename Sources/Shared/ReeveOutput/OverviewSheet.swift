package import ReeveModel

/// The summary of a cluster, for scripts and at the top of `reeve top`.
package struct OverviewSheet: Sendable {
  private let overview: ClusterOverview

  package init(_ overview: ClusterOverview) { self.overview = overview }

  package var fields: [Field] {
    [
      Field("nodes", .integer(overview.nodes)), Field("nodesUp", .integer(overview.nodesUp)),
      Field("racks", .integer(overview.racks)), Field("racksConnected", .integer(overview.racksConnected)),
      Field("frameworks", .integer(overview.frameworks)),
    ] + CapacityFields.fields(total: overview.total, free: overview.free) + [
      Field("jobs", .integer(overview.jobs)), Field("jobsOpen", .integer(overview.openJobs)),
    ] + overview.tasks.fields + [
      Field(
        "failures",
        .object(
          overview.tally.ended.all.filter { $0.reason.outcome == .failed }.map {
            Field($0.reason.code, .integer($0.count))
          }
        )
      ),
      Field("policy", .text(overview.policy.word)),
    ]
  }

  /// A summary for people in three lines.
  package var text: String {
    let (total, free) = (overview.total, overview.free)
    let used = Amounts.cpus(total.cpuMillis - free.cpuMillis)
    return """
      nodes   \(overview.nodesUp) of \(overview.nodes) up
      in use  \(used) of \(Amounts.cpus(total.cpuMillis)) CPUs, \(Amounts.size(total.memory - free.memory)) of \
      \(Amounts.size(total.memory)) memory
      tasks   \(overview.tasks.running) running, \(overview.tasks.pending) pending in \
      \(Amounts.count(overview.openJobs, "job")), policy \(overview.policy.word)


      """
  }
}
