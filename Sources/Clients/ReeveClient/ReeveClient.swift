import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveModel
import ReeveRuntime
import Synchronization

/// The connection of a `ClusterClient` to the leader among the masters.
///
/// The first call opens the connection. Calls that reach no master are repeated as long as the `OutagePolicy`
/// allows. Every method throws a `Refusal` if the cluster rejects the call or can't be reached.
package final class ReeveClient: Sendable {

  struct Connection {
    fileprivate let peer: PeerConnection
    let services: ClusterClient.Services

    var channel: Channel { peer.opened.channel }
  }

  private struct State {
    var connection: Connection?
    /// Opens the next connection, for all calls that wait.
    var dialing: Task<Void, Never>?
    var waiters: [AsyncThrowingStream<Connection, any Error>.Continuation] = []
    var outagePolicy: OutagePolicy
    /// Whether a master has ever answered. Before that, the address may be wrong.
    var isKnown = false
  }

  private let cluster: ClusterAddress
  private let endpoints: MasterEndpoints
  private let state: Mutex<State>

  /// The time after which a pending connection counts as an outage. With a round trip of 0.8 s and a lost
  /// packet, a handshake takes five seconds.
  private static let handshakeTime = Duration.seconds(6)
  /// The time after which a handshake starts again, if the outage policy allows that much.
  private static let handshakeMax = TimeSpan.seconds(30)

  /// - Parameters:
  ///   - cluster: the addresses of its masters.
  ///   - outagePolicy: for short calls, and for the first contact of long ones.
  package init(
    _ cluster: ClusterAddress,
    outagePolicy: OutagePolicy = OutagePolicy(limit: OutagePolicy.usualLimit)
  ) {
    self.cluster = cluster
    endpoints = MasterEndpoints(cluster.addresses, storedIn: cluster.directory)
    state = Mutex(State(outagePolicy: outagePolicy))
  }

  /// The policy for short calls, and for the first contact of long ones.
  package var outagePolicy: OutagePolicy {
    get { state.withLock { $0.outagePolicy } }
    set { state.withLock { $0.outagePolicy = newValue } }
  }

  /// The name under which the master knows this client's user.
  package var user: String { cluster.credentials.user }

  /// Starts to connect before the first call. If that fails, the first call reports it.
  package func connect() { state.withLock { dial(&$0) } }

  /// `nil`: no connection is open.
  var openServices: ClusterClient.Services? { state.withLock { $0.connection?.services } }

  /// Closes the connection. Calls in progress throw an error.
  package func close() {
    let (connection, dialing) = state.withLock { state -> (Connection?, Task<Void, Never>?) in
      (state.connection.take(), state.dialing)
    }
    dialing?.cancel()
    connection?.peer.opened.close()
  }

  /// Makes a call, and repeats it until a master can be reached.
  ///
  /// All tries have the same request ID. It doesn't protect streams, so set `once` for those with effects.
  func callOnConnection<R: Sendable>(
    once: Bool = false,
    _ body: @escaping @Sendable (Connection) async throws -> R
  ) async throws -> R {
    let outage = Outage(outagePolicy)
    let operation = UInt64.random(in: 0 ... .max)
    while true {
      var mayHaveArrived = false
      do {
        let result = try await call(outage, once: once, &mayHaveArrived) { connection in
          try await RequestIDs.$current.withValue(RequestIDs(operation: operation)) {
            try await body(connection)
          }
        }
        state.withLock { $0.isKnown = true }
        return result
      } catch {
        if mayHaveArrived { throw error }
        try await wait(outage, after: error)
      }
    }
  }

  /// Repeats a long call until it ends, even if the master restarts.
  /// - Parameters:
  ///   - outagePolicy: the longest outage after a master has answered once.
  ///   - heard: the number of messages received so far. If it grows, an outage is over.
  ///   - body: the call, made with `callNowOnConnection`.
  /// - Returns: the result of the call.
  /// - Throws: the error, if waiting doesn't help or the outage has lasted too long.
  func persist<R>(
    _ outagePolicy: OutagePolicy,
    heard: () -> Int,
    _ body: (Outage) async throws -> R
  ) async throws -> R {
    let outage = Outage(outagePolicy)
    while true {
      // An address that has never answered may be wrong.
      outage.outagePolicy = state.withLock { $0.isKnown } ? outagePolicy : self.outagePolicy
      let messagesBefore = heard()
      do { return try await body(outage) } catch {
        if heard() != messagesBefore {
          outage.end()
          state.withLock { $0.isKnown = true }
        }
        try await wait(outage, after: error)
      }
    }
  }

  private func wait(_ outage: Outage, after error: any Error) async throws {
    do { try await outage.wait(after: error) } catch let failure as Refusal
      where failure.code == .unavailable
    {
      throw Refusal(failure.code, failure.message, hint: failure.hint.isEmpty ? cluster.advice : failure.hint)
    }
  }

  /// Makes a call without repeating it. For use in `persist`.
  func callNowOnConnection<R: Sendable>(
    _ outage: Outage,
    _ body: @escaping @Sendable (Connection) async throws -> R
  ) async throws -> R {
    var mayHaveArrived = false
    return try await call(outage, once: false, &mayHaveArrived, body)
  }

  /// Sets `mayHaveArrived` if a call with `once` has failed but may have reached a master.
  private func call<R: Sendable>(
    _ outage: Outage,
    once: Bool,
    _ mayHaveArrived: inout Bool,
    _ body: @escaping @Sendable (Connection) async throws -> R
  ) async throws -> R {
    let connection = try await connection(outage)
    let address = connection.peer.address
    do { return try await withinRate(outage) { try await body(connection) } } catch {
      try Task.checkCancellation()
      guard let refusal = Refusal(error) else { throw noMaster(error, at: address) ?? error }
      guard MasterEndpoints.isGone(error) else { throw refusal }
      leave(connection)
      let failure = refusal.field == "store" ? refusal : explain(refusal, at: [address])
      guard once else { throw failure }
      mayHaveArrived = true
      throw Refusal(
        failure.code,
        failure.message,
        hint: "the command may have succeeded, so check before you repeat it"
      )
    }
  }

  /// Repeats `body` while the master rejects it for the user's rate. The rejected call has had no effect.
  private func withinRate<R>(_ outage: Outage, _ body: () async throws -> R) async throws -> R {
    // The pauses grow, because `body` may make several calls.
    var backoff = Backoff()
    while true {
      do { return try await body() } catch {
        guard let refusal = Refusal(error), refusal.code == .rateLimited else { throw error }
        outage.end()
        try await Task.sleep(for: .milliseconds(refusal.retryMillis) + backoff.delay())
      }
    }
  }

  private func explain(_ refusal: Refusal, at addresses: [Address]) -> Refusal {
    let isPlain = refusal.message.hasPrefix("Could not establish a connection")
    let reason =
      isPlain
      ? "" : ": \(refusal.message.hasSuffix(".") ? String(refusal.message.dropLast()) : refusal.message)"
    return Refusal(refusal.code, "no answer from \(addresses.list)\(reason)", hint: refusal.hint)
  }

  /// Describes an answer of another program or another version of Reeve. Repeating the call doesn't help.
  private func noMaster(_ error: any Error, at address: Address) -> Refusal? {
    guard let error = error as? RPCError,
      error.code == .unimplemented || error.message.hasPrefix("Unexpected non-200 HTTP Status")
    else { return nil }
    return Refusal(
      .conflict,
      "\(address) isn't a master of this version of Reeve (\(ReleaseVersion.current)): \(error.message)",
      hint: "correct REEVE_ADDRESS, or upgrade the cluster if `reeve masters` shows an older version"
    )
  }

  /// Returns the open connection, or waits for the next one as long as the outage may last.
  private func connection(_ outage: Outage) async throws -> Connection {
    if let connection = state.withLock({ $0.connection }) {
      if connection.peer.opened.isConnected { return connection }
      leave(connection)
    }
    let (connections, waiter) = AsyncThrowingStream.makeStream(of: Connection.self)
    state.withLock { state in
      if let connection = state.connection { waiter.yield(connection) } else { state.waiters.append(waiter) }
      dial(&state)
    }
    let start = ContinuousClock.now
    let silence = Refusal(.unavailable, "the connection timed out")
    let remainingTime = outage.remainingTime ?? OutagePolicy.usualLimit
    let limit = outage.outagePolicy.limit == .zero ? Self.handshakeTime : max(remainingTime, Outage.silentMax)
    let timer = Task { [self] in
      if limit > Self.handshakeTime {
        try await Task.sleep(until: start + Self.handshakeTime)
        outage.begin(at: start)
        outage.announce(explain(silence, at: endpoints.addresses))
      }
      try await Task.sleep(until: start + limit)
      waiter.finish(throwing: silence)
    }
    defer { timer.cancel() }
    do {
      for try await connection in connections { return connection }
    } catch let server as UntrustedServer {
      throw server.refusal
    } catch {
      outage.begin(at: start)
      throw explain(Refusal(error) ?? silence, at: endpoints.addresses)
    }
    throw CancellationError()
  }

  /// Starts to connect, unless a connection is open or pending.
  private func dial(_ state: inout State) {
    guard state.connection == nil, state.dialing == nil else { return }
    state.dialing = Task { @concurrent [self] in
      let result: Result<Connection, any Error>
      do {
        let peer = try await endpoints.connect(
          credentials: cluster.credentials,
          within: Self.handshakeMax,
          noticesSilence: true
        )
        if Task.isCancelled { peer.opened.close() }
        result = .success(Connection(peer: peer, services: ClusterClient.Services(peer.opened.channel)))
      } catch { result = .failure(error) }
      finishDialing(with: result)
    }
  }

  private func finishDialing(with result: Result<Connection, any Error>) {
    state.withLock { state in
      state.connection = try? result.get()
      state.dialing = nil
      for waiter in state.waiters { waiter.yield(with: result) }
      state.waiters = []
    }
  }

  /// Closes a failed connection. Otherwise the next call would wait for its back-off.
  private func leave(_ failed: Connection) {
    state.withLock { state in
      // Another call may have opened a new connection already.
      guard state.connection?.channel === failed.channel else { return }
      endpoints.noteFailure(of: failed.peer.address)
      state.connection = nil
    }
    failed.peer.opened.close()
  }
}
