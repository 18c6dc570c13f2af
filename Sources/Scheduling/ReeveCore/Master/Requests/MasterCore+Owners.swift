import ReeveModel

// Owners of jobs. These checks are in the core, because another user may take an ID at any time.
extension MasterCore {
  /// The IDs and owners of those jobs that exist. All other fields are empty.
  func owners(of ids: [JobID]) -> [JobProgress] {
    ids.compactMap { id in owner(of: id).map { JobProgress(id: id, user: $0) } }
  }

  /// The ID and owner of the job of an active attempt. Empty: the attempt isn't active.
  func owners(of attempt: AttemptID) -> [JobProgress] {
    guard let active = cluster.state.active.first(where: { $0.value.attempt == attempt }) else { return [] }
    return owners(of: [cluster.state.jobs[active.value.job].spec.id])
  }

  private func owner(of id: JobID) -> String? {
    cluster.state.jobs[id].map { cluster.state.jobs[$0].spec.user }
  }

  /// Rejects a submission, an addition or a framework with the ID of another user's job.
  ///
  /// This also applies to operators, because all tasks of a job run as one user.
  func checkOwner(of id: JobID, is user: String, field: String) throws(Refusal) {
    guard !user.isEmpty, let owner = owner(of: id), owner != user else { return }
    throw Refusal(
      .denied,
      field: field,
      "job \(id.text.quoted) belongs to \(owner.quoted), and you are \(user.quoted)",
      hint: "choose another ID"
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
      handle(event, at: now, into: &effects)
    }
  }

  /// Finds an input that is data of another user's job. `nil`: the job has none.
  private func foreignInput(among inputs: [String], of job: JobID, _ user: String) -> Refusal? {
    for input in inputs {
      let id = JobID(DataName.set(of: input, in: job))
      guard id != job else { continue }
      let owner = owner(of: id)
      // Any user may get a number that isn't assigned yet.
      guard owner.map({ $0 != user }) ?? id.isNumber else { continue }
      let problem = owner.map { "belongs to \($0.quoted)" } ?? "doesn't exist"
      return Refusal(
        .denied,
        field: "inputs",
        "the input \(input.quoted) is data of job \(id.text.quoted), which \(problem)",
        hint: "use data of your own jobs"
      )
    }
    return nil
  }
}
