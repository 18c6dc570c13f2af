import OrderedCollections
import ReeveModel

extension AllocatorView {
  func searchViolations() -> [String] {
    allocator.suitability.violations(among: cluster.nodes, cluster.shapes)
  }

  /// Checks that each pending reservation of the queue has a ready task. Otherwise tasks that fit would wait
  /// for nothing.
  func reservationViolations() -> [String] {
    // The allocator hasn't seen all tasks in these cases.
    guard leadership.isLeading, !leadership.isDiskLow, queue.pending.isEmpty, allocator.isSettled
    else { return [] }
    let keys =
      Array(allocator.claims.nodesByRequest.keys)
      + allocator.reservations.pending.map { $0.name }
    return keys.compactMap { key in
      guard let lane = key.lane else { return nil }
      if let run = queue.ready.run(at: lane), run.shape == key.shape {
        let readiness = queue.readiness(as: run.shape, in: cluster)
        if queue.ready.tasks(at: lane).firstTasks(.max).contains(where: { readiness.isReady($0.first, $0) }) {
          return nil
        }
      }
      return "room is kept for shape \(key.shape), which no task needs"
    }
  }

  /// Checks the use and offers of frameworks, and the charges of their slices.
  func sharingViolations() -> [String] {
    var usageByFramework = [ResourceSet](repeating: .zero, count: cluster.state.frameworks.next.index)
    for (task, attempt) in cluster.state.active {
      let framework = cluster.state.jobs[attempt.job].framework
      usageByFramework[framework.index] += cluster.state.resources(of: task, attempt)
    }
    var offered = usageByFramework.map { _ in ResourceSet.zero }
    var chargedCounts: [UInt64: Int] = [:]
    for row in allocator.offers.rows.values {
      offered[row.framework.index] += cluster.shapes.amounts(of: row.shape) * row.count
      // The free resources that a rack reports already exclude its reservations for pinned slices.
      if let charges = row.charges { chargedCounts[charges] = row.count }
    }
    for row in allocator.reservations.rows.values where !row.isOffered {
      offered[row.framework.index] += cluster.shapes.amounts(of: row.shape)
    }
    var violations: [String] = []
    for number in cluster.state.frameworks.live where leadership.isLeading && number != .batch {
      if allocator.reservations.count(of: number)
        != allocator.reservations.rows.values.count(where: { $0.framework == number })
      {
        violations.append("the reservations of framework \(number) are miscounted")
      }
    }
    for i in cluster.state.frameworks.rows.numbers {
      let number = FrameworkNumber(UInt32(i))
      if usageByFramework[i] != cluster.state.frameworks[number].used {
        violations.append("framework \(i) uses \(usageByFramework[i])")
      }
      if leadership.isLeading, offered[i] != frameworks[number].offered {
        violations.append("framework \(i) is offered \(offered[i])")
      }
    }
    for charge in cluster.nodes.racks.flatMap(\.charges) {
      if case .slices(let number) = charge.owner { chargedCounts[number, default: 0] -= charge.count }
    }
    if chargedCounts.values.contains(where: { $0 != 0 }) {
      violations.append("the charges differ from the open offers")
    }
    return violations
  }
}
