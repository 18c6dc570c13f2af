import ReeveModel

// Changes of a job's name, comment and dependencies after its submission.
extension ClusterState {
  /// The new settings of a whole job.
  /// - Throws: a refusal if the job can't have the new dependencies.
  func amendment(of job: JobNumber, by update: SettingsChange) throws(Refusal) -> JobAmendment {
    var spec = jobs[job].spec
    spec.name = update.name ?? spec.name
    spec.notes.comment = update.comment ?? spec.notes.comment
    guard let dependencies = update.dependencies else {
      return JobAmendment(job, to: spec, targets: jobs[job].externalTargets)
    }
    guard spec.entryCount == 1, !jobs[job].isOfOpenJob, jobs[job].references.isEmpty,
      jobs[job].inputSets.isEmpty
    else {
      throw Refusal(
        .conflict,
        field: "dependencies",
        "job \"\(spec.id)\" keeps its dependencies, because it has several steps or reads results of other jobs",
        hint: "cancel it, and submit it again"
      )
    }
    spec.externalDependencies = dependencies
    spec.isSingleton = update.isSingleton
    try spec.validateContents()
    let resolved = try resolvingSlurmDependencies(of: spec)
    // The answer to a command has no warnings.
    if let unknown = resolved.unknown {
      let problem = "job \(unknown.description.quoted) not found"
      throw Refusal(.unknownDependency, field: "dependencies", problem, hint: "check its number")
    }
    let targets = try externalTargets(of: resolved.spec)
    guard !reaches(job, from: targets) else {
      let problem = "dependency cycle: job \"\(spec.id)\" would wait for itself"
      throw Refusal(.cycle, field: "dependencies", problem, hint: "name jobs that don't depend on it")
    }
    return JobAmendment(job, to: resolved.spec, targets: targets)
  }

  /// Whether some targets belong to a job, or depend on it directly or indirectly.
  private func reaches(_ job: JobNumber, from targets: [ExternalTarget]) -> Bool {
    var visited: Set<JobNumber> = []
    var unvisited = targets
    while let target = unvisited.popLast() {
      if target.job == job || target.job == jobs.next { return true }
      guard jobs.has(target.job), visited.insert(jobs[target.job].head).inserted else { continue }
      unvisited += jobs.parts(of: jobs[target.job].head).flatMap { jobs[$0].externalTargets }
    }
    return false
  }

  /// The jobs with queued tasks that an amendment can block.
  func jobsAffected(by amendment: JobAmendment) -> [JobNumber] {
    let line =
      singletons.lines[SingletonTable.Key(user: jobs[amendment.job].spec.user, name: amendment.name)] ?? []
    let others = line.filter { $0 != amendment.job && jobs[$0].spec.isSingleton }
    return ([amendment.job] + others).filter { jobs[$0].counts[.queued] > 0 }
  }

  mutating func amend(_ amendment: JobAmendment, queued: inout [TaskRange]) {
    let job = amendment.job
    let affected = jobsAffected(by: amendment)
    let formerKey = SingletonTable.Key(job, in: jobs)
    let formerBytes = jobs[job].definitionBytes
    let hasNewEdges =
      amendment.dependencies != jobs[job].spec.externalDependencies
      || amendment.targets != jobs[job].externalTargets
    singletons.remove([job], in: jobs)
    jobs[job].amend(amendment)
    jobs.addBytes(jobs[job].definitionBytes - formerBytes, to: job)
    singletons.add(job, in: jobs)
    let derived = resizedTemplates.rows.filter { jobs.job(of: $0.number) == job }.map(\.number.index)
    for number in derived + jobs[job].templateIndices { kinds[number] = computedKind(ofTemplate: number) }
    if hasNewEdges { rebuildExternalEdges(after: [job]) } else { recountUnmet(of: job) }
    for other in affected where jobs[other].spec.hasDependencies { blockUnready(in: other) }
    queueIfReady(0..<jobs[job].count, of: job, queued: &queued)
    releaseSingleton(in: formerKey, besides: job, queued: &queued)
    releaseSingleton(after: job, queued: &queued)
  }
}
