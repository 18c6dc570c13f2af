import ReeveModel

// Growth follows the rule of backfilling: the attempt ends before a known start, or it fits next to that task.
extension Allocator {
  /// Tells racks which memory the tasks of held nodes count on.
  mutating func announcePromisedMemory(_ cluster: inout Cluster) {
    guard holds.count > 0 || !holds.changedNodes.isEmpty else { return }
    var byRack: [RackNumber: [PromisedMemory]] = [:]
    for node in holds.nodes.members() {
      guard let row = holds[node] else { continue }
      let revision = cluster.revision(of: node)
      let planned = cluster.shapes.isGang(row.request.shape) ? holds.plan(of: row.request)?.start : nil
      if holds.promises[node]?.revision != revision || holds.promises[node]?.planned != planned {
        let memory = promisedMemory(on: node, for: row.request.shape, planned: planned, &cluster)
        holds.promises[node] = (memory, revision, planned)
      }
      if let memory = holds.promises[node]?.memory {
        byRack[cluster.nodes.rows[node].rack, default: []].append(memory)
      }
    }
    for rack in cluster.state.registry.rackList { cluster.racks.promise(byRack[rack] ?? [], on: rack) }
  }

  /// `nil`: the start is unknown, or no attempt that can grow runs beyond it.
  private mutating func promisedMemory(
    on node: Int,
    for shape: ShapeNumber,
    planned: Instant?,
    _ cluster: inout Cluster
  )
    -> PromisedMemory?
  {
    guard cluster.occupancy.mayHaveGrowth(on: cluster.nodes.rooms[node].number, cluster.state) else {
      return nil
    }
    let timeline = round.timeline(of: node, in: &cluster)
    let occupants = timeline.occupants
    let (room, needs) = (cluster.nodes.rooms[node], cluster.shapes.needs(of: shape))
    guard let start = cluster.shapes.isGang(shape) ? planned : timeline.backfillWindow(for: needs).start
    else {
      return nil
    }
    var ending: Set<AttemptID> = []
    for occupant in occupants
    where occupant.latestEnd.map({ $0 <= start }) == true || isStopping(occupant.name.task, &cluster) {
      ending.insert(occupant.name.attempt)
    }
    guard occupants.contains(where: { $0.canGrow && !ending.contains($0.name.attempt) }) else { return nil }
    return PromisedMemory(node: room.number, bytes: needs.resources.memory, ending: ending)
  }
}
