import ReeveModel

extension MasterCore {
  /// Moves ready tasks into the queue, at most `piecesMax` pieces per turn.
  ///
  /// A change of the policy requeues all tasks. Without the limit, other requests would wait meanwhile.
  mutating func enqueueReadyTasks(at now: Now) {
    allocator.refreshNodes(at: now.boot, &cluster)
    if !queue.readersByProducer.isEmpty { releaseReaders() }
    for task in queue.retryDue(at: now.boot) { markChanged(task) }
    queue.beginDue(atMost: settings.piecesMax, in: cluster.state, at: now)
    if !queue.shareWaits.isEmpty { enqueueAgain(queue.shareWaits.takeDue(in: cluster, at: now.boot)) }
    if !queue.pending.isEmpty { allocator.noteChange() }
    for tasks in queue.enqueuePending(atMost: settings.piecesMax, in: &cluster, at: now) {
      frameworks[tasks.framework].returned.add(tasks.run, shape: tasks.shape)
    }
  }

  /// Lets the queued tasks of jobs pass the checks of the queue again.
  mutating func enqueueAgain(_ jobs: [JobNumber]) {
    let queued = jobs.flatMap { job in
      state.jobs[job].runs(in: 0..<state.jobs[job].count) { state, isHeld in state == .queued && !isHeld }
    }
    guard !queued.isEmpty else { return }
    dequeue(queued)
    queue.pending += queued
  }

  /// Removes tasks from the queue that have ended or are held, or that will be enqueued again.
  ///
  /// Otherwise they would be counted, and racks would keep room for them.
  mutating func dequeue(_ runs: [TaskRange]) {
    let removedRanges = runs.sorted { $0.first < $1.first }
    queue.ready.remove(removedRanges, of: cluster.state.jobs.owners(of: removedRanges))
    allocator.releaseUnneededLimits(queue.ready)
    frameworks.removeReturned(removedRanges)
  }

  /// Removes the tasks from the queue that an entry has blocked again, and returns them.
  mutating func dequeueBlocked(among queued: [TaskRange]) -> [TaskRange] {
    let blocked = runs(queued) { state, _ in state == .blocked }
    guard !blocked.isEmpty else { return [] }
    dequeue(blocked)
    queue.releaseEnded(blocked, in: &cluster)
    return blocked
  }

  /// Rebuilds the queue from the state. Called when this master becomes the leader, and when the policy
  /// changes.
  mutating func rebuildQueue(at now: Now) {
    queue.rebuild(from: cluster.state, at: now)
    frameworks.clearReturned()
    data.windows = [:]
    allocator.releaseClaims { _ in true }
    allocator.abandonPass()
  }
}
