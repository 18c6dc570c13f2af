import ReeveModel

/// Tells repeated submissions from new ones.
extension ClusterState {
  /// Gives a job without a chosen ID its number. A repeated call gets the number of the first one.
  func withID(_ spec: JobSpec) throws(Refusal) -> JobSpec {
    let existing = jobs.ids.job(withKey: spec.key)
    let existingID = existing.map { jobs[$0].spec.id }
    if let existing, jobs[existing].spec.user != spec.user {
      throw Refusal(
        .denied,
        field: "key",
        "another user has used the key",
        hint: "use a new key for each job"
      )
    }
    guard spec.id.text.isEmpty else {
      guard let existingID, existingID != spec.id, spec.addition.isEmpty else { return spec }
      throw Refusal(
        .conflict,
        field: "key",
        "the key was already used for job \(existingID.text.quoted)",
        hint: "use a new key for each job"
      )
    }
    var spec = spec
    spec.id = existingID ?? jobs.ids.next
    // The user can only mean an earlier job. Otherwise the job would wait for itself.
    if let external = spec.externalDependencies.first(where: { $0.job == spec.id && !$0.kind.followsSlurm }) {
      throw Refusal(
        .unknownDependency,
        field: "tasks[\(external.entry)].after",
        "job \(spec.id.text.quoted) not found",
        hint: "submit that job first, or list all jobs with `reeve ps --all`"
      )
    }
    return spec
  }

  /// Whether the same request has succeeded before. Any other request with a used ID is rejected.
  ///
  /// An equal job isn't enough, because the files that it reads may have changed.
  func isDuplicate(_ spec: JobSpec) throws(Refusal) -> Bool {
    guard spec.addition.isEmpty else { return try knownPart(spec) }
    guard let number = jobs[spec.id, of: spec.user] else { return false }
    guard isRepeatedCall(spec) else {
      throw Refusal(
        .conflict,
        field: "id",
        "job \"\(spec.id)\" already exists",
        hint: "choose another ID, or \(nextStep(with: number))"
      )
    }
    guard spec.repeats(jobs[number].spec) else { throw .reusedRequestID }
    return true
  }

  /// Whether a known job was submitted by the same call, whose answer was lost.
  func isRepeatedCall(_ spec: JobSpec) -> Bool {
    guard !spec.key.isEmpty, let head = jobs[spec.id, of: spec.user] else { return false }
    return jobs[head].spec.key == spec.key
  }

  /// The earlier addition with the name of this one.
  func addition(namedLike spec: JobSpec) -> JobNumber? {
    jobs[spec.id, of: spec.user].flatMap { jobs.open($0)?.part(named: spec.addition) }
  }

  /// The advice for a user who has submitted a job with the ID of this one.
  private func nextStep(with number: JobNumber) -> String {
    let job = jobs[number]
    let id = job.spec.id
    if !jobs.isOver(number) { return "wait for this job with `reeve wait \(id)`" }
    if job.spec.files.isDeleted || job.spec.isOpen {
      return "free this one with `reeve delete --forget \(id)`"
    }
    return "run only the failed and changed tasks with --resume \(id)"
  }

  /// Whether the same tasks were added to an open job before. Different tasks with this name are rejected.
  private func knownPart(_ spec: JobSpec) throws(Refusal) -> Bool {
    guard let head = jobs[spec.id, of: spec.user] else {
      throw noJob(spec.id.text)
    }
    guard let openJob = jobs.open(head) else {
      throw Refusal(
        .conflict,
        field: "job",
        "job \"\(spec.id)\" isn't open",
        hint: "submit a job with --open to add tasks later"
      )
    }
    if let part = addition(namedLike: spec) {
      if spec.repeats(jobs[part].spec) { return true }
      throw Refusal(
        .conflict,
        field: "addition",
        "other tasks were already added to job \"\(spec.id)\" as \(spec.addition.quoted)",
        hint: "choose another name for these tasks"
      )
    }
    guard openJob.isOpen else {
      throw Refusal(
        .conflict,
        field: "job",
        "job \"\(spec.id)\" is closed",
        hint: "submit the tasks as a new job"
      )
    }
    if let duplicateName = takenName(among: spec, openJob) {
      throw Refusal(
        .duplicate,
        field: "tasks[\(duplicateName)].id",
        "task \(spec.taskNames[duplicateName].quoted) already exists in job \"\(spec.id)\"",
        hint: "choose another ID"
      )
    }
    return false
  }

  /// First entry whose name is taken in an open job. Names of an array's tasks count, too.
  private func takenName(among spec: JobSpec, _ openJob: OpenJob) -> Int? {
    (0..<spec.entryCount).first { entry in
      let name = spec.taskNames[entry]
      if openJob.location(ofEntry: name) != nil { return true }
      if let (stem, number) = JobSpec.numbered(name), let entryLocation = openJob.location(ofEntry: stem),
        jobs[entryLocation.part].spec.array(ofEntry: entryLocation.entry)?.element(
          ofIndex: number
        ) != nil
      {
        return true
      }
      return spec.array(ofEntry: entry).map { openJob.hasEntry(calledLikeATaskOf: $0, named: name) } ?? false
    }
  }
}

extension JobSpec {
  fileprivate func repeats(_ stored: JobSpec) -> Bool { stored.isSame(as: withUpdates(of: stored)) }

  /// Takes the settings that the nodes have decided at the first call, or that `scontrol update` may have changed.
  private func withUpdates(of stored: JobSpec) -> JobSpec {
    var spec = self
    // An addition can name its job by the serial.
    spec.id = stored.id
    for i in templates.indices where stored.templates.indices.contains(i) {
      if templates[i][slurm: .partition] != nil {
        spec.templates[i].constraints = stored.templates[i].constraints
      }
      let gpus = stored.templates[i].placement.units[CustomResourceAmount.gpuName]
      guard templates[i].placement.isExclusive,
        gpus != templates[i].placement.units[CustomResourceAmount.gpuName]
      else { continue }
      var change = ResourceChange()
      change.gpuMillis = gpus?.millis
      spec.templates[i] = spec.templates[i].resized(by: change)
    }
    guard isForSlurm else { return spec }
    spec.name = stored.name
    spec.notes.comment = stored.notes.comment
    spec.externalDependencies = stored.externalDependencies
    spec.isSingleton = stored.isSingleton
    return spec
  }
}
