import ReeveModel

/// The open calls and recent failures of one pool's provider. A new leader starts without any.
struct ProviderHealth: Sendable {
  /// When the open call of each kind began. `nil`: none is open.
  var listingSince: Instant?
  var startingSince: Instant?
  var isStopping = false
  /// Whether the provider has answered a `list` of this leader, even with a failure.
  var hasAnswered = false
  /// The last list, until the scaler has compared it with its machines.
  var listing: [ListedMachine]?
  /// IDs of the machines that must still be passed to `stop`.
  var unstopped: Set<String> = []
  /// Why machines are queued, and when others left the queue, by ID.
  private(set) var queueReasons: [String: String] = [:]
  var dequeued: [String: Instant] = [:]
  /// IDs of the machines whose nodes have joined, but have never reported.
  var unheard: Set<String> = []
  /// The last time at which a task could have used the queued machines.
  var neededAt: Instant?
  var listFailure: ProviderFailure?
  var stopFailure: ProviderFailure?
  /// Why the last order delivered too few nodes.
  private(set) var orderFailure: ProviderFailure?
  /// No machines are ordered before this time.
  private(set) var retryAt = Instant(microseconds: .min)
  /// The number of machines that were given up since the last node joined.
  var neverJoined = 0
  /// Machines may still appear until this time, although their order is closed.
  private(set) var machinesMayAppearUntil = Instant(microseconds: .min)
  /// Failed orders since the last node joined.
  private var failedOrderCount = 0
  private var listedAt: Instant?
  /// When the last successful list began.
  private var knownAt = Instant(microseconds: .min)
  private var stoppedAt: Instant?
  /// The provider is asked often until this time, because a change is expected.
  private var watchedUntil = Instant(microseconds: .min)

  /// The first pause after a failed order. It doubles up to 16 minutes, so that a pool never stays off.
  private static let firstPause = TimeSpan.seconds(60)
  private static let doublingsMax = 4
  /// The intervals between two lists while a change is expected, and otherwise.
  private static let shortInterval = TimeSpan.seconds(2)
  private static let longInterval = TimeSpan.seconds(30)
  /// The interval after a failed list or stop, and between two stops of the same machine.
  private static let repeatInterval = TimeSpan.seconds(10)
  /// The time for which a change is expected. Clouds list new machines within seconds.
  private static let watchTime = TimeSpan.seconds(60)
  /// A slower call doesn't keep the next pool from getting the order.
  private static let slowCallThreshold = TimeSpan.seconds(5)

  /// The failure that users should see first.
  var failure: ProviderFailure? { listFailure ?? orderFailure ?? stopFailure }

  /// Whether a new order must wait for an open call.
  var isBusy: Bool { startingSince != nil || !hasAnswered }

  /// Whether the last successful list may lack machines of a closed order.
  var mayMissMachines: Bool { knownAt < machinesMayAppearUntil }

  /// Whether a new order has waited too long for an open call.
  func isSlow(at now: Instant) -> Bool {
    (hasAnswered ? startingSince : listingSince).map { now - $0 >= Self.slowCallThreshold } ?? false
  }

  /// Pauses the pool. Further failures during the pause don't lengthen it.
  mutating func fail(_ failure: ProviderFailure, at now: Instant) {
    orderFailure = failure
    guard retryAt <= now else { return }
    retryAt = now + .microseconds(Self.firstPause.microseconds << min(failedOrderCount, Self.doublingsMax))
    failedOrderCount += 1
  }

  /// Notes that a node has joined. A pause continues, because the provider may have started too few.
  mutating func noteJoin(at now: Instant) {
    failedOrderCount = 0
    neverJoined = 0
    if retryAt <= now { orderFailure = nil }
  }

  /// Notes that the provider has started all machines of an order. They may still fail to join.
  mutating func noteStart(at now: Instant) {
    if retryAt <= now, orderFailure?.cause != .notJoined { orderFailure = nil }
  }

  /// Ends the pause and asks for a new list, because an operator has changed the pool.
  mutating func reset() {
    failedOrderCount = 0
    orderFailure = nil
    listedAt = nil
    retryAt = Instant(microseconds: .min)
  }

  mutating func watch(from now: Instant) { watchedUntil = now + Self.watchTime }

  /// Notes that an order was closed before all its machines were listed.
  mutating func expectLateMachines(from now: Instant) { machinesMayAppearUntil = now + Self.watchTime }

  mutating func noteList(_ result: Result<[ListedMachine], ProviderFailure>, at now: Instant) {
    defer { listingSince = nil }
    listedAt = now
    hasAnswered = true
    switch result {
    case .success(let machines):
      listing = machines
      knownAt = listingSince ?? knownAt
      listFailure = nil
      queueReasons = Dictionary(machines.filter { $0.state == .queued }.map { ($0.id, $0.reason) }) { $1 }
    case .failure(let failure): listFailure = failure
    }
  }

  mutating func noteStop(_ failure: ProviderFailure?, at now: Instant) {
    isStopping = false
    stoppedAt = now
    stopFailure = failure
  }

  /// Whether machines that are still listed as alive should be stopped again.
  func mayRepeatStop(at now: Instant) -> Bool {
    !isStopping && (stoppedAt.map { now - $0 >= Self.repeatInterval } ?? true)
  }

  /// The time of the next list.
  /// - Parameters:
  ///   - isChanging: whether machines of the pool are starting or stopping.
  ///   - now: the current time.
  /// - Returns: `now` if the provider wasn't asked yet.
  func nextList(isChanging: Bool, at now: Instant) -> Instant {
    guard let listedAt else { return now }
    guard listFailure == nil else { return listedAt + Self.repeatInterval }
    let expectsChange = isChanging || mayMissMachines || now < watchedUntil
    return listedAt + (expectsChange ? Self.shortInterval : Self.longInterval)
  }
}
