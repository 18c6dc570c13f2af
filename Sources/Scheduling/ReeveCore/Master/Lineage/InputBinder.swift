import ReeveModel

/// Binds the inputs of launches to the files of their producers.
struct InputBinder {
  private struct Producers: Equatable {
    var tasks: ExternalTarget
    var mayFail: Bool
  }

  /// The reason why a task can't start, as sentences.
  private struct Problem: Error { let text: String }

  /// The tasks of an array often match the same patterns against the same producers.
  private var lastMatch: (producers: [Producers], patterns: [String], paths: Result<[String], Problem>)?
  /// The same producers are even more common.
  private var lastListing: (producers: [Producers], paths: Result<[String], Problem>)?
  /// The work so far.
  var steps = 0

  /// The search through more outputs would stall the master.
  private static let outputsMax = 100_000
  private static let tooCostly = Problem(
    text:
      "The master would need too long to match the task's patterns. Use fewer or simpler ones, or name each input."
  )

  /// Adds the binding of a task's inputs to its launch, or the reason why the task can't start.
  mutating func bindInputs(
    of taskIndex: Int,
    in job: JobNumber,
    _ state: ClusterState,
    into launch: inout LaunchLookup
  ) {
    let inputs = state.templates[state.jobs.template(at: taskIndex, of: job).index].inputs
    guard !inputs.isEmpty else { return }
    let placeholders = state.jobs[job].spec.placeholders(
      at: taskIndex,
      state.jobs[job].layout,
      values: launch.values
    )
    let fileID = state.jobs[job].spec.fileID
    // The node reports an invalid name.
    guard let named = try? placeholders.names(ofInputs: inputs, in: fileID) else { return }
    var budget = WorkBudget()
    defer { steps += budget.spent }
    do throws(Problem) {
      let patterns = placeholders.expand(paths: inputs.compactMap(PathPattern.text(ofInput:)))
      let namedSet = patterns.isEmpty ? [] : Set(named)
      let matches = try paths(matching: patterns, for: taskIndex, in: job, state)
        .compactMap { try? DataName(set: fileID.text, path: $0) }.filter { !namedSet.contains($0) }
      let search = ProducerSearch(for: taskIndex, in: job, state, &budget)
      var binding = InputBinding()
      for name in named { binding.origins.append(try Self.origin(of: name, search, state, &budget, &launch)) }
      for name in matches {
        binding.matches.append(name.bound(to: try Self.origin(of: name, search, state, &budget, &launch)))
      }
      guard !budget.isExhausted else {
        throw Problem(
          text:
            "The master would need too long to find the producers of the inputs. Use fewer inputs or dependencies."
        )
      }
      if !matches.isEmpty || binding.origins.contains(where: { $0 != .none }) {
        launch.values.append(binding.value)
      }
    } catch {
      launch.values.append(ReferredOutput(name: InputBinding.key, problem: error.text))
    }
  }

  /// - Returns: `.none` if no task has the file now. The node then looks for it, or waits for its producer.
  private static func origin(
    of name: DataName,
    _ search: ProducerSearch,
    _ state: ClusterState,
    _ budget: inout WorkBudget,
    _ launch: inout LaunchLookup
  ) throws(Problem) -> AttemptID {
    guard let head = state.head(ofSet: name.set) else { return .none }
    let (outcome, isDistant) = search.producer(of: name.path, in: head, state, &budget)
    switch outcome {
    case .unwritten: return .none
    case .file(let producer, let file):
      launch.files.append(NumberedTask(task: producer, value: file))
      guard isDistant else { return file.origin }
      guard !file.isOutdated else { return .none }
      if let read = file.adding(reader: search.reader) {
        launch.readFiles[producer, default: []].append(read)
      }
      return file.origin
    case .failed(let producer):
      throw Problem(
        text:
          "The input \(name.path.quoted) is missing, because its producer \(state.fullName(of: producer)) didn't complete."
      )
    case .ambiguous(let first, let second):
      let refusal = Refusal(
        ambiguousInput: name.path,
        of: state.fullName(of: search.reader),
        producers: (state.fullName(of: first), state.fullName(of: second))
      )
      throw Problem(text: "The task can't start: \(refusal.text).")
    }
  }

  /// The sorted paths that some patterns select among the declared outputs of a task's dependencies.
  private mutating func paths(
    matching patterns: [String],
    for taskIndex: Int,
    in job: JobNumber,
    _ state: ClusterState
  ) throws(Problem) -> [String] {
    let entry = state.jobs[job].layout.entry(at: taskIndex)
    guard let sources = state.jobs[job].references.producers[entry] else { return [] }
    let element = taskIndex - state.jobs[job].layout.indices(ofEntry: entry).lowerBound
    let producers = sources.compactMap { producer in
      state.target(of: producer.source, in: job, element).map {
        Producers(tasks: $0, mayFail: producer.mayFail)
      }
    }
    // Each search has its own budget, so that the result doesn't depend on earlier tasks.
    var listing = WorkBudget()
    var matching = WorkBudget()
    defer { steps += WorkBudget.itemSteps * sources.count + listing.spent + matching.spent }
    if let lastMatch, lastMatch.producers == producers, lastMatch.patterns == patterns {
      return try lastMatch.paths.get()
    }
    let outputs =
      lastListing.flatMap { $0.producers == producers ? $0.paths : nil }
      ?? Self.outputs(of: producers, state, &listing)
    let candidates = outputs.flatMapError { _ in
      Self.outputs(of: Self.narrow(producers, to: patterns, state, &matching), state, &matching)
    }
    let paths = candidates.flatMap {
      Self.match(patterns, in: $0, mayBeEmpty: producers.contains { $0.mayFail }, &matching)
    }
    lastListing = (producers, outputs)
    lastMatch = (producers, patterns, paths)
    return try paths.get()
  }

  /// Leaves out those parts of large arrays that the patterns can't match.
  private static func narrow(
    _ producers: [Producers],
    to patterns: [String],
    _ state: ClusterState,
    _ budget: inout WorkBudget
  ) -> [Producers] {
    producers.flatMap { producer in
      let job = producer.tasks.job
      let ranges = state.outputs.tasks(
        in: state.jobs[job].run(producer.tasks.indices),
        mayMatch: patterns,
        &budget
      )
      return ranges.map {
        Producers(tasks: ExternalTarget(state.jobs[job].taskIndices($0), of: job), mayFail: producer.mayFail)
      }
    }
  }

  private static func outputs(of producers: [Producers], _ state: ClusterState, _ budget: inout WorkBudget)
    -> Result<[String], Problem>
  {
    var paths: [String] = []
    for producer in producers {
      let job = producer.tasks.job
      for taskIndex in producer.tasks.indices {
        guard budget.spend(steps: 8) else { return .failure(tooCostly) }
        let taskState = state.jobs[job].states[taskIndex]
        if producer.mayFail, taskState.isTerminal, taskState != .succeeded { continue }
        let files = state.outputs[state.jobs[job].task(taskIndex)]?.files ?? []
        budget.spend(items: files.count)
        for file in files where file.isDeclared { paths.append(file.path) }
        guard paths.count <= outputsMax else {
          return .failure(
            Problem(
              text: "The task's dependencies have more than \(outputsMax) outputs, too many for a pattern. "
                + "Start it with a longer part of the names."
            )
          )
        }
      }
    }
    return .success(paths)
  }

  private static func match(
    _ patterns: [String],
    in outputs: [String],
    mayBeEmpty: Bool,
    _ budget: inout WorkBudget
  ) -> Result<[String], Problem> {
    var paths: Set<String> = []
    for text in patterns {
      let pattern = PathPattern(text)
      let matches = outputs.filter { pattern.matches($0, &budget) }
      guard budget.spend(on: matches) else { return .failure(tooCostly) }
      guard !matches.isEmpty || mayBeEmpty else {
        return .failure(
          Problem(text: "The input \(text.quoted) matches no output of the tasks that this task depends on.")
        )
      }
      paths.formUnion(matches)
    }
    guard paths.count <= Limits.dataNames, Array(paths).byteCount + paths.count <= Limits.referredBytes else {
      return .failure(
        Problem(
          text: "The inputs match \(paths.count) files, too many for one task. Gather them in several steps."
        )
      )
    }
    return .success(paths.sorted())
  }
}

/// The results of other tasks that one launch needs.
struct LaunchLookup {
  /// The values for its placeholders, followed by its `InputBinding`.
  var values: [ReferredOutput] = []
  /// Its input files, with their producers.
  var files: [NumberedTask<WrittenFile>] = []
  /// The records that gain the task as a distant reader, by producer.
  var readFiles: [TaskNumber: [WrittenFile]] = [:]
}
