import HeapModule
package import ReeveCore
package import ReeveModel

/// Whether tasks may start before an earlier task that doesn't fit.
package enum BackfillMode: Sendable {
  case never
  /// Only if the earlier task isn't delayed.
  case backfill
  /// Whenever they fit.
  case always
}

/// Decides which tasks of a job log start in a pool whose free resources can be used together.
///
/// Clusters don't use it. Their master chooses a rack for each task, and the rack a node.
package struct PoolScheduler: Sendable {
  package private(set) var free: Resources
  private let backfillMode: BackfillMode
  private var planned = ReleaseTimeline()

  package init(_ total: Resources, backfillMode: BackfillMode) {
    free = total
    self.backfillMode = backfillMode
  }

  /// Frees the resources of an ended task. `end` is its latest planned end.
  package mutating func end(_ resources: Resources, planned end: Instant) {
    free += resources
    if backfillMode == .backfill { planned.remove(resources, at: end) }
  }

  /// Starts tasks from the front of the queue, and then later ones that may overtake.
  /// - Parameters:
  ///   - queue: ready tasks.
  ///   - now: current time.
  ///   - place: places a task that fits into the total. `false`: no single node has enough free resources.
  /// - Returns: The started tasks, in the order of their start.
  package mutating func pass(
    over queue: inout ReadyQueue,
    at now: Instant,
    place: (TaskNumber) -> Bool
  ) -> [TaskNumber] {
    var started: [TaskNumber] = []
    while let run = queue.first, run.resources.fits(in: free), place(run.front.first) {
      started += start(run, of: &queue, at: now)
    }
    guard backfillMode != .never, let head = queue.first else { return started }
    return started + overtake(head, in: &queue, at: now, place)
  }

  private mutating func start(
    _ run: ReadyQueue.LaneRun,
    of queue: inout ReadyQueue,
    at now: Instant
  ) -> [TaskNumber] {
    let (resources, end) = (run.resources, now.end(after: run.limit))
    free -= resources
    if backfillMode == .backfill { planned.add(resources, at: end) }
    return queue.accept(run, count: 1) { _, _ in true }
  }

  private mutating func overtake(
    _ head: ReadyQueue.LaneRun,
    in queue: inout ReadyQueue,
    at now: Instant,
    _ place: (TaskNumber) -> Bool
  ) -> [TaskNumber] {
    var reservation =
      backfillMode == .backfill
      ? planned.reservation(for: head.resources, free: free) : nil
    var started: [TaskNumber] = []
    // Free resources only shrink in a pass. So a lane is skipped once its first task can't start.
    func mayStart(_ run: ReadyQueue.LaneRun) -> Bool {
      let resources = run.resources
      return resources.fits(in: free)
        && reservation?.admits(resources, until: now.end(after: run.limit)) ?? true
    }
    var candidates = Heap(queue.runs.filter { $0.place != head.place && mayStart($0) })
    while let candidate = candidates.popMin() {
      guard let run = queue.run(at: candidate.place), mayStart(run) else { continue }
      // The user's share has grown, so tasks of other users may come first.
      guard run <= candidate else {
        candidates.insert(run)
        continue
      }
      guard place(run.front.first) else { continue }
      reservation?.take(run.resources, until: now.end(after: run.limit))
      started += start(run, of: &queue, at: now)
      if let next = queue.run(at: run.place) { candidates.insert(next) }
    }
    return started
  }
}

extension Instant {
  /// End of a task that starts now. Without a limit, this is the latest possible time.
  fileprivate func end(after limit: TimeSpan?) -> Instant {
    limit.map { self + $0 } ?? Instant(microseconds: .max)
  }
}
