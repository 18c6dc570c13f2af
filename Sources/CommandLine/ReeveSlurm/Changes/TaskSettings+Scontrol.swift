import ReeveAPI
import ReeveClient
import ReeveJobFile
import ReeveModel
import ReeveOutput
import SwiftProtobuf

extension Reeve_Api_V1_TaskSettings {
  /// Reads a setting of `scontrol update`. `key` is in lower case.
  /// - Returns: `false` if the key is of another kind.
  mutating func read(_ key: String, _ value: String, on cluster: SlurmCluster) async throws -> Bool {
    switch key {
    case "jobname", "name": name = value
    case "comment": comment = value
    case "qos": qos = value.lowercased()
    case "partition": partition = value.nonEmpty ?? SlurmVariable.defaultPartition
    case "account":
      guard try await ClusterInventory.accounts(cluster.client()).isEmpty else {
        throw SlurmError("a job keeps its account; cancel it, and submit it again")
      }
      account = value.lowercased()
    case "starttime", "eligibletime":
      let time = try SlurmArgument(.begin, spelling: "StartTime", value: value).begin()
      beginTime.seconds = time.microseconds / 1_000_000
    case "arraytaskthrottle": maxParallel = try ScontrolChange.number(value, in: "ArrayTaskThrottle=\(value)")
    case "excnodelist": excludedNodes.names = try await Self.nodes(in: value, on: cluster)
    case "dependency":
      let list = try SlurmArgument(.dependency, spelling: "Dependency", value: value == "0" ? "" : value)
        .dependencies()
      dependencies.dependencies = list.targets.map { .init(on: $0.task, of: $0.job.text, $0.kind) }
      dependencies.singleton = list.isSingleton
    default: return false
    }
    return true
  }

  private static func nodes(in list: String, on cluster: SlurmCluster) async throws -> [String] {
    guard !list.isEmpty else { return [] }
    let nodes = try await cluster.client().nodes()
    return try HostList.expand(list).flatMap { name in
      guard let matches = nodes.excluded(by: name).nonEmpty else {
        throw SlurmError("Invalid node name specified: \(name)")
      }
      return matches.map(\.name)
    }
  }
}
