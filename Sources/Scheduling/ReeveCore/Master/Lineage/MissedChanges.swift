import ReeveModel

/// Checks the retry of finished jobs against the files that other jobs have changed since.
///
/// `OutdatedTasks` leaves finished jobs alone, and can't see archived ones. The master doesn't keep the time of a
/// change, so it takes the end of the producer's job for it.
struct MissedChanges {
  /// The records of the readers whose checkpoints may come from the earlier files.
  private(set) var records: [NumberedTask<RepeatRecord>] = []
  private var budget = WorkBudget()
  private var values = ReferredValues()
  /// Whether a task of each visited job has ever changed a file.
  private var hasChanges: [JobNumber: Bool] = [:]

  /// - Throws: a refusal if a completed reader isn't part of the round.
  init(before round: [TaskRange], in state: ClusterState) throws(Refusal) {
    guard !state.repeats.isEmpty else { return }
    let round = round.distinct
    let heads = Set(state.jobs.taskIndices(of: round).map { state.jobs[$0.job].head })
    for head in heads.sorted() where state.jobs.isOver(head) {
      let sources = changedSources(of: head, in: state)
      if !sources.isEmpty { try review(head, reading: sources, before: round, state) }
    }
  }

  /// The other jobs that may have changed a file after the end of this one, by their data sets.
  private mutating func changedSources(of head: JobNumber, in state: ClusterState) -> [String: JobNumber] {
    var sources: [String: JobNumber] = [:]
    for set in state.jobs.parts(of: head).flatMap({ state.jobs[$0].inputSets }) {
      guard let source = state.head(ofSet: set), source != head,
        !state.jobs.isOver(source) || state.jobs.ended(source) >= state.jobs.ended(head)
      else { continue }
      if hasChanges[source] == nil {
        let rows = ClusterState.rows(of: state.jobs.tasks(of: [source]), in: state.repeats)
        hasChanges[source] = rows.contains { $0.value.hasChangedResults }
      }
      if hasChanges[source] == true { sources[set] = source }
    }
    return sources
  }

  private mutating func review(
    _ head: JobNumber,
    reading sources: [String: JobNumber],
    before round: [TaskRange],
    _ state: ClusterState
  ) throws(Refusal) {
    for (job, indices, template) in state.pieces(of: state.jobs.tasks(of: [head]))
    where !state.templates[template.index].inputs.isEmpty {
      let hasCheckpoints = state.templates[template.index].checkpoint != nil
      for taskIndex in indices {
        let task = state.jobs[job].task(taskIndex)
        let keepsResult = state.jobs[job].states[taskIndex] == .succeeded && !round.hasTask(task)
        guard keepsResult || hasCheckpoints else { continue }
        let input = changedInput(of: taskIndex, in: job, among: sources, state)
        guard !budget.isExhausted else {
          throw Self.refusal(of: head, because: "too many tasks may have read files that have changed", state)
        }
        guard let input else { continue }
        guard !keepsResult else {
          let cause = "\(state.fullName(of: task)) may have read \(input) before that file changed"
          throw Self.refusal(of: head, because: cause, state)
        }
        var record = state.repeats[task] ?? RepeatRecord()
        record.firstValidCheckpoint = state.firstFreeAttempt
        records.append(NumberedTask(task: task, value: record))
      }
    }
  }

  /// The first input whose producer has changed its results, or that no longer has exactly one producer.
  private mutating func changedInput(
    of taskIndex: Int,
    in job: JobNumber,
    among sources: [String: JobNumber],
    _ state: ClusterState
  ) -> DataName? {
    let names = values.namedInputs(of: taskIndex, in: job, state, &budget)
    let search = ProducerSearch(for: taskIndex, in: job, state, &budget)
    for name in names {
      guard let source = sources[name.set] else { continue }
      guard case .file(let producer, _) = search.producer(of: name.path, in: source, state, &budget).outcome,
        state.repeats[producer]?.hasChangedResults != true
      else { return name }
    }
    return nil
  }

  private static func refusal(of head: JobNumber, because cause: String, _ state: ClusterState) -> Refusal {
    let id = state.fullName(ofJob: head)
    return Refusal(
      .conflict,
      field: "job",
      "job \(id.quoted) can't be retried, because \(cause)",
      hint: "submit it again with --resume \(id.shellWord), or run `reeve retry --completed \(id.shellWord)`"
    )
  }
}
