import ReeveCore
import ReeveModel

/// Checks that replaying the journal gives the state of the leader, and that the tables of its core agree.
struct Replay: Checker {
  static let invariant = "replay of the journal gives the durable half of the core"
  /// The number of turns between two checks.
  let interval: Int
  /// The state after all entries that the leader has recorded.
  private var leaderState = ClusterState()
  /// The state after all durable entries.
  private var durableState = ClusterState()
  private var turns = 0

  init(interval: Int) { self.interval = interval }

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .recorded(let entry): leaderState.apply(entry)
    case .durable(let entry): durableState.apply(entry)
    case .crashed: leaderState = durableState
    case .replayed(let state):
      if state != durableState { return ["a new master has replayed something else"] }
    default: break
    }
    return []
  }

  mutating func inspect(_ core: MasterCore, at now: Now) -> [String] {
    turns += 1
    guard turns % interval == 0 else { return [] }
    return core.violations() + (core.state == leaderState ? [] : ["the core is not what its records say"])
  }
}
