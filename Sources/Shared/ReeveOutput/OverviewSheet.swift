package import ReeveAPI
import ReeveModel

/// The summary of a cluster, for scripts and at the top of `reeve top`.
package struct OverviewSheet: Sendable {
  private let overview: Reeve_Api_V1_Overview

  package init(_ overview: Reeve_Api_V1_Overview) { self.overview = overview }

  /// A summary for people in three lines.
  package var text: String {
    let amounts = overview.occupancy.resources.filter { $0.name != "disk" || $0.reserved > 0 }
    return """
      nodes     \(overview.upNodeCount) of \(overview.nodeCount) up
      reserved  \(amounts.map(Self.text).joined(separator: ", "))
      tasks     \(overview.taskCounts.running) running, \(overview.taskCounts.pending) pending in \
      \(Amounts.count(Int(overview.activeJobCount), "job")), policy \(overview.queueOrder.shown)

      """
  }

  private static func text(of amount: Reeve_Api_V1_ReservedAmount) -> String {
    let numbers = [amount.reserved, amount.total].map {
      ["memory", "disk"].contains(amount.name)
        ? Amounts.size(Int64(exactly: $0) ?? .max) : Amounts.cpus($0.millis)
    }
    let noun = ["cpus": "CPUs", CustomResourceAmount.gpuName: "GPUs"][amount.name] ?? amount.name
    return "\(numbers[0]) of \(numbers[1]) \(noun)"
  }
}
