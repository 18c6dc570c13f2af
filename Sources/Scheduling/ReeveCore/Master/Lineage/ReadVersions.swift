import ReeveModel

/// The versions of all results that one attempt reads, directly or through other tasks.
///
/// They can be collected at the attempt's end, because a change of its inputs would have stopped it.
struct ReadVersions {
  private struct Input {
    var producer: TaskNumber
    /// `nil`: a value.
    var path: String?
  }

  private(set) var sources: [Lineage.Source] = []
  /// The first input with each source.
  private var inputs: [Lineage.Source: Input] = [:]
  /// The first attempt after the last change of an input. Earlier checkpoints come from other inputs.
  private(set) var lastChange = AttemptID.none
  /// The work so far.
  private(set) var steps = 0

  init() {}

  /// Collects the sources of some files, and of the values that the task refers to.
  init(of reader: TaskNumber, files: [NumberedTask<WrittenFile>], in state: ClusterState) {
    let job = state.jobs.job(of: reader)
    let layout = state.jobs[job].layout
    let taskIndex = state.jobs[job].taskIndex(reader)
    let head = state.jobs[job].head
    let attempt = state.active[reader]?.attempt ?? state.firstFreeAttempt
    for file in files {
      add(Input(producer: file.task, path: file.value.path), readBy: attempt, in: head, state)
    }
    let entry = layout.entry(at: taskIndex)
    let element = taskIndex - layout.indices(ofEntry: entry).lowerBound
    let targets = state.jobs[job].references[entry].compactMap {
      state.target(of: $0.source, in: job, element)
    }
    for task in targets.map({ state.jobs[$0.job].run($0.indices) }).distinct.tasks {
      add(Input(producer: task), readBy: attempt, in: head, state)
    }
  }

  private mutating func add(
    _ input: Input,
    readBy attempt: AttemptID,
    in head: JobNumber,
    _ state: ClusterState
  ) {
    guard let lineage = state.outputs.lineage(of: input.producer) else { return }
    steps += WorkBudget.itemSteps * (1 + lineage.sources.count)
    lastChange = max(lastChange, lineage.since)
    let producerHead = state.jobs[state.jobs.job(of: input.producer)].head
    // After the end of a job, another one can resume it with other results.
    let until = state.jobs.isOver(producerHead) ? state.jobs[producerHead].attemptAfterEnd : attempt
    for var source in [lineage.source(of: input.producer)] + lineage.sources {
      if source.until == Lineage.always, producerHead != head { source.until = max(until, source.since) }
      guard inputs[source] == nil else { continue }
      inputs[source] = input
      sources.append(source)
    }
  }

  /// Says which two inputs derive from different versions, as sentences. `nil`: all fit together.
  func conflict(in state: ClusterState) -> String? {
    let lastChange = sources.reduce(AttemptID.none) { max($0, $1.since) }
    guard sources.contains(where: { $0.until < lastChange }) else { return nil }
    var overlapping: [Lineage.Source] = []
    for source in sources.sorted(by: Lineage.Source.isOrdered) {
      overlapping.removeAll { $0.tasks.upperBound <= source.tasks.lowerBound }
      for other in overlapping {
        if let text = describe(other, before: source, state) ?? describe(source, before: other, state) {
          return text
        }
      }
      // A source with a narrower claim can't reveal more.
      let isCovered = overlapping.contains {
        $0.tasks.upperBound >= source.tasks.upperBound && $0.since >= source.since && $0.until <= source.until
      }
      if !isCovered { overlapping.append(source) }
    }
    return nil
  }

  private func describe(_ old: Lineage.Source, before new: Lineage.Source, _ state: ClusterState) -> String? {
    guard old.isOlder(than: new), let oldInput = inputs[old], let newInput = inputs[new],
      oldInput.producer != newInput.producer
    else { return nil }
    func name(_ input: Input) -> String {
      "\(input.path?.quoted ?? "a value") of \(state.fullName(of: input.producer))"
    }
    let identity = max(old.tasks.lowerBound, new.tasks.lowerBound)
    let isDirect = state.outputs.lineage(of: newInput.producer)?.identity == identity
    let changed = isDirect ? newInput.producer : identity
    let changedName = state.jobs.number(of: changed) == nil ? "an earlier task" : state.fullName(of: changed)
    let stale = state.fullName(of: oldInput.producer)
    return
      "The task would mix two versions of the results of \(changedName): \(name(oldInput)) comes from an "
      + "older one than \(name(newInput)). Repeat the jobs from there to \(stale) in order, with "
      + "`reeve retry --completed`. After a --resume, submit them with --resume and --rerun instead."
  }
}
