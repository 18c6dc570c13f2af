import ReeveModel

// Search for tasks whose dependencies can't be met.
extension ClusterState {
  /// Tasks whose dependencies can't be met because other tasks have ended.
  func cascade(of runs: [TaskRange]) -> DependencyCascade {
    var cascade = DependencyCascade()
    var job = JobNumber(0)
    for run in runs {
      job = jobs.job(of: run.first, guess: job)
      cascade.add(dependentsOf: jobs[job].taskIndices(run), of: job, in: self)
    }
    return cascade
  }

  /// Blocked tasks of a job whose dependencies can't be met, and their dependents.
  func cascade(in number: JobNumber, _ ranges: [Range<Int>]) -> DependencyCascade {
    var cascade = DependencyCascade()
    guard jobs[number].counts[.blocked] > 0 else { return cascade }
    var last = -1
    let job = jobs[number]
    for run in ranges.flatMap({ job.runs(in: $0) { state, _ in state == .blocked } }) {
      job.layout.forEachEntry(in: job.taskIndices(run)) { entry, taskIndices in
        let reason = entry == last ? FailureReason.none : verdict(onEntry: entry, of: number)
        last = entry
        if reason != .none { cascade.add(entry: entry, of: number, reason, in: self) }
        for dependency in job.eachDependencies(ofEntry: entry) {
          cascade.add(taskIndices, of: number, dependency, in: self)
        }
      }
    }
    return cascade
  }

  /// Reason why a dependency of a whole entry can't be met. `.none`: all can still be met.
  private func verdict(onEntry entry: Int, of number: JobNumber) -> FailureReason {
    for edge in jobs[number].spec.dependencyRange(entry) {
      let kind = jobs[number].spec.dependencyKind(edge)
      guard !kind.isEach else { continue }
      let target = Int(jobs[number].spec.dependencies[edge])
      let reason = jobs[number].verdict(kind.condition, byEntry: target)
      if reason != .none { return reason }
    }
    for i in jobs[number].spec.outerRange(entry) {
      let kind = jobs[number].spec.externalDependencies[i].kind
      guard !kind.isEach else { continue }
      let target = jobs[number].externalTargets[i]
      let reason = verdict(
        on: ExternalEdge(job: number, entry: entry, kind: kind, target: target)
      )
      if reason != .none { return reason }
    }
    return .none
  }
}
