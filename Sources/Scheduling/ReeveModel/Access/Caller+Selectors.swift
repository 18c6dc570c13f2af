extension TaskSelector {
  /// The jobs that the selector can mean, in order: `nightly.17` is a job, or else a task of `nightly`.
  package var possibleJobs: [JobID] {
    guard !job.isEmpty else { return [] }
    guard task == nil, let indexed = Self.indexed(job) else { return [JobID(job).plain] }
    return [JobID(job).plain, JobID(indexed.name).plain]
  }
}

extension Caller {
  /// Finds the job of a selector: the caller's own, or else the only one with that ID.
  /// - Parameters:
  ///   - selector: the selector of a request.
  ///   - owners: all users that have a job, for each of `possibleJobs`.
  /// - Returns: `nil` if no job matches.
  /// - Throws: if only other users have the ID, and more than one.
  package func job(of selector: TaskSelector, owners: [JobID: [String]]) throws(Refusal) -> (
    id: JobID, owner: String
  )? {
    let namedOwner = JobID(selector.job).owner
    let matches: [(id: JobID, owner: String)] = selector.possibleJobs.flatMap { id in
      owners[id, default: []].map { (id: id, owner: $0) }
    }
    let preferredOwner = namedOwner ?? selector.user ?? user
    if let match = matches.first(where: { $0.owner == preferredOwner }) { return match }
    guard namedOwner == nil, let first = matches.first else { return nil }
    let users = Set(matches.map(\.owner)).sorted()
    guard users.count > 1 else { return first }
    throw Refusal(
      .invalid,
      field: "job",
      "\(users.count) other users have a job \(selector.job.quoted)",
      hint: "name the owner, as in "
        + users.prefix(3).map { "\($0)@\(selector.job)" }.joined(separator: " or ")
    )
  }

  /// Adds the owner to the job of a selector, if jobs of other users match, too. See `job(of:owners:)`.
  package func resolve(_ selector: TaskSelector, owners: [JobID: [String]]) throws(Refusal) -> TaskSelector {
    guard let owner = try job(of: selector, owners: owners)?.owner,
      selector.possibleJobs.contains(where: { owners[$0, default: []].contains { $0 != owner } })
    else { return selector }
    var resolved = selector
    resolved.job = JobID(selector.job).qualified(by: owner).text
    return resolved
  }

  /// Limits a selector to the caller's own jobs. Operators don't need this.
  /// - Parameters:
  ///   - selector: the selector of a request.
  ///   - action: `readJob`, `manageJob` or `enterJob`.
  ///   - owners: all users that have a job, for each of `possibleJobs`.
  /// - Returns: a selector that matches only jobs of the caller, even if other jobs are submitted meanwhile.
  /// - Throws: if the selector names another user, a job of another user, or a job that doesn't exist.
  package func restrict(
    _ selector: TaskSelector,
    for action: AccessAction,
    owners: [JobID: [String]]
  ) throws(Refusal) -> TaskSelector {
    if !selector.job.isEmpty {
      guard let (job, owner) = try self.job(of: selector, owners: owners)
      else {
        throw Refusal(
          .notFound,
          field: "job",
          "job \(selector.job.quoted) not found",
          hint: "list all jobs with `reeve ps --all`"
        )
      }
      try authorize(action, on: job, of: owner)
      // Another user can submit a job with this ID before the core sees the selector.
      var pinned = selector
      pinned.job = JobID(selector.job).qualified(by: owner).text
      return pinned
    }
    if let other = selector.user, !may(action, owner: other) {
      throw Refusal(
        .denied,
        field: "user",
        "you are \(user.quoted), so you can't change the jobs of \(other.quoted)",
        hint: "ask their owner or an operator"
      )
    }
    var restricted = selector
    restricted.user = user
    return restricted
  }
}
