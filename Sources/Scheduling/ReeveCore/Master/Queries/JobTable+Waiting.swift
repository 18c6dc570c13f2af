import ReeveModel

extension JobTable {
  /// The oldest job of each user, followed by the others.
  func pendingJobs() -> [JobNumber] {
    var heads = [JobNumber]()
    var remaining = counts.pending
    var i = jobs.count
    // The search ends at the oldest job that waits.
    while remaining > 0, i > 0 {
      i -= 1
      let pending = jobs[i].counts.pending
      if pending > 0 { heads.append(jobs[i].head) }
      remaining -= pending
    }
    var users = Set<UserNumber>()
    var first = [JobNumber]()
    var others = [JobNumber]()
    for head in heads.sorted() where head != first.last && head != others.last {
      if users.insert(user(of: head)).inserted { first.append(head) } else { others.append(head) }
    }
    return first + others
  }

  /// Prefers queued tasks that aren't held, because the others mostly wait for them.
  func firstPendingTask(of head: JobNumber) -> TaskNumber? {
    guard
      let state = [TaskState.queued, .assigned, .blocked].first(where: { counts(of: head)[$0] > 0 }),
      let part = parts(of: head).first(where: { self[$0].counts[state] > 0 })
    else { return nil }
    let job = self[part]
    var index = 0
    var firstHeld = TaskNumber?.none
    while index < job.count {
      let run = job.states.run(in: index..<job.count)
      if run.state == state, !run.isHeld { return job.task(index) }
      if run.state == state, firstHeld == nil { firstHeld = job.task(index) }
      index = run.indices.upperBound
    }
    return firstHeld
  }
}
