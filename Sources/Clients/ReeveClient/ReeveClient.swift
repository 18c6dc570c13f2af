import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveAPI
import ReeveModel
import ReeveRuntime
import Synchronization

/// The connection of a `ClusterClient` to the leader among the masters.
///
/// The first call opens the connection. Calls that reach no master are repeated as long as the `OutagePolicy`
/// allows. Every method throws a `Refusal` if the cluster rejects the call or can't be reached.
package final class ReeveClient: Sendable {

  struct Connection {
    fileprivate let address: Address
    fileprivate let opened: OpenChannel
    let services: ClusterClient.Services
    /// Whether a call has reached a server.
    fileprivate let contact: Contact

    var channel: Channel { opened.channel }
  }

  private struct State {
    var connection: Connection?
    /// Whether a master has ever answered. Before that, the address may be wrong.
    var isKnown = false
  }

  private let cluster: ClusterAddress
  private let endpoints: MasterEndpoints
  private let outagePolicy: OutagePolicy
  private let state = Mutex(State())

  /// - Parameters:
  ///   - cluster: the addresses of its masters.
  ///   - outagePolicy: for short calls, and for the first contact of long ones.
  package init(
    _ cluster: ClusterAddress,
    outagePolicy: OutagePolicy = OutagePolicy(limit: OutagePolicy.usualLimit)
  ) {
    self.cluster = cluster
    endpoints = MasterEndpoints(cluster.addresses)
    self.outagePolicy = outagePolicy
  }

  /// Takes over the connection of a client that hasn't made a call yet.
  package convenience init(continuing other: ReeveClient, outagePolicy: OutagePolicy) {
    self.init(other.cluster, outagePolicy: outagePolicy)
    let connection = other.state.withLock { state -> Connection? in state.connection.take() }
    state.withLock { $0.connection = connection }
  }

  /// The name under which the master knows this client's user.
  package var user: String { cluster.credentials.user }

  /// Starts to connect before the first call. If that fails, the first call reports it.
  package func connect() { _ = try? connection() }

  /// Closes the connection. Calls in progress throw an error.
  package func close() {
    let connection = state.withLock { state -> Connection? in state.connection.take() }
    connection?.opened.close()
  }

  /// Makes a call, and tries each address until one can be reached.
  ///
  /// The call may arrive several times, so it must be idempotent, unless `once` is set.
  func callOnConnection<R: Sendable>(
    once: Bool = false,
    _ body: @escaping @Sendable (Connection) async throws -> R
  ) async throws -> R {
    let outage = Outage(outagePolicy)
    while true {
      var mayHaveArrived = false
      do {
        let result = try await tryEachAddress(outage, once: once, &mayHaveArrived) { [self] in
          try await run(body, on: $0)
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
    return try await tryEachAddress(outage, once: false, &mayHaveArrived) { [self] in
      try await run(body, on: $0)
    }
  }

  /// Sets `mayHaveArrived` if a call with `once` has failed but may have reached a master.
  private func tryEachAddress<R: Sendable>(
    _ outage: Outage,
    once: Bool,
    _ mayHaveArrived: inout Bool,
    _ body: @escaping @Sendable (Connection) async throws -> R
  ) async throws -> R {
    var failure = Refusal(.unavailable, "no master address to connect to")
    for _ in endpoints.addresses {
      let connection = try connection()
      let start = ContinuousClock.now
      do {
        guard !connection.contact.isMade else { return try await body(connection) }
        return try await firstCall(body, on: connection, outage)
      } catch {
        try Task.checkCancellation()
        guard let refusal = Refusal(error) else { throw noMaster(error, at: connection.address) ?? error }
        guard MasterEndpoints.isGone(error) else { throw refusal }
        failure = connection.contact.distrust.value?.refusal ?? explain(refusal, at: connection.address)
        switchMaster(from: connection)
        if !connection.contact.isMade { outage.begin(at: start) }
        mayHaveArrived = once && connection.contact.isMade
        guard !mayHaveArrived else {
          throw Refusal(
            failure.code,
            failure.message,
            hint: "the command may have succeeded, so check before you repeat it"
          )
        }
      }
    }
    throw failure
  }

  /// Makes the first call on a connection. The time is limited, because other programs may accept connections
  /// without answering.
  private func firstCall<R: Sendable>(
    _ body: @escaping @Sendable (Connection) async throws -> R,
    on connection: Connection,
    _ outage: Outage
  ) async throws -> R {
    let start = ContinuousClock.now
    let silence = Refusal(.unavailable, "it accepts connections but sends nothing")
    let remainingTime = outage.remainingTime ?? OutagePolicy.usualLimit
    let limit = remainingTime == .zero ? Self.greetingMax : max(remainingTime, Outage.silentMax)
    return try await withThrowingTaskGroup(of: R?.self) { group in
      group.addTask { try await body(connection) }
      group.addTask { [self] in
        try await Task.sleep(until: start + Outage.silentMax)
        guard !connection.contact.isMade else { return nil }
        outage.begin(at: start)
        outage.announce(explain(silence, at: connection.address))
        try await Task.sleep(until: start + limit)
        guard !connection.contact.isMade else { return nil }
        throw silence
      }
      defer { group.cancelAll() }
      while let result = try await group.next() { if let result { return result } }
      throw CancellationError()
    }
  }

  /// Makes a call, and checks the master's presence if it takes long.
  ///
  /// A suspended master accepts connections without answering, and another one may lead by now.
  private func run<R: Sendable>(
    _ body: @escaping @Sendable (Connection) async throws -> R,
    on connection: Connection
  ) async throws -> R {
    guard endpoints.addresses.count > 1 else { return try await body(connection) }
    return try await withThrowingTaskGroup(of: R?.self) { group in
      group.addTask { try await body(connection) }
      group.addTask {
        try await Task.sleep(for: Self.answerTime)
        try await connection.services.checkPresence(within: Self.answerTime)
        return nil
      }
      defer { group.cancelAll() }
      while let result = try await group.next() { if let result { return result } }
      throw CancellationError()
    }
  }

  private static let answerTime = Duration.seconds(2)
  /// The time limit if there is only one try. A busy machine needs seconds.
  private static let greetingMax = Duration.seconds(5)

  private func explain(_ refusal: Refusal, at address: Address) -> Refusal {
    let isPlain = refusal.message.hasPrefix("Could not establish a connection")
    let reason =
      isPlain
      ? "" : ": \(refusal.message.hasSuffix(".") ? String(refusal.message.dropLast()) : refusal.message)"
    return Refusal(refusal.code, "no answer from \(address)\(reason)", hint: refusal.hint)
  }

  /// Describes an answer of another program or another version of Reeve. Repeating the call doesn't help.
  private func noMaster(_ error: any Error, at address: Address) -> Refusal? {
    guard let error = error as? RPCError,
      error.code == .unimplemented || error.message.hasPrefix("Unexpected non-200 HTTP Status")
    else { return nil }
    return Refusal(
      .conflict,
      "\(address) isn't a master of this version of Reeve: \(error.message)",
      hint: "correct REEVE_ADDRESS"
    )
  }

  private func connection() throws -> Connection {
    try state.withLock { state in
      if let connection = state.connection { return connection }
      let address = endpoints.current
      let contact = Contact()
      let opened = try openChannel(
        to: address,
        .master,
        credentials: cluster.credentials,
        noticesSilence: endpoints.addresses.count > 1,
        distrust: contact.distrust,
        interceptors: [contact]
      )
      let services = ClusterClient.Services(opened.channel)
      let connection = Connection(address: address, opened: opened, services: services, contact: contact)
      state.connection = connection
      return connection
    }
  }

  /// Closes a failed connection and moves to the next address. Otherwise the next call would wait for the old
  /// connection's back-off.
  private func switchMaster(from failed: Connection) {
    state.withLock { state in
      // Another call may have opened a new connection already.
      guard state.connection?.contact === failed.contact else { return }
      endpoints.switchMaster(from: failed.address)
      state.connection = nil
    }
    failed.opened.close()
  }
}

/// Records that a call has reached a server. The transport calls interceptors only then.
private final class Contact: ClientInterceptor {
  private let state = Atomic<Bool>(false)

  /// The reason why the server's certificate was rejected.
  let distrust = LatestValue<UntrustedServer>()

  var isMade: Bool { state.load(ordering: .relaxed) }

  @concurrent func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>,
    context: ClientContext,
    next:
      @concurrent (StreamingClientRequest<Input>, ClientContext) async throws
      -> StreamingClientResponse<Output>
  ) async throws -> StreamingClientResponse<Output> {
    state.store(true, ordering: .relaxed)
    return try await next(request, context)
  }
}

extension ClusterClient.Services {
  /// Sends a cheap query to check that the master's core responds.
  /// - Throws: if no answer comes within `time`.
  func checkPresence(within time: Duration) async throws {
    var options = callOptions
    options.timeout = time
    _ = try await cluster.getPolicy(Reeve_Api_V1_GetPolicyRequest(), options: options)
  }
}
