import DequeModule
import ReeveModel

/// Lets each user's launches with many inputs take turns.
///
/// One event can start or cancel all launches of a node. Limits on their inputs bound the work of that turn.
struct InputPacer: Sendable {
  private struct Account: Sendable {
    var work = RateLimit(burst: .milliseconds(100))
    /// These launches have their resources, but no pins.
    var deferred = Deque<AgentEffect.Spawn>()
    var linkingCount = 0
  }

  private var accounts: [String: Account] = [:]
  private var usersOfDeferred: [AttemptID: String] = [:]
  /// Launches whose inputs stay pinned, because another thread links them.
  private var linking: [AttemptID: AgentEffect.Spawn] = [:]

  /// No launch is admitted while its user's waiting launches have this many inputs.
  private static let stagedMax = 3 * Limits.dataNames
  private static let linkingMax = 4
  private static let microsecondsPerInput: Int64 = 25

  var isEmpty: Bool { accounts.isEmpty }
  var attempts: [AttemptID] { usersOfDeferred.keys.sorted() }

  /// The time from which a user's next launch is admitted. `nil`: earlier ones must start or end first.
  private func admission(of user: String, _ staged: [String: Int]) -> Instant? {
    let account = accounts[user] ?? Account()
    let hasRoom = staged[user, default: 0] < Self.stagedMax && account.linkingCount < Self.linkingMax
    return hasRoom ? account.work.debtEnd : nil
  }

  /// Keeps a launch that must wait for its turn. `staged` counts the inputs of each user's waiting launches.
  mutating func defers(_ spawn: AgentEffect.Spawn, staged: [String: Int], at now: Instant) -> Bool {
    guard spawn.mayHaveManyInputs else { return false }
    let user = spawn.shared.user
    if accounts[user]?.deferred.isEmpty != false, let time = admission(of: user, staged), time <= now {
      return false
    }
    accounts[user, default: Account()].deferred.append(spawn)
    usersOfDeferred[spawn.attempt] = user
    return true
  }

  mutating func charge(inputs count: Int, to user: String, at now: Instant) {
    guard count > AgentEffect.Spawn.fewInputs else { return }
    let cost = TimeSpan.microseconds(Self.microsecondsPerInput * Int64(count))
    _ = accounts[user, default: Account()].work.charge(cost, at: now, longest: .seconds(1))
  }

  mutating func takeNext(staged: [String: Int], at now: Instant) -> AgentEffect.Spawn? {
    for user in accounts.keys.sorted() {
      guard let time = admission(of: user, staged), time <= now else { continue }
      if let attempt = accounts[user]?.deferred.first?.attempt { return remove(attempt) }
      if let idle = accounts[user], idle.linkingCount == 0, idle.work.paidOff <= now { accounts[user] = nil }
    }
    return nil
  }

  func nextDeadline(staged: [String: Int]) -> Instant? {
    guard !usersOfDeferred.isEmpty else { return nil }
    return accounts.compactMap { $0.value.deferred.isEmpty ? nil : admission(of: $0.key, staged) }.min()
  }

  mutating func remove(_ attempt: AttemptID) -> AgentEffect.Spawn? {
    guard let user = usersOfDeferred.removeValue(forKey: attempt),
      let index = accounts[user]?.deferred.firstIndex(where: { $0.attempt == attempt })
    else { return nil }
    return accounts[user]?.deferred.remove(at: index)
  }

  mutating func beginLinking(_ spawn: AgentEffect.Spawn) {
    linking[spawn.attempt] = spawn
    accounts[spawn.shared.user, default: Account()].linkingCount += 1
  }

  mutating func endLinking(_ attempt: AttemptID) -> AgentEffect.Spawn? {
    guard !linking.isEmpty, let spawn = linking.removeValue(forKey: attempt) else { return nil }
    accounts[spawn.shared.user]?.linkingCount -= 1
    return spawn
  }
}

extension AgentEffect.Spawn {
  /// Linking this many inputs takes about as long as the start of a process.
  fileprivate static let fewInputs = 32

  /// Whether the inputs must be linked outside of the core's thread.
  package var hasManyInputs: Bool { inputs.count > Self.fewInputs }

  var sharedFileCount: Int { dataSetSearch.found.map { $0.local.count + $0.remote.count } ?? 0 }

  fileprivate var mayHaveManyInputs: Bool {
    template.inputs.count + (objects?.count ?? 0) + sharedFileCount > Self.fewInputs
      || template.inputs.contains(where: PathPattern.hasWildcard)
  }
}
