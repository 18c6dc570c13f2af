import ReeveModel

// Owners of jobs. These checks are in the core, because another user may take an ID at any time.
extension ClusterState {
  /// The owners of all jobs and frameworks with these IDs. All other fields are empty.
  func owners(of ids: [JobID]) -> [JobProgress] {
    ids.flatMap { id -> [JobProgress] in
      let frameworkJobs = frameworks.running(id).map { frameworks[$0].job }
      return (jobs.all(id) + frameworkJobs).map {
        JobProgress(id: id, user: jobs[$0].spec.user)
      }
    }
  }

  /// The ID and owner of the job of an active attempt. Empty: the attempt isn't active.
  func owners(of attempt: AttemptID) -> [JobProgress] {
    guard let active = attemptsOnNodes.first(where: { $0.attempt.attempt == attempt }) else {
      return []
    }
    let spec = jobs[active.attempt.job].spec
    return [JobProgress(id: spec.id, user: spec.user)]
  }

  /// Rejects an addition to another user's job.
  ///
  /// This also applies to operators, because all tasks of a job run as one user.
  func checkOwner(of spec: JobSpec) throws(Refusal) {
    if !spec.addition.isEmpty, !spec.user.isEmpty,
      let job = jobs[spec.id, of: spec.user] ?? jobs[spec.id],
      jobs[job].spec.user != spec.user
    {
      throw Refusal(
        .denied,
        field: "id",
        "job \(spec.id.text.quoted) belongs to \(jobs[job].spec.user.quoted), and you are \(spec.user.quoted)",
        hint: "add tasks to a job of your own"
      )
    }
  }

  /// Finds an input that is data of another user's job. `nil`: the job has none.
  ///
  /// With `readsAllJobs`, an input may name such a job by its number or as `USER@ID`, but never by the ID alone.
  func foreignInput(among inputs: [String], of job: JobID, _ user: String, readsAllJobs: Bool = false)
    -> Refusal?
  {
    for input in inputs where !DataName.isObject(input) {
      let id = JobID(DataName.set(of: input, in: job))
      guard id != job, !user.isEmpty else { continue }
      let source = jobs[id, of: user] ?? jobs[files: id]
      let owner = source.map { jobs[$0].spec.user }
      // Any user may get a number or a file ID that isn't assigned yet. Other names are shared directories.
      let isExplicit = id.isAbsolute || id.isFileID
      guard owner == nil ? isExplicit : owner != user && !(readsAllJobs && isExplicit) else { continue }
      let problem = owner.map { "belongs to \($0.quoted)" } ?? "doesn't exist"
      return Refusal(
        .denied,
        field: "inputs",
        "the input \(input.quoted) is data of job \(id.text.quoted), which \(problem)",
        hint: "use data of your own jobs"
          + (readsAllJobs && owner != nil ? ", or write \(owner ?? "")@\(input)" : "")
      )
    }
    return nil
  }
}
