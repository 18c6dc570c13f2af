package import ReeveModel

/// Reservation for the first task that doesn't fit, used for EASY backfilling.
///
/// Source: A. Mu'alem and D. Feitelson, "Utilization, Predictability, Workloads, and User Runtime Estimates
/// in Scheduling the IBM SP2 with Backfilling", IEEE TPDS 12(6), 2001. This version handles several
/// resources, not only processors.
package struct BackfillReservation: Equatable, Sendable {
  /// Latest time at which the task fits (shadow time). All others must keep their time limits.
  package let start: Instant
  /// Resources that are still free at `start` beside the reserved task.
  package private(set) var spare: Resources

  package init(start: Instant, spare: Resources) {
    self.start = start
    self.spare = spare
  }

  /// Whether a task can start now without delaying the reserved one.
  ///
  /// The task must end before `start` or fit into `spare`.
  package func admits(_ resources: Resources, until end: Instant) -> Bool {
    end <= start || resources.fits(in: spare)
  }

  /// Updates `spare` when an admitted task starts.
  package mutating func take(_ resources: Resources, until end: Instant) {
    if end > start { spare -= resources }
  }
}

/// Latest end of each running task, with the resources that it frees.
package struct ReleaseTimeline: Sendable {
  package struct ExpectedRelease: Sendable {
    package var at: Instant
    package var resources: Resources

    package init(at: Instant, resources: Resources) {
      self.at = at
      self.resources = resources
    }
  }

  /// Sorted by time.
  private var ends: [ExpectedRelease] = []

  package init(_ ends: [ExpectedRelease] = []) { self.ends = ends.sorted { $0.at < $1.at } }

  package mutating func add(_ resources: Resources, at end: Instant) {
    ends.insert(ExpectedRelease(at: end, resources: resources), at: ends.partitioningIndex { $0.at > end })
  }

  /// Removes a task that has ended at its planned time or earlier.
  package mutating func remove(_ resources: Resources, at end: Instant) {
    let first = ends.partitioningIndex { $0.at >= end }
    guard let place = ends[first...].firstIndex(where: { $0.resources == resources }) else { return }
    assert(ends[place].at == end, "\(resources) are not planned to end at \(end)")
    ends.remove(at: place)
  }

  /// Makes a reservation for a task that doesn't fit into the free resources.
  /// - Returns: `nil` if the task wouldn't fit even after all others have ended.
  package func reservation(for wanted: Resources, free: Resources) -> BackfillReservation? {
    var free = free
    for i in ends.indices {
      free += ends[i].resources
      // Tasks that end at the same time count together.
      let isLast = i + 1 == ends.count || ends[i + 1].at > ends[i].at
      if isLast, wanted.fits(in: free) { return BackfillReservation(start: ends[i].at, spare: free - wanted) }
    }
    return nil
  }
}
