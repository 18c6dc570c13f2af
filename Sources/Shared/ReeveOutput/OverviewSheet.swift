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
      reserved  \(amounts.map(\.text).joined(separator: ", "))
      tasks     \(overview.taskCounts.running) running, \(overview.taskCounts.pending) pending in \
      \(Amounts.count(Int(overview.activeJobCount), "job")), policy \(overview.queueOrder.shown)

      """
  }
}

extension Reeve_Api_V1_ReservedAmount {
  /// Such as `3 of 8 GPUs`.
  var text: String {
    let numbers = [reserved, total].map {
      ["memory", "disk"].contains(name)
        ? Amounts.size(Int64(exactly: $0) ?? .max) : Amounts.cpus($0.millis)
    }
    let noun = ["cpus": "CPUs", CustomResourceAmount.gpuName: "GPUs"][name] ?? name
    return "\(numbers[0]) of \(numbers[1]) \(noun)"
  }
}
