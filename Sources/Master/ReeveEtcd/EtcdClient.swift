import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire
import Synchronization

/// A client for an etcd cluster. It has one connection at a time, to a member that answers.
package final class EtcdClient: Sendable {
  private struct State {
    /// The index of the current endpoint.
    var endpoint = 0
    var connection: OpenChannel?
    /// The authentication token of the user. `nil`: there is no user, or the token has expired.
    var token: String?
    /// The start of the first call after the last answer of a quorum.
    var unansweredSince: ContinuousClock.Instant?
    /// When etcd last rejected a write for lack of space.
    var fullAt: ContinuousClock.Instant?
  }

  let url: EtcdURL
  private let state = Mutex(State())

  package init(_ url: EtcdURL) { self.url = url }

  deinit { state.withLock { $0.connection?.close() } }

  /// The fault that recent calls show. It names no addresses, because clients without a login get it too.
  var fault: Refusal? {
    let (unansweredSince, fullAt) = state.withLock { ($0.unansweredSince, $0.fullAt) }
    // An election in etcd takes less, and masters repeat a rejected write sooner.
    let threshold = ContinuousClock.now - min(url.lease, .seconds(5))
    if let fullAt, fullAt > threshold {
      return Refusal(
        .unavailable,
        field: "store",
        "etcd is full, so the masters can't work; running tasks continue",
        hint: Self.fullHint
      )
    }
    guard let unansweredSince, unansweredSince < threshold else { return nil }
    return Refusal(
      .unavailable,
      field: "store",
      "etcd doesn't answer or has no quorum, so the masters can't work; running tasks continue",
      hint: "check its members with `etcdctl endpoint health`, and read the master's log"
    )
  }

  private static let fullHint =
    "raise etcd's quota or free space with `etcdctl compact` and `etcdctl defrag`, then run `etcdctl alarm disarm`"

  /// Reads or changes keys in one transaction. If it fails, the changes may still have been made.
  /// - Throws: `JournalError`.
  func transact(_ request: Etcdserverpb_TxnRequest, within time: Duration) async throws
    -> Etcdserverpb_TxnResponse
  {
    try await callQuorum(within: time) { channel, metadata, options in
      try await Etcdserverpb_KV.Client(wrapping: channel).txn(request, metadata: metadata, options: options)
    }
  }

  /// The size of etcd's database, as reported by one member.
  func usage(within time: Duration) async throws -> EtcdUsage {
    let status = try await callAnyMember(within: time) { channel, metadata, options in
      try await Etcdserverpb_Maintenance.Client(wrapping: channel).status(
        Etcdserverpb_StatusRequest(),
        metadata: metadata,
        options: options
      )
    }
    return EtcdUsage(bytes: status.dbSizeInUse, fileBytes: status.dbSize, quota: url.quota)
  }

  /// Deletes old versions of all keys from before a revision. Until then they take up space.
  func compact(before revision: Int64, within time: Duration) async throws {
    var request = Etcdserverpb_CompactionRequest()
    request.revision = revision
    try await callQuorum(within: time) { [request] channel, metadata, options in
      _ = try await Etcdserverpb_KV.Client(wrapping: channel).compact(
        request,
        metadata: metadata,
        options: options
      )
    }
  }

  /// Creates a lease.
  /// - Returns: Its ID, and the time until it expires in seconds.
  func grant(seconds: Int64, within time: Duration) async throws -> (id: Int64, seconds: Int64) {
    var request = Etcdserverpb_LeaseGrantRequest()
    request.ttl = seconds
    let lease = try await callQuorum(within: time) { [request] channel, metadata, options in
      try await Etcdserverpb_Lease.Client(wrapping: channel).leaseGrant(
        request,
        metadata: metadata,
        options: options
      )
    }
    return (lease.id, lease.ttl)
  }

  /// Renews a lease.
  /// - Returns: The seconds until it expires. 0: it has expired.
  func keepAlive(_ id: Int64, within time: Duration) async throws -> Int64 {
    var request = Etcdserverpb_LeaseKeepAliveRequest()
    request.id = id
    return try await callQuorum(within: time) { [request] channel, metadata, options in
      try await Etcdserverpb_Lease.Client(wrapping: channel).leaseKeepAlive(
        metadata: metadata,
        options: options,
        requestProducer: { try await $0.write(request) },
        onResponse: { response in
          for try await answer in response.messages { return answer.ttl }
          throw RPCError(code: .unavailable, message: "the renewal got no answer")
        }
      )
    }
  }

  /// Ends a lease, which deletes all its keys. Does nothing if the lease has already ended.
  func revoke(_ id: Int64, within time: Duration) async throws {
    var request = Etcdserverpb_LeaseRevokeRequest()
    request.id = id
    try await callQuorum(within: time) { [request] channel, metadata, options in
      do {
        _ = try await Etcdserverpb_Lease.Client(wrapping: channel).leaseRevoke(
          request,
          metadata: metadata,
          options: options
        )
      } catch let error as RPCError where error.code == .notFound {}
    }
  }

  // MARK: Calls

  /// Makes a call that needs most members, and records its outcome for `fault`.
  private func callQuorum<R: Sendable>(
    within time: Duration,
    _ body: @Sendable (Channel, Metadata, CallOptions) async throws -> R
  ) async throws -> R {
    state.withLock { $0.unansweredSince = $0.unansweredSince ?? .now }
    do {
      let result = try await callAnyMember(within: time, body)
      state.withLock { $0.unansweredSince = nil }
      return result
    } catch let error as JournalError where error.code == .diskFull {
      state.withLock {
        $0.unansweredSince = nil
        $0.fullAt = .now
      }
      throw error
    }
  }

  /// Calls each member until one answers. There is one more try, in case the user's token has expired.
  private func callAnyMember<R: Sendable>(
    within time: Duration,
    _ body: @Sendable (Channel, Metadata, CallOptions) async throws -> R
  ) async throws -> R {
    var failure = RPCError(code: .unavailable, message: "no member was contacted")
    for _ in 0...url.endpoints.count {
      let connection = try connection()
      var token: String?
      do {
        var metadata = Metadata()
        token = try await self.token(on: connection.channel, within: time)
        if let token { metadata.addString(token, forKey: "token") }
        return try await body(connection.channel, metadata, Self.options(time))
      } catch let error as RPCError where Self.isTokenOver(error) && token != nil {
        failure = error
        state.withLock { if $0.token == token { $0.token = nil } }
      } catch let error as RPCError where !Self.isPassing(error) {
        throw Self.explain(error, url)
      } catch {
        try Task.checkCancellation()
        // Another call may have given the connection up meanwhile.
        failure = error as? RPCError ?? RPCError(code: .unavailable, message: "\(error)")
        abandon(connection)
      }
    }
    throw Self.explain(failure, url)
  }

  /// Whether another member may succeed. Errors without a code describe internal states of etcd, such as a
  /// change of its leader.
  private static func isPassing(_ error: RPCError) -> Bool {
    [.unavailable, .deadlineExceeded, .unknown].contains(error.code)
  }

  /// Whether the user's token is invalid. Tokens expire, and also become invalid when users or roles change.
  private static func isTokenOver(_ error: RPCError) -> Bool {
    error.code == .unauthenticated || error.message.contains("revision of auth store is old")
  }

  private static func options(_ time: Duration) -> CallOptions {
    var options = callOptions
    options.timeout = time
    return options
  }

  private func token(on channel: Channel, within time: Duration) async throws -> String? {
    guard let user = url.user else { return nil }
    if let cachedToken = state.withLock({ $0.token }) { return cachedToken }
    var request = Etcdserverpb_AuthenticateRequest()
    request.name = user.name
    request.password = user.password
    let token = try await Etcdserverpb_Auth.Client(wrapping: channel)
      .authenticate(request, options: Self.options(time)).token
    state.withLock { $0.token = token }
    return token
  }

  private func connection() throws -> OpenChannel {
    try state.withLock { state in
      if let connection = state.connection { return connection }
      let endpoint = url.endpoints[state.endpoint]
      let connection = try openChannel(
        to: endpoint,
        security: url.security.map { $0.transport } ?? .plaintext,
        usesReservedThreads: true
      )
      state.connection = connection
      return connection
    }
  }

  /// Drops a connection, so that the next call uses the next member.
  private func abandon(_ connection: OpenChannel) {
    state.withLock { state in
      guard state.connection?.channel === connection.channel else { return }
      state.endpoint = (state.endpoint + 1) % url.endpoints.count
      state.connection = nil
    }
    connection.close()
  }

  /// Converts an error of etcd into a message for users, with a solution.
  private static func explain(_ error: RPCError, _ url: EtcdURL) -> JournalError {
    let members = url.endpoints.map(\.description).joined(separator: ", ")
    // The cause can be a rejected certificate, for example.
    let cause = error.cause.map { " (\($0))" } ?? ""
    switch error.code {
    case .unavailable, .deadlineExceeded, .unknown:
      return JournalError(
        .unreachable,
        "the etcd cluster at \(members) doesn't answer or has no quorum: \(error.message)\(cause)",
        hint: "check that most of its members are running"
      )
    case .notFound:
      return JournalError(
        .unreachable,
        "the lease has expired in the etcd cluster at \(members): \(error.message)"
      )
    case .resourceExhausted where error.message.contains("too many requests"):
      return JournalError(.unreachable, "the etcd cluster at \(members) is overloaded: \(error.message)")
    case .resourceExhausted:
      return JournalError(
        .diskFull,
        "the etcd cluster at \(members) is full: \(error.message)",
        hint: fullHint
      )
    case .unauthenticated, .permissionDenied,
      .invalidArgument where error.message.contains("authentication failed"):
      return JournalError(
        .unwritable,
        "the etcd cluster at \(members) rejected the user: \(error.message)",
        hint: "put a valid USER:PASSWORD into the store's address"
      )
    default:
      return JournalError(.inputOutput, "the etcd cluster at \(members) reported an error: \(error.message)")
    }
  }
}

extension EtcdURL.Security {
  fileprivate var transport: HTTP2ClientTransport.Posix.TransportSecurity {
    func configure(_ tls: inout HTTP2ClientTransport.Posix.TransportSecurity.TLS) {
      tls.trustRoots = .certificates([.file(path: authority, format: .pem)])
      if let clientIdentity {
        tls.certificateChain = [.file(path: clientIdentity.certificate, format: .pem)]
        tls.privateKey = .file(path: clientIdentity.key, format: .pem)
      }
    }
    return .tls(configure: configure)
  }
}
