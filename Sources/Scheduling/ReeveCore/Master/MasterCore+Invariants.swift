import OrderedCollections
import ReeveModel

extension MasterCore {
  /// Describes each inconsistency between the tables of this core. Empty: all tables agree.
  ///
  /// Call this only after a whole turn, as the simulator does.
  /// - Complexity: O(*n*), where *n* is the size of the whole state.
  package func violations() -> [String] {
    var found: [String] = []
    var waiting = [Int](repeating: 0, count: cluster.state.registry.racks.count)
    var running = waiting
    var assigned = [Resources](repeating: .zero, count: waiting.count)
    var used: [UserNumber: ResourceSet] = [:]
    for (task, attempt) in cluster.state.active {
      let rack = attempt.rack.index - 1
      if attempt.hasStarted { running[rack] += 1 } else { waiting[rack] += 1 }
      assigned[rack] += cluster.state.templates[attempt.template.index].resources
      let user = cluster.state.jobs.user(of: attempt.job)
      used[user, default: .zero] += cluster.state.templates[attempt.template.index].shape.amounts
      let state = cluster.state.state(of: task)
      if state != (attempt.hasStarted ? .running : .assigned) {
        found.append("task \(task) is \(state.map { "\($0)" } ?? "unknown") with attempt \(attempt.attempt)")
      }
    }
    if leadership.isLeading, membership.scaler.table != cluster.state.pools.table {
      found.append("the scaler's pools differ from the journaled ones")
    }
    var counts = TaskCounts()
    for job in cluster.state.jobs.jobs {
      counts += job.counts
      found += violations(of: job)
    }
    if counts != cluster.state.jobs.counts {
      found.append("all jobs together count \(cluster.state.jobs.counts), have \(counts)")
    }
    let open = cluster.state.jobs.jobs.count { $0.head == $0.number && !cluster.state.jobs.isOver($0.head) }
    if open != cluster.state.jobs.openCount {
      found.append("\(open) jobs are open, \(cluster.state.jobs.openCount) are counted")
    }
    let active = counts[.assigned] + counts[.running]
    if active != cluster.state.active.count {
      found.append("\(active) tasks are active, \(cluster.state.active.count) are known")
    }
    for (i, rack) in cluster.state.registry.racks.enumerated()
    where rack.waitingCount != waiting[i] || rack.runningCount != running[i] || rack.assigned != assigned[i] {
      found.append("rack \(rack.name) counts \(rack), has \(waiting[i]) waiting, \(running[i]) running")
    }
    for user in cluster.state.jobs.users.all
    where cluster.state.jobs.users[user].used != used[user] ?? .zero {
      found.append("user \(user) has \(cluster.state.jobs.users[user]), and tasks of \(used[user] ?? .zero)")
    }
    for (task, _) in cluster.state.retryStates where cluster.state.state(of: task)?.isTerminal ?? true {
      found.append("task \(task) has ended, and its setbacks are kept")
    }
    for (task, _) in cluster.state.outputs where cluster.state.state(of: task) != .succeeded {
      found.append("task \(task) has not ended well, and what it has set is kept")
    }
    return found + sharingViolations() + priorityViolations() + reservationViolations()
  }

  /// Checks that each pending reservation of the queue has a ready task. Otherwise tasks that fit would wait
  /// for nothing.
  private func reservationViolations() -> [String] {
    // The allocator doesn't run in these cases.
    guard leadership.isLeading, !leadership.isDiskLow, queue.pending.isEmpty else { return [] }
    let keys =
      allocator.plan.nodesByRequest.keys
      + allocator.reservations.pending.map { AllocationRequest.RequestKey(name: $0.name, lane: $0.lane) }
    return keys.compactMap { key in
      guard let lane = key.lane else { return nil }
      if let run = queue.ready.run(at: lane), run.shape == key.name.shape {
        let readiness = queue.readiness(as: run.shape, in: cluster)
        if queue.ready.tasks(at: lane).firstTasks(.max).contains(where: { readiness.isReady($0.first, $0) }) {
          return nil
        }
      }
      return "room is kept for shape \(key.name.shape), which no task needs"
    }
  }

  /// Compares the incrementally updated inherited priorities with those of the whole graph.
  private func priorityViolations() -> [String] {
    guard leadership.isLeading, cluster.state.policy.looksAtPriorities else { return [] }
    var fresh = InheritedPriorities()
    fresh.rebuild(from: cluster.state)
    return cluster.state.jobs.jobs.flatMap { job in
      (0..<job.count).compactMap { place in
        let known = queue.factors.priorities.value(at: place, of: job)?.priority
        guard !job.states[place].isTerminal, known != fresh.value(at: place, of: job)?.priority else {
          return nil
        }
        return "task \(place) of \(job.spec.id) inherits \(known.map { "\($0)" } ?? "nothing")"
      }
    }
  }

  /// Checks the use and offers of frameworks, and the charges of their slices.
  private func sharingViolations() -> [String] {
    var used = cluster.state.frameworks.rows.map { _ in ResourceSet.zero }
    for attempt in cluster.state.active.values {
      let framework = cluster.state.jobs[attempt.job].framework
      used[framework.index] += cluster.state.templates[attempt.template.index].shape.amounts
    }
    var offered = used.map { _ in ResourceSet.zero }
    var charged: [UInt64: Int] = [:]
    for row in allocator.offers.rows.values {
      offered[row.framework.index] += cluster.shapes.amounts(of: row.shape) * row.count
      // The free resources that a rack reports already exclude its reservations for pinned slices.
      if let charges = row.charges { charged[charges] = row.count }
    }
    for row in allocator.reservations.rows.values where !row.isOffered {
      offered[row.framework.index] += cluster.shapes.amounts(of: row.shape)
    }
    var found: [String] = []
    for i in used.indices {
      let number = FrameworkNumber(UInt32(i))
      if used[i] != cluster.state.frameworks[number].used { found.append("framework \(i) uses \(used[i])") }
      if leadership.isLeading, offered[i] != frameworks[number].offered {
        found.append("framework \(i) is offered \(offered[i])")
      }
    }
    for charge in cluster.nodes.racks.flatMap(\.charges) {
      if case .slices(let number) = charge.owner { charged[number, default: 0] -= charge.count }
    }
    if charged.values.contains(where: { $0 != 0 }) { found.append("the charges differ from the open offers") }
    return found
  }

  private func violations(of job: Job) -> [String] {
    var found: [String] = []
    var counted = TaskCounts()
    for place in 0..<job.count {
      let state = job.states[place]
      counted[state] += 1
      if state == .blocked, cluster.state.isReady(place, of: job.number) {
        found.append("task \(place) of \(job.spec.id) is blocked and waits for nothing")
      }
    }
    if job.counts != counted { found.append("job \(job.spec.id) counts \(job.counts), has \(counted)") }
    var fresh = job
    fresh.recountUnmet(externalUnmet: cluster.state.externalUnmet(of: job))
    if fresh.unmet != job.unmet {
      found.append("job \(job.spec.id) waits for \(job.unmet), not \(fresh.unmet)")
    }
    if job.counts.total != job.spec.count {
      found.append("job \(job.spec.id) has lost tasks: \(job.counts)")
    }
    if (job.counts.unfinished == 0) != (job.ended != .none) {
      found.append("job \(job.spec.id) ended at \(job.ended) with \(job.counts.unfinished) unfinished")
    }
    if let open = cluster.state.jobs.open(job.number) { found += violations(of: open, job.spec.id) }
    return found
  }

  private func violations(of open: OpenJob, _ id: JobID) -> [String] {
    var (counted, found) = (TaskCounts(), [String]())
    for part in open.parts { counted += cluster.state.jobs[part].counts }
    if counted != open.counts { found.append("open job \(id) counts \(open.counts), has \(counted)") }
    if open.isOver != (open.ended != .none) {
      found.append("open job \(id) ended at \(open.ended) with \(counted.unfinished) unfinished")
    }
    return found
  }
}
