import ReeveModel

/// A dependency in which each task of an array waits for the task at its position in another array.
struct EachDependency: Equatable, Sendable {
  /// The job of the other array.
  let job: JobNumber
  /// The index of a target minus the index of the task that waits for it.
  let offset: Int
  let condition: DependencyKind.Condition

  func target(of taskIndex: Int) -> ExternalTarget {
    ExternalTarget((taskIndex..<taskIndex + 1).shifted(by: offset), of: job)
  }

  /// The dependencies of a job's arrays, by entry.
  static func all(of job: SubmittedJob, _ layout: TaskLayout) -> [Int: [EachDependency]] {
    var byEntry: [Int: [EachDependency]] = [:]
    func add(_ kind: DependencyKind, from entry: Int, to target: ExternalTarget) {
      guard kind.isEach else { return }
      let offset = target.indices.lowerBound - layout.indices(ofEntry: entry).lowerBound
      byEntry[entry, default: []].append(
        EachDependency(job: target.job, offset: offset, condition: kind.condition)
      )
    }
    for array in layout.arrays {
      for edge in job.spec.dependencyRange(array.entry) {
        let indices = layout.indices(ofEntry: Int(job.spec.dependencies[edge]))
        add(job.spec.dependencyKind(edge), from: array.entry, to: ExternalTarget(indices, of: job.number))
      }
    }
    for (external, target) in zip(job.spec.externalDependencies, job.externalTargets) {
      add(external.kind, from: Int(external.entry), to: target)
    }
    return byEntry
  }
}

extension JobTable {
  /// The tasks that wait for some tasks of the target of an `each` edge.
  func dependents(of taskIndices: Range<Int>, along edge: ExternalEdge) -> Range<Int> {
    let start = self[edge.job].layout.indices(ofEntry: edge.entry).lowerBound
    return taskIndices.shifted(by: start - edge.target.indices.lowerBound)
  }
}

extension Range<Int> {
  func shifted(by offset: Int) -> Range<Int> { lowerBound + offset..<upperBound + offset }
}
