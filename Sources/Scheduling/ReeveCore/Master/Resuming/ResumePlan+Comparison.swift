import ReeveModel

// Compares the settings and the dependencies of both jobs.
extension ResumePlan {
  static let indexWords = [
    "%{index}", "%{index:", "%{task}", "REEVE_ARRAY_INDEX", "REEVE_TASK_ID", "SLURM_ARRAY_TASK_ID",
  ]
  static let valueWords = ["%{value}", "REEVE_ARRAY_VALUE"]
  private static let jobWords = ["%{job}", "REEVE_JOB_ID"]
  static let slurmJobWords = ["%{job}", "SLURM_JOB_ID", "SLURM_JOBID", "SLURM_ARRAY_JOB_ID"]
  /// Generated variables that choose the work of a script, with the words that show their use.
  private static let workVariables: [(name: String, words: [String])] =
    ["ARRAY_TASK_COUNT", "ARRAY_TASK_MAX", "ARRAY_TASK_MIN", "ARRAY_TASK_STEP", "JOB_NAME", "SUBMIT_DIR"]
    .map { ("SLURM_\($0)", ["SLURM_\($0)"]) } + [("SLURM_TASKS_PER_NODE", ["srun", "mpirun", "mpiexec"])]

  static func mentions(_ words: [String], in texts: [String]) -> Bool {
    texts.contains { mentions(words, in: Array($0.utf8)) }
  }

  private static func mentions(_ words: [String], in bytes: [UInt8]) -> Bool {
    words.map { Array($0.utf8) }.contains { word in
      bytes.indices.contains { bytes[$0] == word.first && bytes[$0...].starts(with: word) }
    }
  }

  mutating func compareSettings() {
    let new = spec
    let old = old.spec
    let hasEqualArguments = new.arguments == old.arguments
    let mayNameJob = new.id != old.id && Self.mentions(Self.jobWords, in: new.arguments.strings.bytes)
    // The last comparison of each template.
    var known = Array(
      repeating: (old: -1, isSameCommand: false, change: String?.none),
      count: new.templates.count
    )
    for (entry, oldEntry) in oldEntries.enumerated() where oldEntry >= 0 {
      let i = Int(new.taskTemplates[entry])
      let j = Int(old.taskTemplates[oldEntry])
      if known[i].old != j {
        known[i] = (
          j,
          ScriptCall.withoutDirectives(new.templates[i].command)
            == ScriptCall.withoutDirectives(old.templates[j].command),
          change(from: old.templates[j], to: new.templates[i])
        )
      }
      let isSameCommand =
        known[i].isSameCommand
        ? hasEqualArguments && entry == oldEntry
          || new.arguments.hasList(entry, like: oldEntry, of: old.arguments)
        : new.command(entry) == old.command(oldEntry)
      if !isSameCommand {
        run(layout.indices(ofEntry: entry), because: "command changed")
      } else if let change = known[i].change {
        run(layout.indices(ofEntry: entry), because: "\(change) changed")
      } else if mayNameJob, Self.mentions(Self.jobWords, in: new.arguments[entry]) {
        run(layout.indices(ofEntry: entry), because: "job ID changed")
      }
    }
  }

  /// The first setting that can change the result, apart from the command.
  private func change(from before: TaskTemplate, to now: TaskTemplate) -> String? {
    if now.environment != before.environment || now.inheritedEnvironment != before.inheritedEnvironment,
      let name = now.variables.symmetricDifference(before.variables).map(\.name).min()
    {
      return "variable \(name)"
    }
    if now.isForSlurm {
      let names = Set(now.environment).symmetricDifference(before.environment).map(\.name)
      let used = Self.workVariables.first {
        names.contains($0.name) && Self.mentions($0.words, in: now.command)
      }
      if let used { return "variable \(used.name)" }
    }
    if now.umask != before.umask { return "umask" }
    if now.nodes != before.nodes { return "number of nodes" }
    if now.ranksPerNode != before.ranksPerNode { return "ranks per node" }
    if now.secrets != before.secrets { return "secrets" }
    if now.container?.image != before.container?.image { return "image" }
    if now.container?.mounts != before.container?.mounts { return "mounts" }
    if now.container?.driver != before.container?.driver { return "driver" }
    if now.container?.network != before.container?.network { return "network" }
    if now.directory != before.directory || now.hasImage && now.namesDirectory != before.namesDirectory {
      return "directory"
    }
    if now.inputs != before.inputs {
      if now.uploads != before.uploads { return "upload" }
      if now.inputPaths != before.inputPaths { return "inputs" }
    }
    if Set(now.outputs) != Set(before.outputs) || now.outputFiles != before.outputFiles { return "outputs" }
    // A client has sent such an input while the task ran.
    let isStreamed = now.standardInput == .stream && now.uploads.isEmpty || before.hasTerminal
    if now.standardInput != before.standardInput || isStreamed { return "standard input" }
    guard spec.id != old.spec.id else { return nil }
    // Most scripts for Slurm name their logs by the job's number. They get a warning instead.
    return Self.mentions(Self.jobWords, in: now.expandedTexts + (now.isForSlurm ? [] : now.logNames))
      ? "job ID" : nil
  }

  /// Finds tasks that wait for other tasks than before, such as for an array that has lost a sample.
  mutating func compareDependencies() {
    let new = spec
    let before = old.spec
    let hasSameTasks = oldEntries.indices.map { entry in
      oldEntries[entry] >= 0
        && layout.indices(ofEntry: entry).elementsEqual(old.layout.indices(ofEntry: oldEntries[entry])) {
          Int(counterparts[$0]) == $1
        }
    }
    let targets = new.ownTargets()
    let oldTargets = before.ownTargets()
    for (entry, oldEntry) in oldEntries.enumerated() where oldEntry >= 0 {
      let indices = layout.indices(ofEntry: entry)
      guard hasSameEdges(entry, as: oldEntry) else {
        run(indices, .dependenciesChanged)
        continue
      }
      for edge in new.dependencyRange(entry) {
        let target = Int(new.dependencies[edge])
        guard new.dependencyKind(edge).isEach else {
          if !hasSameTasks[target] { run(indices, .dependenciesChanged) }
          continue
        }
        let oldDistance =
          old.layout.indices(ofEntry: oldEntries[target]).lowerBound
          - old.layout.indices(ofEntry: oldEntry).lowerBound
        for (i, j) in zip(indices, layout.indices(ofEntry: target))
        where Int(counterparts[j] - counterparts[i]) != oldDistance {
          run(i..<i + 1, .dependenciesChanged)
        }
      }
      for (i, j) in zip(new.outerRange(entry), before.outerRange(oldEntry)) {
        let external = new.externalDependencies[i]
        let oldExternal = before.externalDependencies[j]
        var isSame = external.kind == oldExternal.kind && external.task == oldExternal.task
        if let target = targets[i] {
          isSame =
            isSame && target.count == 1
            && oldTargets[j].map { Array($0) } == [Int(counterparts[target.lowerBound])]
          readers[target.lowerBound, default: []].append(indices)
        } else if external.kind.isEach {
          isSame = isSame && hasSameTasks[entry]
        }
        if !isSame { run(indices, .dependenciesChanged) }
      }
    }
  }

  private func hasSameEdges(_ entry: Int, as oldEntry: Int) -> Bool {
    func key(_ edge: Int) -> Int {
      oldEntries[Int(spec.dependencies[edge])] << 8 | Int(spec.dependencyKind(edge).code)
    }
    func oldKey(_ edge: Int) -> Int {
      Int(old.spec.dependencies[edge]) << 8 | Int(old.spec.dependencyKind(edge).code)
    }
    let edges = spec.dependencyRange(entry)
    let oldEdges = old.spec.dependencyRange(oldEntry)
    let oldOuterCount = old.spec.externalDependencies[old.spec.outerRange(oldEntry)].count {
      !$0.kind.isImplied
    }
    guard spec.outerRange(entry).count == oldOuterCount else { return false }
    return edges.elementsEqual(oldEdges) { key($0) == oldKey($1) }
      || Set(edges.map(key)) == Set(oldEdges.map(oldKey))
  }
}

extension TaskTemplate {
  /// The texts in which placeholders can change the result.
  var expandedTexts: [String] {
    [command, chosenEnvironment.map(\.value), inputs, outputs, [directory ?? ""]].flatMap(\.self)
  }

  var logNames: [String] { [outputFiles.stdout, outputFiles.stderr].compactMap(\.self) }

  fileprivate var uploads: Set<String> {
    inputsByContent.filter { $0.hasPrefix("#") || DataName.isUpload($0) }
  }
  var hasMutableImage: Bool { hasImage && container?.image.contains("@") == false }

  /// The inputs without their data sets, because the content counts.
  fileprivate var inputPaths: Set<String> {
    Set(
      inputs.filter { !DataName.isUpload($0) }.map {
        (try? DataName(parsing: $0, of: JobID("job")))?.path ?? $0
      }
    )
  }

  /// The variables that the task gets from its user.
  fileprivate var variables: Set<Variable> { Set(chosenEnvironment + effectiveInheritance) }
}

extension PackedLists {
  /// Compares two lists without creating their strings.
  fileprivate func hasList(_ index: Int, like otherIndex: Int, of other: PackedLists) -> Bool {
    range(index).elementsEqual(other.range(otherIndex)) {
      strings.bytes[strings.range($0)] == other.strings.bytes[other.strings.range($1)]
    }
  }
}
