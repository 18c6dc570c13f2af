import GRPCCore
import ReeveAPI
package import ReeveClient
package import ReeveJobFile
import ReeveModel
import SwiftProtobuf

/// The nodes, pools and roles of a cluster, as far as a request depends on them.
package struct ClusterInventory: Sendable {
  let nodes: [Reeve_Api_V1_Node]
  private let pools: [Reeve_Api_V1_PoolSpec]
  /// Empty: the cluster has no roles of its own, so accounts are only labels.
  let accounts: Set<String>

  package init(for request: SlurmRequest, _ client: ClusterClient) async throws {
    try await self.init(client, needsNodes: request.dependsOnNodes, needsAccounts: request[.account] != nil)
  }

  /// Makes all calls at once, so that they take one round trip.
  init(_ client: ClusterClient, needsNodes: Bool, needsAccounts: Bool) async throws {
    async let nodes = needsNodes ? client.nodes() : []
    async let pools =
      needsNodes ? client.call { try await $0.cluster.listPools(.init(), options: $0.options).pools } : []
    accounts = needsAccounts ? try await Self.accounts(client) : []
    self.nodes = try await nodes
    self.pools = try await pools.filter { !$0.removed }.map(\.spec)
  }

  static func accounts(_ client: ClusterClient) async throws -> Set<String> {
    let builtIn: Set = [Role.batchName, "default"]
    let roles: [String] = try await client.allPages { token, services in
      let page = try await services.cluster.listRoles(
        .with { $0.pageToken = token },
        options: services.options
      )
      return (page.roles.map(\.name), page.nextPageToken)
    }
    return builtIn.isSuperset(of: roles) ? [] : builtIn.union(roles)
  }

  /// Whether enough nodes, or enough machines of one pool, would suit the task if they were empty.
  func canHold(_ template: TaskTemplate, in partitionList: String?) -> Bool {
    let lists = (nodes.map(\.attributes) + pools.map(\.attributes)).compactMap {
      $0[AttributeConstraint.partitionAttribute]
    }
    let names = [partitionList ?? SlurmVariable.defaultPartition].splitAtCommas
    var task = template
    if Set(lists.splitAtCommas).isSuperset(of: names) {
      task.constraints.append(AttributeConstraint(AttributeConstraint.partitionAttribute, in: names))
    }
    let groups = Dictionary(grouping: nodes.filter { $0.state != .lost && $0.suits(task) }) {
      task.sameRack ? $0.rack : ""
    }
    if groups.values.contains(where: { $0.count >= task.nodes }) { return true }
    return pools.contains { pool in
      var machine = Reeve_Api_V1_Node()
      machine.total = pool.resources
      machine.customResources = pool.customResources
      machine.attributes = pool.attributes.merging(["pool": pool.name]) { $1 }
      return pool.maxMachines >= task.nodes && machine.suits(task)
    }
  }
}

extension Reeve_Api_V1_Node {
  /// The disk and the time left aren't compared, because more nodes wouldn't lower these needs.
  fileprivate func suits(_ task: TaskTemplate) -> Bool {
    guard (total.cpus * 1_000).rounded() >= Double(task.resources.cpuMillis),
      total.memoryBytes >= task.resources.memory,
      task.placement.units.allSatisfy({ customResources[$0.name, default: 0] >= $0.count })
    else { return false }
    return task.constraints.allSatisfy { rule in
      let text = ["node": name, "rack": rack][rule.attribute] ?? attributes[rule.attribute] ?? ""
      let isListed = text.split(separator: ",").contains { rule.values.contains(String($0)) }
      return rule.isAboutTimeLeft || isListed != rule.isNegated
    }
  }
}
