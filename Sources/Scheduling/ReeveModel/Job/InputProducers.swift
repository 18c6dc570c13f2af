/// A dependency whose outputs a pattern among the inputs of a task may match.
package struct InputProducer: Hashable, Sendable {
  package var source: OutputReferences.Source
  /// Whether the task also starts if the dependency fails.
  package var mayFail: Bool
}

extension JobSpec {
  /// Finds the producers of each entry that has patterns among its inputs.
  /// - Throws: a refusal if a pattern can't match any output of the entry's dependencies.
  func inputProducers(_ budget: inout WorkBudget) throws(Refusal) -> [Int: [InputProducer]] {
    let patterns = templates.map { $0.inputs.compactMap(PathPattern.text(ofInput:)) }
    guard patterns.contains(where: { !$0.isEmpty }) else { return [:] }
    let layout = TaskLayout(of: self)
    let targets = ownTargets()
    let outputs = templates.map { $0.outputs.compactMap(PathPattern.ownPath) }
    var byEntry: [Int: [InputProducer]] = [:]
    // By the templates of the reader and the producer.
    var overlaps: [[Int]: [String]] = [:]
    for entry in 0..<entryCount where !patterns[Int(taskTemplates[entry])].isEmpty {
      let reader = Int(taskTemplates[entry])
      var unmatched = Set(patterns[reader])
      budget.spend(on: patterns[reader])
      func add(_ indices: Range<Int>, _ kind: DependencyKind) {
        guard budget.spend(items: 1) else { return }
        let target = layout.entry(at: indices.lowerBound)
        let writer = Int(taskTemplates[target])
        let matched =
          overlaps[[reader, writer]]
          ?? patterns[reader].filter { text in
            budget.spend(steps: 4)
              && outputs[writer].contains { budget.isExhausted || PathPattern.mayOverlap(text, $0, &budget) }
          }
        overlaps[[reader, writer]] = matched
        guard kind.condition != .failed, !matched.isEmpty else { return }
        if !unmatched.isEmpty, budget.spend(on: matched) { unmatched.subtract(matched) }
        let source: OutputReferences.Source =
          kind.isEach ? .sameElement(from: indices.lowerBound) : .tasks(indices)
        byEntry[entry, default: []].append(InputProducer(source: source, mayFail: kind.condition == .ended))
      }
      for edge in dependencyRange(entry) {
        add(layout.indices(ofEntry: Int(dependencies[edge])), dependencyKind(edge))
      }
      for i in outerRange(entry) where isOwn(externalDependencies[i]) {
        let kind = externalDependencies[i].kind
        if let indices = targets[i] {
          add(indices, kind)
        } else if kind.condition != .failed {
          // Only the master knows the outputs of earlier additions.
          unmatched = []
          byEntry[entry, default: []].append(
            InputProducer(source: .external(i), mayFail: kind.condition == .ended)
          )
        }
      }
      guard !budget.isExhausted else {
        throw Refusal(
          tooMany: "patterns and outputs",
          field: "tasks[\(entry)].inputs",
          hint: "use fewer patterns, or name each input"
        )
      }
      if let pattern = unmatched.min() {
        throw Refusal(
          .invalid,
          field: "tasks[\(entry)].inputs",
          "the pattern \(pattern.quoted) matches no output of the tasks that \(taskNames[entry].quoted) depends on",
          hint: "add the task that writes these files to its dependencies, and declare them as outputs there"
        )
      }
    }
    return byEntry
  }
}
