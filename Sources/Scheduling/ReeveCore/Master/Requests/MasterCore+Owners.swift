import ReeveModel

// Owners of jobs. These checks are in the core, because another user may take an ID at any time.
extension MasterCore {
  /// The owners of all jobs and frameworks with these IDs. All other fields are empty.
  func owners(of ids: [JobID]) -> [JobProgress] {
    ids.flatMap { id -> [JobProgress] in
      let frameworkJobs = cluster.state.frameworks.running(id).map { cluster.state.frameworks[$0].job }
      return (cluster.state.jobs.all(id) + frameworkJobs).map {
        JobProgress(id: id, user: cluster.state.jobs[$0].spec.user)
      }
    }
  }

  /// The ID and owner of the job of an active attempt. Empty: the attempt isn't active.
  func owners(of attempt: AttemptID) -> [JobProgress] {
    guard let active = cluster.state.attemptsOnNodes.first(where: { $0.attempt.attempt == attempt }) else {
      return []
    }
    let spec = cluster.state.jobs[active.attempt.job].spec
    return [JobProgress(id: spec.id, user: spec.user)]
  }

  /// Rejects an addition to another user's job.
  ///
  /// This also applies to operators, because all tasks of a job run as one user.
  func checkOwner(of spec: JobSpec) throws(Refusal) {
    guard !spec.addition.isEmpty, !spec.user.isEmpty,
      let job = cluster.state.jobs[spec.id, of: spec.user] ?? cluster.state.jobs[spec.id],
      cluster.state.jobs[job].spec.user != spec.user
    else { return }
    throw Refusal(
      .denied,
      field: "id",
      "job \(spec.id.text.quoted) belongs to \(cluster.state.jobs[job].spec.user.quoted), and you are \(spec.user.quoted)",
      hint: "add tasks to a job of your own"
    )
  }

  /// Handles an event of a user who may read only its own jobs.
  mutating func handle(restricted event: MasterEvent, at now: Now, into effects: inout [MasterEffect]) {
    if case .submitted(let request, let spec, _) = event,
      let refusal = foreignInput(among: spec.templates.flatMap(\.inputs), of: spec.id, spec.user)
    {
      effects.append(.submitted(request, .failure(refusal)))
    } else if case .frameworkSaid(let session, let request, let content) = event,
      let framework = frameworks.framework(of: session),
      let refusal = foreignInput(
        among: content.inputs,
        of: jobID(of: framework),
        cluster.state.frameworks[framework].info.user
      )
    {
      effects.append(.replied(request, .failure(refusal)))
    } else {
      dispatch(event, at: now, into: &effects)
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
      let source = cluster.state.jobs[id, of: user] ?? cluster.state.jobs[files: id]
      let owner = source.map { cluster.state.jobs[$0].spec.user }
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
