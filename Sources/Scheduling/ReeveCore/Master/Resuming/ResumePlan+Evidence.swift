package import ReeveModel

// Checks the tasks that are unchanged against the files and images that exist now.
extension ResumePlan {
  /// Facts from nodes, the object storage, the history and other jobs.
  package struct Evidence: Sendable {
    /// The existing files of the old job, as `key` of their paths, by the attempt that wrote them.
    package var published: [AttemptID: Set<String>] = [:]
    /// The object storage knows only checksums of paths.
    package var key: @Sendable (String) -> String = { $0 }
    /// `DataName.digest` of those `foreignInputs` that exist.
    package var digests: [DataName: UInt64] = [:]
    package var images: [NodeImage] = []
    /// The parts of the other jobs that the new job depends on.
    package var jobs: [JobID: [JobCopy]] = [:]
    /// Reads the result of a task from the history.
    package var result: @Sendable (TaskNumber) -> TaskEnd? = { _ in nil }

    package init() {}
  }

  /// The inputs of unchanged tasks that come from outside the job.
  package var foreignInputs: Set<DataName> {
    let hasInputs = spec.templates.map { $0.inputs.contains { !DataName.isUpload($0) } }
    var names: Set<DataName> = []
    for entry in 0..<spec.entryCount where hasInputs[Int(spec.taskTemplates[entry])] {
      let inputs = spec.templates[Int(spec.taskTemplates[entry])].inputs.filter { !DataName.isUpload($0) }
      for i in layout.indices(ofEntry: entry) where reasons[i] == nil {
        names.formUnion(self.names(inputs, of: i).filter { $0.isForeign(to: ownSet) })
      }
    }
    return names
  }

  /// A job without an ID gets its number later. No job has the number 0.
  private var ownSet: JobID { spec.id.text.isEmpty ? JobID("0") : spec.id }

  /// Expands inputs. Names with placeholders that only the launch knew are left out.
  private func names(_ texts: [String], of taskIndex: Int, values: [ReferredOutput] = []) -> [DataName] {
    guard !texts.isEmpty else { return [] }
    var placeholders = spec.placeholders(at: taskIndex, layout, values: values)
    placeholders.job = ownSet
    return placeholders.expand(paths: texts).filter { !Self.mentions(["%{"], in: [$0]) }
      .compactMap { try? DataName(parsing: $0, of: ownSet) }
  }

  /// Completes the plan.
  package mutating func check(_ evidence: Evidence) {
    checkDoubtfulFiles(evidence)
    let references = (spec.hasDependencies ? try? OutputReferences(of: spec) : nil) ?? OutputReferences()
    let inputs = spec.templates.map { $0.inputs.filter { !DataName.isUpload($0) } }
    // Most large jobs need no results from the history.
    let usesFiles = zip(spec.templates, inputs).contains { $0.hasImage || !$0.outputs.isEmpty || !$1.isEmpty }
    guard
      usesFiles || !evidence.published.isEmpty || !references.entries.isEmpty
        || !spec.externalDependencies.isEmpty
        || old.hasRetriedEndedTasks && spec.hasDependencies
    else { return propagate() }
    var taskAttempts = Array(repeating: AttemptID.none, count: layout.count)
    for i in reasons.indices where reasons[i] == nil {
      guard let end = evidence.result(origin(of: i)), end.reason == .none else {
        run(i..<i + 1, because: "result not found")
        continue
      }
      let entry = layout.entry(at: i)
      let template = Int(spec.taskTemplates[entry])
      let names = names(inputs[template], of: i)
      let lostFile = end.detail?.outputs.files.first {
        evidence.published[$0.origin]?.contains(evidence.key($0.path)) != true
      }
      let problem =
        lostFile.map { "output \($0.path) is lost" } ?? changedInput(among: names, end, evidence)
        ?? changedSurroundings(of: entry, end, evidence)
      if let problem { run(i..<i + 1, because: problem) }
      taskAttempts[i] = end.attempt
      if let kept = end.detail?.outputs.only(references.keys(of: entry)), !kept.isEmpty { values[i] = kept }
    }
    propagate()
    if old.hasRetriedEndedTasks { checkOrder(of: taskAttempts) }
    findDistantReaders(of: ownInputs(inputs, references))
    propagate()
    for (i, outputs) in values where reasons[i] == nil { attempts.formUnion(outputs.files.map { $0.origin }) }
  }

  /// The files of their own job that reused tasks name. Patterns match only outputs of dependencies.
  private func ownInputs(_ inputs: [[String]], _ references: OutputReferences) -> [(task: Int, path: String)]
  {
    var paths: [(task: Int, path: String)] = []
    for entry in 0..<spec.entryCount {
      let texts = inputs[Int(spec.taskTemplates[entry])].filter { PathPattern.text(ofInput: $0) == nil }
      let indices = layout.indices(ofEntry: entry)
      let used = references[entry].filter { Self.mentions([$0.name], in: texts) }
      for i in indices where !texts.isEmpty && reasons[i] == nil {
        let referred = used.map { reference in
          let sources: Range<Int> =
            switch reference.source {
            case .tasks(let tasks): tasks
            case .sameElement(let first): (i..<i + 1).shifted(by: first - indices.lowerBound)
            case .external: 0..<0
            }
          return ReferredOutput(
            name: reference.name,
            value: sources.compactMap { values[$0]?[reference.key] }.joined(separator: " ")
          )
        }
        for name in names(texts, of: i, values: referred) where name.set == ownSet.text {
          paths.append((i, name.path))
        }
      }
    }
    return paths
  }

  /// Ties each task that reads a file without depending on its producer to that producer.
  private mutating func findDistantReaders(of inputs: [(task: Int, path: String)]) {
    var writers: [String: [Int]] = [:]
    for i in values.keys.sorted() {
      var files = values[i]?.files ?? []
      for j in files.indices {
        writers[files[j].path, default: []].append(i)
        files[j].distantReaders = []
      }
      values[i]?.set(files: files)
    }
    let targets = spec.ownTargets()
    var last: (task: Int, dependencies: [Range<Int>]) = (-1, [])
    for (i, path) in inputs where reasons[i] == nil {
      if last.task != i {
        last = (i, spec.directDependencies(of: i, layout, ownTargets: targets).all)
      }
      let tasks = writers[path] ?? []
      let isNear = last.dependencies.contains { range in
        tasks.partitioningIndex { $0 >= range.lowerBound }
          < tasks.partitioningIndex { $0 >= range.upperBound }
      }
      guard !isNear else { continue }
      let others = tasks.prefix(3).filter { $0 != i }
      guard others.count == 1 else {
        run(i..<i + 1, because: "input \(path) isn't reused")
        continue
      }
      readers[others[0], default: []].append(i..<i + 1)
      // The tasks of the new job have no numbers yet.
      if let file = values[others[0]]?.file(at: path)?.adding(reader: WrittenFile.anyReader) {
        values[others[0]]?.set(files: [file])
      }
    }
  }

  private func changedInput(among names: [DataName], _ end: TaskEnd, _ evidence: Evidence) -> String? {
    let foreign = names.filter { $0.isForeign(to: ownSet) }
    var sum: UInt64 = 0
    for name in foreign {
      guard let digest = evidence.digests[name] else { return "input \(name) changed or wasn't found" }
      sum &+= digest
    }
    guard sum != end.detail?.inputDigest ?? 0 else { return nil }
    return foreign.count == 1 ? "input \(foreign[0]) changed" : "an input changed"
  }

  /// Checks the image, and the other jobs that an entry depends on.
  private func changedSurroundings(of entry: Int, _ end: TaskEnd, _ evidence: Evidence) -> String? {
    let template = Int(spec.taskTemplates[entry])
    if spec.templates[template].hasMutableImage, let container = spec.templates[template].container {
      if container.pull == .always { return "image is always pulled" }
      let used = end.detail?.image
      let latest = evidence.images.filter { $0.name == container.image && $0.driver == used?.driver }
        .max { $0.lastUsed < $1.lastUsed }
      if let latest, latest.digest != used?.digest { return "image changed" }
    }
    for (i, j) in zip(spec.outerRange(entry), old.spec.outerRange(oldEntries[entry]))
    where !spec.isOwn(spec.externalDependencies[i]) {
      let id = spec.externalDependencies[i].job
      let parts = evidence.jobs[id] ?? []
      guard parts.contains(where: { $0.number == old.externalTargets[j].job }),
        !parts.contains(where: { $0.hasRetriedEndedTasks && ($0.ended == .none || $0.ended > end.started) })
      else { return "job \(id) ran again" }
    }
    return nil
  }

  /// Finds tasks that kept their result when a dependency was repeated.
  private mutating func checkOrder(of attempts: [AttemptID]) {
    func check(_ indices: Range<Int>, after attempt: AttemptID) {
      for i in indices where attempts[i] < attempt {
        run(i..<i + 1, because: "a dependency ran again after it")
      }
    }
    let latest = oldEntries.indices.map { attempts[layout.indices(ofEntry: $0)].max() ?? AttemptID.none }
    for entry in oldEntries.indices {
      let indices = layout.indices(ofEntry: entry)
      for edge in spec.dependencyRange(entry) {
        let target = Int(spec.dependencies[edge])
        // The master has compared the outputs of such a repeat.
        let hasOutputs = !spec.templates[Int(spec.taskTemplates[target])].outputs.isEmpty
        if hasOutputs, spec.dependencyKind(edge).condition == .succeeded { continue }
        if spec.dependencyKind(edge).isEach {
          for (i, j) in zip(indices, layout.indices(ofEntry: target)) { check(i..<i + 1, after: attempts[j]) }
        } else {
          check(indices, after: latest[target])
        }
      }
    }
    for (producer, ranges) in readers { for indices in ranges { check(indices, after: attempts[producer]) } }
  }
}
