import ReeveModel

/// Checks that a task is repeated for a lost output if, and only if, that is needed and allowed.
struct RemadeOutputs: Checker {
  static let invariant = "lost outputs are made again, and no others"
  /// The files that each task lacked in its last attempt, by its number.
  private var missingByReader: [Int: [String]] = [:]
  /// The number of consecutive series for lost outputs, and the last of them.
  private var repeatsByProducer: [Int: (count: Int, series: Int)] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .durable(.retried(let ends)):
      for end in ends { missingByReader[end.task.index] = end.detail?.missingInputs.map(\.path) }
    case .durable(.repeatsCounted(let rows)):
      // The entry for a changed result only carries the counts of losses over into the readers' new series.
      return rows.compactMap { row in
        let number = row.task.index
        let series = ledger.tasks[row.task.index - 1].series
        guard row.value.losses > max(repeats(of: number, upTo: series - 1), repeats(of: number, upTo: series))
        else {
          repeatsByProducer[number] = (Int(row.value.losses), series)
          return nil
        }
        return check(number, row.value.lostPath, ledger)
      }
    case .durable(.ended(let ends)):
      for end in ends { missingByReader[end.task.index] = nil }
      return ends.filter { [.dataMissing, .dataUnavailable].contains($0.reason) && isAvoidable($0, ledger) }
        .map { "task \($0.task) fails, and its inputs could be made again: \($0.detail?.message ?? "")" }
    default: break
    }
    return []
  }

  private func repeats(of producer: Int, upTo series: Int) -> Int {
    repeatsByProducer[producer].map { $0.series == series ? $0.count : 0 } ?? 0
  }

  private mutating func check(_ producer: Int, _ path: String, _ ledger: ReferenceLedger) -> String? {
    let task = ledger.tasks[producer - 1]
    let count = repeats(of: producer, upTo: task.series - 1) + 1
    repeatsByProducer[producer] = (count, task.series)
    if task.template.onNodeLoss == .fail { return "task \(producer) is repeated, and must not run twice" }
    if count > RepeatRecord.lossesMax { return "task \(producer) is repeated \(count) times" }
    let isOwn = ledger.selector(at: producer - 1)?.task.map { "\($0).out" } == path
    let isNeeded = task.dependents.contains { missingByReader[$0]?.contains(path) == true }
    return isOwn && isNeeded ? nil : "task \(producer) is repeated for \(path), which no task lacks from it"
  }

  private func isAvoidable(_ end: TaskEnd, _ ledger: ReferenceLedger) -> Bool {
    // The values of a completed job are deleted, so later series may lack them.
    guard let task = ledger.task(end.task), task.readsData, !task.isOfFramework, !task.isCancelOrdered,
      task.series == 0
    else { return false }
    let producers = task.edges.flatMap(\.targets).filter { ledger.tasks[$0 - 1].job == task.job }
    return !producers.isEmpty
      && producers.allSatisfy { number in
        let producer = ledger.tasks[number - 1]
        return producer.state == .succeeded && producer.template.onNodeLoss != .fail
          && repeats(of: number, upTo: producer.series) < RepeatRecord.lossesMax
      }
  }
}
