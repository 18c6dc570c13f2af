import ReeveModel

/// A dependency in which each task of an array waits for its counterpart in another array.
///
/// Counterparts have the same position. Under Slurm's rules they have the same index, and a task without one waits for
/// the end of the whole array.
struct EachDependency: Equatable, Sendable {
  /// The array that waits.
  let source: ExternalTarget
  /// The other array.
  let target: ExternalTarget
  let kind: DependencyKind

  /// Neighbouring tasks of one of the arrays.
  struct Piece {
    let tasks: Range<Int>
    /// Their counterparts in the other array. `nil`: they have none.
    let counterparts: Range<Int>?
  }

  var condition: DependencyKind.Condition { kind.condition }

  /// The dependencies of a job's arrays, by entry.
  static func all(of spec: JobSpec, _ number: JobNumber, _ targets: [ExternalTarget], _ layout: TaskLayout)
    -> [Int: [EachDependency]]
  {
    var byEntry: [Int: [EachDependency]] = [:]
    func add(_ kind: DependencyKind, from entry: Int, to target: ExternalTarget) {
      guard kind.isEach else { return }
      let source = ExternalTarget(layout.indices(ofEntry: entry), of: number)
      var target = target
      // The tasks that still wait when their target leaves have met the condition.
      target.verdict = .none
      byEntry[entry, default: []].append(EachDependency(source: source, target: target, kind: kind))
    }
    for array in layout.arrays {
      for edge in spec.dependencyRange(array.entry) {
        let indices = layout.indices(ofEntry: Int(spec.dependencies[edge]))
        add(spec.dependencyKind(edge), from: array.entry, to: ExternalTarget(indices, of: number))
      }
    }
    for (external, target) in zip(spec.externalDependencies, targets) {
      add(external.kind, from: Int(external.entry), to: target)
    }
    return byEntry
  }
}

extension JobTable {
  /// Splits waiting tasks by their counterparts. Empty: the target has left the state, so the dependency is met.
  func pieces(of taskIndices: Range<Int>, along dependency: EachDependency) -> [EachDependency.Piece] {
    guard has(dependency.target.job) else { return [] }
    return pieces(of: taskIndices, in: dependency.source, with: dependency.target, dependency.kind)
  }

  /// The counterpart of a task, or else the whole other array.
  func target(of taskIndex: Int, along dependency: EachDependency) -> ExternalTarget {
    let counterpart = pieces(of: taskIndex..<taskIndex + 1, along: dependency).first?.counterparts
    return counterpart.map { ExternalTarget($0, of: dependency.target.job) } ?? dependency.target
  }

  /// The counterparts of some tasks of the target of an `each` edge.
  func dependents(of taskIndices: Range<Int>, along edge: ExternalEdge) -> [Range<Int>] {
    pieces(of: taskIndices, in: edge.target, with: source(of: edge), edge.kind).compactMap(\.counterparts)
  }

  /// The entry that waits.
  func source(of edge: ExternalEdge) -> ExternalTarget {
    ExternalTarget(self[edge.job].layout.indices(ofEntry: edge.entry), of: edge.job)
  }

  private func pieces(
    of taskIndices: Range<Int>,
    in own: ExternalTarget,
    with other: ExternalTarget,
    _ kind: DependencyKind
  ) -> [EachDependency.Piece] {
    let ownStart = own.indices.lowerBound
    let otherStart = other.indices.lowerBound
    guard kind.followsSlurm, let ownArray = array(own), let otherArray = array(other) else {
      return [.init(tasks: taskIndices, counterparts: taskIndices.shifted(by: otherStart - ownStart))]
    }
    var pieces: [EachDependency.Piece] = []
    var rest = taskIndices.shifted(by: -ownStart)
    while !rest.isEmpty {
      let (elements, first) = ownArray.counterparts(of: rest, in: otherArray)
      let counterparts = first.map { (0..<elements.count).shifted(by: otherStart + $0) }
      pieces.append(.init(tasks: elements.shifted(by: ownStart), counterparts: counterparts))
      rest = elements.upperBound..<rest.upperBound
    }
    return pieces
  }

  /// The array that a target is as a whole. `nil`: it is a job or a single task.
  func array(_ target: ExternalTarget) -> TaskArray? {
    guard !target.isWhole, let number = self[target.job].layout.array(at: target.indices.lowerBound),
      self[target.job].layout.arrays[number].count == target.count
    else { return nil }
    return self[target.job].spec.arrays[number]
  }
}

extension Range<Int> {
  func shifted(by offset: Int) -> Range<Int> { lowerBound + offset..<upperBound + offset }
}
