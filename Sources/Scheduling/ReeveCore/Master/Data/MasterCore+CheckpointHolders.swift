package import ReeveModel

/// Nodes that may have checkpoints of a task, because agents keep copies for each other.
package struct CheckpointHolders: Equatable, Sendable {
  package struct Holder: Equatable, Sendable {
    package var node: String
    /// Address of the agent, as `node@host:port`. Empty: the node hasn't reported yet.
    package var address: String
  }

  /// Nodes without the one that asked. The next copy should go to the first.
  package var holders: [Holder] = []
  /// Whether copies may exist, because the task had an earlier attempt.
  package var mayHaveCopies = false
  /// Time for which unchanged checkpoints are kept. `nil`: forever, because the task hasn't ended or is
  /// unknown.
  package var keptFor: TimeSpan?
}

// Rendezvous hashing (Thaler and Ravishankar, 1998) chooses the nodes. So no list of copies is needed.
//
// Each node has a weight for each task, and the heaviest nodes hold the copies. The result is the same for
// saving and for searching. A node that joins or leaves moves the others by one position at most.
extension MasterCore {
  /// Number of nodes to search. A copy may be on a lower one if nodes have joined since.
  private static let holdersMax = 12
  /// Number of additional nodes from other racks than that of the first.
  private static let farHoldersMax = 4

  func holders(of task: TaskNumber, for asker: String) -> CheckpointHolders {
    let askerNode = cluster.state.registry.node(named: asker)
    let ranked = rankedNodes(for: task, among: cluster.fileKeepers)
    // Nodes of earlier attempts are included, because the last checkpoint may not have been copied.
    let formerNodes = (cluster.state.retryStates[task]?.pastAttempts ?? []).map(\.node).filter {
      cluster.mayKeepFiles($0)
    }
    let rack = askerNode.map { cluster.state.registry[$0].rack }
    // Nodes of other racks come first, then the asking node's rack, then drained and interrupted nodes.
    let nodesWithTier = ranked.map { node in
      let isDrained = cluster.state.registry.drains[node] != nil || cluster.interruption(of: node) != nil
      return (node, isDrained ? 2 : cluster.state.registry[node].rack == rack ? 1 : 0)
    }
    let orderedNodes = (0...2).flatMap { step in nodesWithTier.filter { $0.1 == step }.map(\.0) }
    var holderNodes: Set<NodeNumber> = askerNode.map { [$0] } ?? []
    return CheckpointHolders(
      holders: (orderedNodes + formerNodes).filter { holderNodes.insert($0).inserted }.map { node in
        let nodeEntry = cluster.state.registry[node]
        return CheckpointHolders.Holder(
          node: nodeEntry.name,
          address: cluster.racks[nodeEntry.rack].nodes[node]?.address ?? ""
        )
      },
      mayHaveCopies: cluster.state.retryStates[task] != nil || hasRetriedEndedTasks(task),
      keptFor: keptFor(task)
    )
  }

  /// Whether the task's job was retried by a user. The number of earlier attempts is then unknown.
  private func hasRetriedEndedTasks(_ task: TaskNumber) -> Bool {
    cluster.state.jobs.number(of: task).map { cluster.state.jobs[$0].hasRetriedEndedTasks } ?? false
  }

  /// Users may retry a failed or cancelled task for as long as its job has files.
  private func keptFor(_ task: TaskNumber) -> TimeSpan? {
    guard let state = cluster.state.state(of: task) else {
      return task < cluster.state.jobs.nextTask ? settings.keepFinished : nil
    }
    guard state.isTerminal else { return nil }
    return state == .succeeded ? .zero : settings.keepFinished
  }

  /// Heaviest nodes for a task, followed by the heaviest ones of other racks.
  ///
  /// The latter are in other racks than the first node. So each agent finds a holder outside its own rack, if
  /// there is one.
  func rankedNodes(for task: TaskNumber, among keepers: [NodeNumber]) -> [NodeNumber] {
    var seedMixer = SeededRandom(task.rawValue)
    let seed = seedMixer.next()
    let weights = keepers.map { node in
      var weight = SeededRandom(seed ^ UInt64(node.rawValue))
      return (node: node, weight: weight.next())
    }
    let nearNodes = weights.heaviest(Self.holdersMax)
    guard let first = nearNodes.first else { return [] }
    let rack = cluster.state.registry[first].rack
    return nearNodes
      + weights.filter { cluster.state.registry[$0.node].rack != rack }.heaviest(Self.farHoldersMax)
  }
}

extension Sequence<(node: NodeNumber, weight: UInt64)> {
  /// Nodes with the highest weights, found in one pass.
  fileprivate func heaviest(_ count: Int) -> [NodeNumber] {
    var heaviestNodes: [(node: NodeNumber, weight: UInt64)] = []
    for candidate in self
    where heaviestNodes.count < count || heaviestNodes[count - 1].weight < candidate.weight {
      heaviestNodes.insert(
        candidate,
        at: heaviestNodes.firstIndex { $0.weight < candidate.weight } ?? heaviestNodes.count
      )
      if heaviestNodes.count > count { heaviestNodes.removeLast() }
    }
    return heaviestNodes.map(\.node)
  }
}
