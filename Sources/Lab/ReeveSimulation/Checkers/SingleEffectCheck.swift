/// Checks that only one try of a command changes the journal, and that all answers have its result.
///
/// It ignores the receipts of the master.
struct SingleEffectCheck: Checker {
  static let invariant = "each acknowledged command took effect once"

  private var recordedCount = 0
  private var durableCount = 0
  /// The try that has changed the journal, with the position of its first entry.
  private var tries: [UInt64: (position: Int, result: Int)] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .recorded: recordedCount += 1
    case .durable: durableCount += 1
    case .crashed:
      recordedCount = durableCount
      tries = tries.filter { $0.value.position < durableCount }
    case .commandApplied(let command, let offset, let result):
      guard tries[command] == nil else { return ["command \(command) takes effect again"] }
      tries[command] = (recordedCount + offset, result)
    case .commandAnswered(let command, let result):
      guard let first = tries[command] else { break }
      if first.position >= durableCount { return ["command \(command) is answered, and not durable"] }
      if first.result != result { return ["command \(command) gave \(first.result), and its repeat differs"] }
    default: break
    }
    return []
  }
}
