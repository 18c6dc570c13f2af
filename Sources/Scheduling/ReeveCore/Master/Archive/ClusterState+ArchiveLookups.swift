import ReeveModel

extension ClusterState {
  /// Leaves out the jobs that are present, and joins the additions of each job. Each insertion visits all jobs.
  func insertions(of sortedJobs: [ArchivedJob]) -> [ArchivedJob] {
    let wholeJobs = sortedJobs.filter { !$0.isAddition && !jobs.has($0.head) }
    var additions: [JobNumber: ArchivedJob] = [:]
    // An addition that has returned and left again with its job is in two rows.
    var names = Set(wholeJobs.flatMap(\.additionNames))
    for job in sortedJobs where job.isAddition && !jobs.has(job.number) {
      guard names.insert(job.additionNames[0]).inserted else { continue }
      if additions[job.head]?.append(job) == nil { additions[job.head] = job }
    }
    return wholeJobs + additions.values.sorted { $0.head < $1.head }
  }

  /// Adds the matches of a query. Additions can have an ID that has since passed to another job.
  mutating func insert(_ sortedJobs: [ArchivedJob], namedAsIn current: JobTable) {
    for job in insertions(of: sortedJobs) {
      insert(job)
      if current.has(job.head), current[job.head].spec.id != jobs[job.head].spec.id {
        jobs.renumber(job.head)
      }
    }
  }

  func missingJobs(of event: MasterEvent) -> MissingJobs {
    var missing = MissingJobs(in: jobs)
    switch submission(in: event.unrestricted) {
    case .submitted(_, let spec, _): missing.add(spec)
    case .ordered(_, let command, let selectors, _):
      for selector in selectors { missing.add(selector) }
      if case .update(let update) = command { missing.add(targetsOf: update.dependencies ?? []) }
      if command.startsSeries { missing.addSeries(command, of: selectors, in: self) }
    case .frameworkSubscribed(_, let info, nil): missing.add(info.id, of: info.user)
    case .asked(_, .jobs(let filter)): missing.add(filter.job)
    case .asked(_, .tasks(let filter)): missing.add(filter)
    case .asked(_, .explain(let selector)), .followOpened(_, let selector): missing.add(selector)
    case .asked(_, .explainTask(let task)): missing.add(task)
    case .asked(_, .waitingJobs(let id, _, _)): missing.add(id)
    case .copiesWanted(_, .job(let id, _)): missing.add(id)
    case .copiesWanted(_, .parts(let id, let filter)): missing.add(filter, of: id)
    case .copiesWanted(_, .key(let key)): missing.add(key: key)
    case .copiesWanted(_, .number(let job)): missing.add(job)
    case .viewsWanted(_, let tasks): for task in tasks { missing.add(task) }
    case .watchOpened(_, let ids): for id in ids { missing.add(id) }
    default: break
    }
    return missing
  }

  func has(_ key: ArchiveKey) -> Bool {
    if case .task(let task) = key { jobs.number(of: task) != nil } else { false }
  }
}

extension ArchivedJob {
  fileprivate var additionNames: [String] {
    parts.dropFirst().map { AdditionTrait.name($0.job.spec.addition).text(in: head) }
  }
}
