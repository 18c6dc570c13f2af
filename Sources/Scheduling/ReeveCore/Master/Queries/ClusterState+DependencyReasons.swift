import ReeveModel

// Explanations of blocked tasks.
extension ClusterState {
  func explainDependencies(_ view: TaskView, _ job: JobNumber, _ taskIndex: Int) -> Explanation {
    let unmet = unmetTargets(of: taskIndex, in: job)
    let count = unmet.count
    var explanation = Explanation(task: view, code: .dependency, sentence: "")
    explanation.waitsFor = unmet.first
    explanation.waitsForCount = count
    let first = explanation.waitsFor.first.map { "\($0.selector) (\($0.shown))" } ?? "other tasks"
    explanation.sentence =
      count <= 1 ? "Waiting for \(first)." : "Waiting for \(count) tasks and arrays, such as \(first)."
    return explanation
  }

  /// The unmet dependencies of a task: their number, and an unfinished task of each of the first ones.
  private struct UnmetTargets {
    private(set) var count = 0
    private(set) var first: [Explanation.Ancestor] = []
    private static let shownMax = 20

    mutating func add(_ ancestor: @autoclosure () -> Explanation.Ancestor) {
      count += 1
      if first.count < Self.shownMax { first.append(ancestor()) }
    }
  }

  private func unmetTargets(of taskIndex: Int, in number: JobNumber) -> UnmetTargets {
    let entry = jobs[number].layout.entry(at: taskIndex)
    var unmet = UnmetTargets()
    for edge in jobs[number].spec.dependencyRange(entry) {
      let kind = jobs[number].spec.dependencyKind(edge)
      let target = Int(jobs[number].spec.dependencies[edge])
      if kind.isEach || jobs[number].isMet(kind.condition, byEntry: target) { continue }
      unmet.add(ancestor(in: jobs[number].layout.indices(ofEntry: target), of: number))
    }
    for dependency in jobs[number].eachDependencies(ofEntry: entry) {
      let target = jobs.target(of: taskIndex, along: dependency)
      if !isMet(dependency.condition, by: target) { unmet.add(ancestor(in: target)) }
    }
    for i in jobs[number].spec.outerRange(entry) {
      let kind = jobs[number].spec.externalDependencies[i].kind
      let target = jobs[number].externalTargets[i]
      if kind.isEach || !jobs.has(target.job) || isMet(kind.condition, by: target) { continue }
      unmet.add(ancestor(in: target))
    }
    if let other = singletons.obstacle(to: number, in: jobs) { unmet.add(ancestor(in: .whole(other))) }
    return unmet
  }

  private func ancestor(in target: ExternalTarget) -> Explanation.Ancestor {
    guard target.isWhole else { return ancestor(in: target.indices, of: target.job) }
    let parts = jobs.parts(of: target.job).filter { jobs[$0].count > 0 }
    let unfinished = parts.first { jobs[$0].counts.unfinished > 0 }
    // If all tasks of an open job have ended, the dependency waits until the job is closed.
    guard let part = jobs.isOver(target.job) ? parts.first : unfinished else {
      return Explanation.Ancestor(job: JobID(fullName(ofJob: target.job)), task: "", state: .blocked)
    }
    return ancestor(in: 0..<jobs[part].count, of: part)
  }

  private func ancestor(in taskIndices: Range<Int>, of job: JobNumber) -> Explanation.Ancestor {
    let taskIndex = jobs[job].firstUnfinished(in: taskIndices) ?? taskIndices.lowerBound
    return Explanation.Ancestor(
      job: JobID(fullName(ofJob: job)),
      task: jobs[job].name(at: taskIndex),
      state: jobs[job].states[taskIndex]
    )
  }
}
