import ReeveModel

// Checks that the components of the rack agree. The simulator runs these checks after each step.
extension RackCore {
  func disagreements() -> [String] {
    roomDisagreements() + extrasDisagreements() + backlogDisagreements() + payloadDisagreements()
  }

  /// A node's free resources must be its total less its attempts, strays and granted reservations.
  private func roomDisagreements() -> [String] {
    var usedResources = nodes.rooms.map { _ in Resources.zero }
    var count = nodes.rooms.map { _ in 0 }
    attempts.forEachHeld { row in
      usedResources[row.node] += row.resources
      count[row.node] += 1
    }
    for stray in attempts.strays {
      usedResources[stray.node] += stray.resources
      count[stray.node] += 1
    }
    var preemptors = nodes.rooms.map { _ in 0 }
    for row in reservations.rows {
      guard let node = row.node else { continue }
      if row.isGranted { usedResources[node] += row.resources } else { preemptors[node] += 1 }
    }
    return nodes.indices.compactMap { node in
      let room = nodes.rooms[node]
      guard nodes[node].preemptors == preemptors[node] else {
        return "node \(room.number): \(nodes[node].preemptors) preemptors, not \(preemptors[node])"
      }
      guard room.free + usedResources[node] != room.total || nodes[node].running != count[node] else {
        return nil
      }
      return
        "node \(room.number): \(room.free) free of \(room.total), \(count[node]) hold \(usedResources[node])"
    }
  }

  /// Each owner must hold resources on the node of its extras.
  private func extrasDisagreements() -> [String] {
    guard !nodes.extras.isEmpty else { return [] }
    var holders: Set<ExtrasOwner> = []
    attempts.forEachHeld { holders.insert(.attempt($0.name.attempt, node: $0.node)) }
    for stray in attempts.strays { holders.insert(.attempt(stray.attempt, node: stray.node)) }
    for case let (row, node?) in reservations.rows.map({ ($0, $0.node) }) where row.isGranted {
      holders.insert(.reservation(row.id, node: node))
    }
    let idle = Set(nodes.extras.keys).subtracting(holders)
    return idle.isEmpty ? [] : ["extras without room: \(idle)"]
  }

  /// The backlog must contain exactly the waiting attempts.
  private func backlogDisagreements() -> [String] {
    let waiting = attempts.all.filter { $0.row.phase == .waiting }.map(\.index)
    return waiting == backlog.indices.sorted() ? [] : ["backlog \(backlog.indices), waiting \(waiting)"]
  }

  /// The use counts of payloads, templates and inputs must match the unstarted launches.
  private func payloadDisagreements() -> [String] {
    let payloadNeeds = launches.payloads.needs
    let templateUses = launches.templates.useCounts
    var loads = payloadNeeds.map { _ in 0 }
    var useCounts = templateUses.map { _ in 0 }
    var readerCounts = locality.catalogue.useCounts.map { _ in 0 }
    var expected: [Int: Int] = [:]
    for (_, row) in attempts.all {
      guard let payload = row.payload else { continue }
      let inputs = locality.catalogue.count(of: payload.inputs)
      if row.phase == .sent, inputs > 0 { expected[row.node, default: 0] += inputs }
      loads[payload.batchIndex] += 1
      useCounts[payload.template.index] += 1
      if let inputs = payload.inputs.index { readerCounts[inputs] += 1 }
    }
    return (loads == payloadNeeds ? [] : ["payloads are needed \(loads), not \(payloadNeeds)"])
      + (useCounts == templateUses ? [] : ["templates are used \(useCounts), not \(templateUses)"])
      + (readerCounts == locality.catalogue.useCounts
        ? [] : ["inputs are read \(readerCounts), not \(locality.catalogue.useCounts)"])
      + (expected == locality.catalogue.expected
        ? [] : ["nodes expect \(expected) inputs, not \(locality.catalogue.expected)"])
  }
}
