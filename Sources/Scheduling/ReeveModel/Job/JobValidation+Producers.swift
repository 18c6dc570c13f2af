// Each input has one producer. The master checks that again at each launch, when all names are known.
extension JobSpec {
  /// Larger jobs skip the check at their submission, because it visits each task.
  private static let producerCheckSteps = WorkBudget.stepsMax / 4

  /// Rejects an input that two tasks are certain to write.
  func validateProducers() throws(Refusal) {
    guard templates.contains(where: { !$0.inputs.isEmpty }),
      templates.contains(where: { !$0.outputs.isEmpty }),
      // With other conditions, only one of two tasks may complete. Earlier additions have further producers.
      addition.isEmpty,
      !hasOptionalDependencies
    else { return }
    var budget = WorkBudget(steps: Self.producerCheckSteps)
    guard budget.spend(items: 4 * count) else { return }
    let layout = TaskLayout(of: self)
    let targets = ownTargets()
    func paths(_ names: KeyPath<TaskTemplate, [String]>, of task: Int) -> [String] {
      let texts = templates[Int(taskTemplates[layout.entry(at: task)])][keyPath: names]
      guard !texts.isEmpty, !budget.isExhausted, budget.spend(on: texts) else { return [] }
      let own = placeholders(at: task, layout)
      let expanded = own.expand(paths: texts)
      budget.spend(steps: own.steps)
      return budget.spend(on: expanded) ? expanded.compactMap(PathPattern.ownPath) : []
    }
    var writers: [String: [Int]] = [:]
    var uncertain: [(task: Int, path: String)] = []
    for task in 0..<layout.count {
      for path in paths(\.outputs, of: task) {
        if PathPattern.hasWildcard(path) || path.utf8.contains(UInt8(ascii: "%")) {
          uncertain.append((task, path))
        } else if writers[path]?.last != task {
          writers[path, default: []].append(task)
        }
      }
    }
    let sharedPaths = writers.filter { $0.value.count > 1 }.keys.sorted()
    for task in sharedPaths.isEmpty ? 0..<0 : 0..<layout.count {
      let inputs = paths(\.inputs, of: task)
      guard !inputs.isEmpty else { continue }
      let (counterparts, dependencies) = directDependencies(of: task, layout, ownTargets: targets)
      func isNear(_ other: Int) -> Bool { dependencies.contains { $0.contains(other) } }
      budget.spend(items: dependencies.count)
      for input in inputs where !budget.isExhausted {
        let pattern = PathPattern.hasWildcard(input) ? PathPattern(input) : nil
        for path in pattern.map({ pattern in sharedPaths.filter { pattern.matches($0, &budget) } }) ?? [input]
        {
          guard let certain = writers[path], certain.count > 1,
            budget.spend(steps: 8 * (1 + dependencies.count) * (certain.count + uncertain.count))
          else { continue }
          let possible = uncertain.filter {
            isNear($0.task) && (budget.isExhausted || PathPattern.mayOverlap(path, $0.path, &budget))
          }.map(\.task)
          var rivals = certain.filter(isNear)
          if rivals.isEmpty, possible.isEmpty, pattern == nil { rivals = certain.filter { $0 != task } }
          for counterpart in counterparts
          where certain.contains(counterpart) || possible.contains(counterpart) {
            let array = layout.indices(ofEntry: layout.entry(at: counterpart))
            rivals.removeAll { $0 != counterpart && array.contains($0) }
          }
          if rivals.count > 1 { throw ambiguity(of: path, for: task, between: rivals, layout) }
        }
      }
    }
  }

  /// Whether a task can start although one of its dependencies hasn't succeeded.
  package var hasOptionalDependencies: Bool {
    dependencyKinds.indices.contains { dependencyKind($0).condition != .succeeded }
      || externalDependencies.contains { $0.kind.condition != .succeeded }
  }

  private func ambiguity(of path: String, for task: Int, between writers: [Int], _ layout: TaskLayout)
    -> Refusal
  {
    var refusal = Refusal(
      ambiguousInput: path,
      of: taskName(at: task, layout),
      producers: (taskName(at: writers[0], layout), taskName(at: writers[1], layout))
    )
    refusal.field = "tasks[\(layout.entry(at: task))].inputs"
    return refusal
  }

  /// The tasks in this submission that a task depends on directly. The counterparts are those with `each`.
  package func directDependencies(of task: Int, _ layout: TaskLayout, ownTargets: [Range<Int>?]) -> (
    counterparts: [Int], all: [Range<Int>]
  ) {
    let entry = layout.entry(at: task)
    let position = task - layout.indices(ofEntry: entry).lowerBound
    var counterparts: [Int] = []
    var all: [Range<Int>] = []
    func add(_ indices: Range<Int>, _ kind: DependencyKind) {
      let tasks = kind.isEach ? indices.dropFirst(position).prefix(1) : indices
      all.append(tasks)
      if kind.isEach { counterparts += tasks }
    }
    for edge in dependencyRange(entry) {
      add(layout.indices(ofEntry: Int(dependencies[edge])), dependencyKind(edge))
    }
    for i in outerRange(entry) {
      if let indices = ownTargets[i] { add(indices, externalDependencies[i].kind) }
    }
    return (counterparts, all)
  }
}

extension Refusal {
  package init(ambiguousInput path: String, of reader: String, producers: (String, String)) {
    let name = path.split(separator: "/").last ?? ""
    self.init(
      .invalid,
      "the input \(path.quoted) of \(reader.quoted) is ambiguous, because \(producers.0.quoted) and \(producers.1.quoted) both write it",
      hint:
        "name the files apart, such as \(("%{task}-" + String(name)).quoted), or depend directly on only one of these tasks"
    )
  }
}
