extension TaskSelector {
  /// The jobs that the selector can mean, in order: `nightly.17` is a job, or else a task of `nightly`.
  package var possibleJobs: [JobID] {
    guard !job.isEmpty else { return [] }
    guard task == nil, let indexed = Self.indexed(job) else { return [JobID(job)] }
    return [JobID(job), JobID(indexed.name)]
  }
}

extension Caller {
  /// Limits a selector to the caller's own jobs. Operators don't need this.
  /// - Parameters:
  ///   - selector: the selector of a request.
  ///   - action: `readJob` or `manageJob`.
  ///   - owners: the owners of those `possibleJobs` that exist.
  /// - Returns: a selector that matches only jobs of the caller, even if other jobs are submitted meanwhile.
  /// - Throws: if the selector names another user, a job of another user, or a job that doesn't exist.
  package func restrict(
    _ selector: TaskSelector,
    for action: AccessAction,
    owners: [JobID: String]
  ) throws(Refusal) -> TaskSelector {
    if !selector.job.isEmpty {
      guard let job = selector.possibleJobs.first(where: { owners[$0] != nil }), let owner = owners[job]
      else {
        throw Refusal(
          .notFound,
          field: "job",
          "job \(selector.job.quoted) not found",
          hint: "list all jobs with `reeve ps --all`"
        )
      }
      try authorize(action, on: job, of: owner)
      // A job keeps its ID and its owner. But another user can still submit a job called `nightly.17`.
      if job.text == selector.job { return selector }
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
