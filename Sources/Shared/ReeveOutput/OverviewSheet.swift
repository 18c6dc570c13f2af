package import ReeveAPI
import ReeveModel

/// The summary of a cluster, for scripts and at the top of `reeve top`.
package struct OverviewSheet: Sendable {
  private let overview: Reeve_Api_V1_Overview

  package init(_ overview: Reeve_Api_V1_Overview) { self.overview = overview }

  /// A summary for people in three lines.
  package var text: String {
    let (total, free) = (overview.total, overview.free)
    let usedText = Amounts.cpus(total.cpuMillis - free.cpuMillis)
    let memory = Amounts.size(total.memoryBytes - free.memoryBytes)
    return """
      nodes   \(overview.upNodeCount) of \(overview.nodeCount) up
      in use  \(usedText) of \(Amounts.cpus(total.cpuMillis)) CPUs, \(memory) of \
      \(Amounts.size(total.memoryBytes)) memory
      tasks   \(overview.taskCounts.running) running, \(overview.taskCounts.pending) pending in \
      \(Amounts.count(Int(overview.activeJobCount), "job")), policy \(overview.queueOrder.shown)

      """
  }
}
