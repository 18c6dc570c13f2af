package import ReeveAPI
import ReeveModel

/// The summary of a cluster, for scripts and at the top of `reeve top`.
package struct OverviewSheet: Sendable {
  private let overview: Reeve_Api_V1_Overview
  private let usages: [Reeve_Api_V1_NodeUsage]

  package init(_ overview: Reeve_Api_V1_Overview, nodes: [Reeve_Api_V1_Node]) {
    self.overview = overview
    // Each node measures its whole machine, so nodes on one machine count once.
    var hosts: Set<String> = []
    let measured = nodes.filter { $0.state == .up && $0.hasUsage }
    usages = measured.filter { hosts.insert($0.host).inserted }.map(\.usage)
  }

  /// Empty: no node has measured its load.
  private var measuredLine: String {
    guard !usages.isEmpty else { return "" }
    let cpus = Amounts.cpus(usages.reduce(0) { $0 + $1.cpus }.millis)
    let memory = Amounts.size(usages.reduce(0) { $0.saturatingAdd($1.memoryBytes) })
    return "in use    \(cpus) CPUs, \(memory) memory\n"
  }

  /// A summary for people.
  package var text: String {
    let amounts = overview.occupancy.resources.filter { $0.name != "disk" || $0.reserved > 0 }
    return """
      nodes     \(overview.upNodeCount) of \(overview.nodeCount) up
      reserved  \(amounts.map(\.text).joined(separator: ", "))
      \(measuredLine)tasks     \(overview.taskCounts.running) running, \(overview.taskCounts.pending) pending in \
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
