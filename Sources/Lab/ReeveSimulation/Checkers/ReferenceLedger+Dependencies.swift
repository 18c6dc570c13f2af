import ReeveModel

// The meaning of dependencies.
extension ReferenceLedger {
  /// The states of a dependency's targets, and whether more of them can be added.
  private func targets(of edge: LedgerDependency) -> (states: [TaskState], isOpen: Bool) {
    let job = edge.wholeJob.flatMap { jobs[$0] }
    var states = (job?.tasks ?? edge.targets).map { tasks[$0 - 1].state }
    if job?.isStopped == true { states.append(.cancelled) }
    return (states, job?.isOpen == true)
  }

  func isMet(_ edge: LedgerDependency) -> Bool {
    let (states, isOpen) = targets(of: edge)
    guard !isOpen, states.allSatisfy({ $0.isTerminal || $0 == .running && edge.condition == .started }) else {
      return false
    }
    let excusesSkipped = edge.wholeJob != nil && states.contains(.succeeded)
    let haveSucceeded = states.allSatisfy { $0 == .succeeded || $0 == .skipped && excusesSkipped }
    return switch edge.condition {
    case .succeeded: haveSucceeded
    case .unsuccessful: !haveSucceeded
    case .failed: states.contains(.failed)
    case .ended, .started: true
    }
  }

  private func isUnmeetable(_ edge: LedgerDependency) -> Bool {
    let (states, isOpen) = targets(of: edge)
    if !isOpen, states.allSatisfy(\.isTerminal) { return !isMet(edge) }
    return edge.condition == .succeeded && !edge.awaitsEnd
      && states.contains { $0 == .failed || $0 == .cancelled || $0 == .skipped && edge.wholeJob == nil }
  }

  func isReady(_ task: LedgerTask) -> Bool { holds(for: task, isMet) && !waitsForItsName(task) }

  /// `isLost`: whether a dependency can't be met for a reason that the ledger doesn't have yet.
  func canBecomeReady(_ task: LedgerTask, isLost: (LedgerDependency) -> Bool = { _ in false }) -> Bool {
    holds(for: task) { !isLost($0) && !isUnmeetable($0) }
  }

  /// Whether all required dependencies pass a test, and one of the alternatives does.
  private func holds(for task: LedgerTask, _ test: (LedgerDependency) -> Bool) -> Bool {
    task.edges.allSatisfy { edge in
      edge.kind.isAlternative ? task.edges.contains { $0.kind.isAlternative && test($0) } : test(edge)
    }
  }
}

// Edges, singletons and their changes.
extension ReferenceLedger {
  func edges(of index: Int, in part: LedgerPart, _ targets: [ExternalTarget]) -> [LedgerDependency] {
    let entry = part.layout.entry(at: index)
    let position = index - part.layout.indices(ofEntry: entry).lowerBound
    var edges: [LedgerDependency] = []
    for edge in part.spec.dependencyRange(entry) {
      let kind = part.spec.dependencyKind(edge)
      let all = part.layout.indices(ofEntry: Int(part.spec.dependencies[edge]))
      let indices = kind.isEach ? all.dropFirst(position).prefix(1) : all
      edges.append(LedgerDependency(targets: indices.map { part.firstTask + $0 }, kind: kind))
    }
    for (external, target) in zip(part.spec.externalDependencies, targets) where Int(external.entry) == entry
    {
      var edge = LedgerDependency(targets: [], kind: external.kind)
      var indices = Array(target.indices)
      if external.kind.isEach, external.kind.followsSlurm, let other = parts[target.job] {
        let twins = indices.filter { other.arrayIndex(at: $0) == part.arrayIndex(at: index) }
        edge.awaitsEnd = twins.isEmpty
        if !twins.isEmpty { indices = twins }
      } else if external.kind.isEach {
        indices = [indices[position]]
      }
      edge.targets = indices.map { (parts[target.job]?.firstTask ?? 1) + $0 }
      if target.isWhole { edge.wholeJob = external.job.plain }
      edges.append(edge)
    }
    return edges
  }

  mutating func indexDependents(of part: LedgerPart) {
    for i in part.tasks {
      for edge in tasks[i - 1].edges {
        for target in edge.targets { tasks[target - 1].dependents.append(i) }
        if let targetJob = edge.wholeJob { jobs[targetJob]?.dependents.append(i) }
      }
    }
  }

  /// Whether a task of a singleton waits for an earlier job with its name, or for a later one that has its turn.
  private func waitsForItsName(_ task: LedgerTask) -> Bool {
    guard let own = parts[task.part]?.spec, own.isSingleton else { return false }
    return parts.contains { number, other in
      guard number != task.part, other.spec.user == own.user, other.spec.name == own.name else {
        return false
      }
      return other.tasks.map { tasks[$0 - 1].state }.contains { state in
        number < task.part
          ? !state.isTerminal : state.hasAttempt || state == .queued && other.spec.isSingleton
      }
    }
  }

  private mutating func blockUnready(in part: LedgerPart) {
    for i in part.tasks where tasks[i - 1].state == .queued && !isReady(tasks[i - 1]) {
      tasks[i - 1].state = .blocked
    }
  }

  mutating func release(_ numbers: [TaskNumber]) {
    for task in numbers { tasks[task.index - 1].isHeld = false }
    for number in Set(numbers.map { tasks[$0.index - 1].part }).sorted() {
      if let part = parts[number], part.spec.isSingleton { blockUnready(in: part) }
    }
  }

  mutating func amend(_ amendment: JobAmendment) {
    guard var part = parts[amendment.job] else { return }
    amendment.apply(to: &part.spec)
    parts[amendment.job] = part
    for i in part.tasks { tasks[i - 1].edges = edges(of: i - part.firstTask, in: part, amendment.targets) }
    indexDependents(of: part)
    blockUnready(in: part)
    for other in parts.values.sorted(by: { $0.firstTask < $1.firstTask })
    where other.spec.isSingleton && other.spec.user == part.spec.user && other.spec.name == part.spec.name {
      blockUnready(in: other)
    }
    for i in part.tasks { queueIfReady(i) }
    updateUrgencies()
  }
}

extension ReferenceLedger.LedgerPart {
  fileprivate func arrayIndex(at index: Int) -> UInt32? {
    layout.array(at: index).map { spec.arrays[$0].index(index - layout.arrays[$0].start) }
  }
}
