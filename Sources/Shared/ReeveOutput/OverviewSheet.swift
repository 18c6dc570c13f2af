package import ReeveModel

/// The summary of a cluster, for scripts and at the top of `reeve top`.
package struct OverviewSheet: Sendable {
  private let overview: ClusterOverview

  package init(_ overview: ClusterOverview) { self.overview = overview }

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
