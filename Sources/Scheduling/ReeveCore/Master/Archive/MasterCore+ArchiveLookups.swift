import ReeveModel

// An event that names a missing job waits while the runtime searches the archive, as in a page fault.
//
// A query is then answered from a separate state. Any other event first brings the job back by a journal entry.
extension MasterCore {
  private static let cacheTime = TimeSpan.seconds(10)
  /// A larger job doesn't fit into one entry of the journal. Only open jobs can grow that large.
  private static let returnBytesMax = 200 << 20

  mutating func handleAfterLookup(_ event: MasterEvent, at now: Now, into effects: inout [MasterEffect]) {
    if let number = cluster.archive.lookup(before: event) {
      cluster.archive.lookups[number]?.laterEvents.append(event)
      return
    }
    let keys = missingJobs(of: event).keys
    guard !keys.isEmpty else { return dispatch(event, at: now, into: &effects) }
    guard event.isQuery, let cache = cluster.archive.cache,
      cache.keys == Set(keys) || keys.allSatisfy(cache.lookup.state.has)
    else {
      _ = lookUp(keys, for: ArchiveTracker.Lookup(event: event), into: &effects)
      return
    }
    var lookup = cache.lookup
    lookup.event = event
    if lookUp(lookup.state.missingJobs(of: event).additionKeys, for: lookup, into: &effects) { return }
    answer(lookup, at: now, into: &effects)
  }

  /// - Returns: `false` if the look-up has already tried all these keys.
  private mutating func lookUp(
    _ keys: [ArchiveKey],
    for lookup: ArchiveTracker.Lookup,
    into effects: inout [MasterEffect]
  ) -> Bool {
    var lookup = lookup
    let newKeys = keys.filter { lookup.keys.insert($0).inserted }
    guard !newKeys.isEmpty else { return false }
    let number = cluster.archive.lastLookup + 1
    cluster.archive.lastLookup = number
    cluster.archive.lookups[number] = lookup
    effects.append(.lookUp(number, newKeys))
    return true
  }

  mutating func continueLookup(
    _ number: UInt64,
    with result: Result<[ArchivedJob], Refusal>,
    isComplete: Bool,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard var lookup = cluster.archive.lookups.removeValue(forKey: number) else { return }
    let event = lookup.event
    do throws(Refusal) {
      lookup.add(try result.get())
      if lookup.isOutdated {
        lookup = ArchiveTracker.Lookup(event: event, laterEvents: lookup.laterEvents, isRepeated: true)
      }
      // A job that has returned keeps its outdated row.
      let jobs = lookup.matches.values.sorted { $0.number < $1.number }.filter {
        cluster.state.canInsert($0) && cluster.archive.forgottenAt[$0.head] == nil
      }
      // Additions can return only to their job.
      let heads = event.isQuery ? [] : jobs.map(\.head).filter { !cluster.state.jobs.has($0) }
      let relatives = (jobs.flatMap { $0.relatives } + heads).filter { lookup.matches[$0] == nil }
      if lookUp(relatives.map { .number($0) }, for: lookup, into: &effects) { return }
      if !isComplete {
        try missingJobs(of: event).checkFound(among: jobs, searched: lookup.keys, isQuery: event.isQuery)
        if case .submitted(_, let spec, _) = event.unrestricted {
          try cluster.state.checkIsNotLost(spec, among: jobs)
        }
      }
      defer { cluster.archive.forgettable = [] }
      if event.isQuery {
        lookup.state.insert(jobs, namedAsIn: state.jobs)
      } else {
        try unarchive(state.insertions(of: jobs), for: event.unrestricted, at: now.boot, into: &effects)
      }
      let keys = missingJobs(of: event).keys
      let additionKeys = event.isQuery ? lookup.state.missingJobs(of: event).additionKeys : []
      if lookUp(keys + additionKeys, for: lookup, into: &effects) { return }
      if !isComplete, !event.isQuery {
        try MissingJobs.checkNoAddition(among: keys, isAccept: event.isAccept)
      }
      if event.isQuery, !keys.isEmpty, !jobs.isEmpty || lookup.pageEnd != nil {
        if lookup.pageEnd == nil, !lookup.keys.contains(where: \.isForAdditions) {
          cluster.archive.cache = (Set(keys), lookup, now.boot + Self.cacheTime)
        }
        answer(lookup, at: now, into: &effects)
      } else {
        dispatch(event, at: now, into: &effects)
      }
    } catch { refuse(event, with: error, at: now, into: &effects) }
    resume(lookup.laterEvents, at: now, into: &effects)
  }

  /// Handles the events of one session, until one of them needs a look-up. The rest then waits for that.
  private mutating func resume(
    _ events: ArraySlice<MasterEvent>,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    var rest = events
    while let event = rest.popFirst() {
      handleAfterLookup(event, at: now, into: &effects)
      guard let number = cluster.archive.lookup(before: event) else { continue }
      cluster.archive.lookups[number]?.laterEvents = rest
      return
    }
  }

  private mutating func refuse(
    _ event: MasterEvent,
    with refusal: Refusal,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    if case .scheduleDue(let key) = event { settle(key, refusal: refusal, at: now, into: &effects) }
    guard case .frameworkSaid(let session, let request, .kill(let names)) = event.unrestricted,
      let framework = frameworks.framework(of: session)
    else { return effects += event.effects(refusedWith: refusal) }
    // Archived tasks have ended, so they must not keep the others from being killed.
    let job = jobReference(of: framework)
    var entries = EntryFinder()
    let present = names.filter {
      (try? state.select(TaskSelector(job: job, task: $0), &entries).get()) != nil
    }
    dispatch(.frameworkSaid(session, request, .kill(present)), at: now, into: &effects)
  }

  private mutating func unarchive(
    _ jobs: [ArchivedJob],
    for event: MasterEvent,
    at now: Instant,
    into effects: inout [MasterEffect]
  )
    throws(Refusal)
  {
    let heads = Set(jobs.filter { !$0.isAddition }.map(\.head))
    let jobs = jobs.filter { heads.contains($0.head) || cluster.state.jobs.has($0.head) }
    guard !jobs.isEmpty else { return }
    if leadership.isDiskLow, case .ordered(_, .forget, _, _) = event {
      return cluster.archive.forgettable = jobs
    }
    guard !leadership.isDiskLow else { throw Self.diskLow }
    if let job = jobs.first(where: { $0.parts.count > 1 && $0.wireBytesMax > Self.returnBytesMax }) {
      throw Refusal(
        .tooLarge,
        field: "job",
        "job \"\(job.parts[0].job.spec.id)\" is archived, and too large to change or to depend on",
        hint: "submit a new job with another ID"
      )
    }
    let payer = try admit(jobs, for: event)
    for job in jobs where cluster.state.canInsert(job) && (!job.isAddition || state.jobs.has(job.head)) {
      commit(.jobUnarchived(job), into: &effects)
      for number in job.rowNumbers {
        cluster.archive.payers.setPayer(payer, of: number, in: cluster.state.jobs)
      }
    }
    cluster.archive.cache = nil
    frameworks.match(cluster.state.frameworks, disconnectedSince: now)
  }

  /// Checks that new work has room for the archived jobs that it names. A repeated submission needs none.
  /// - Returns: The user that pays for the jobs. `nil`: their owners.
  private func admit(_ jobs: [ArchivedJob], for event: MasterEvent) throws(Refusal) -> String? {
    switch state.submission(in: event) {
    case .submitted(_, let spec, _):
      let first = jobs[0].parts[0].job.spec
      let isDuplicate = first.id == spec.id || !spec.key.isEmpty && first.key == spec.key
      if isDuplicate, jobs.count == 1, jobs[0].rowNumbers.count == 1, !spec.hasFiles { return nil }
      try admit(bytes: jobs.reduce(spec.submittedBytes) { $0 + $1.storedBytes }, of: spec.user)
      return spec.user
    case .frameworkSaid(let session, _, _):
      guard let framework = frameworks.framework(of: session) else { return nil }
      let user = cluster.state.frameworks[framework].info.user
      try admit(bytes: jobs.reduce(0) { $0 + $1.storedBytes }, of: user)
      return user
    case .frameworkSubscribed(_, let info, _): return info.user
    default: return nil
    }
  }

  private func missingJobs(of event: MasterEvent) -> MissingJobs {
    guard case .frameworkSaid(let session, _, let request) = event.unrestricted else {
      return state.missingJobs(of: event)
    }
    var missing = MissingJobs(in: state.jobs)
    if let framework = frameworks.framework(of: session) {
      missing.add(request, to: state.frameworks[framework].job)
    }
    return missing
  }
}
