import GRPCCore
import NIOCore
import NIOSSL
import OrderedCollections
import ReeveModel
import Synchronization

/// The open connections of a server with their certificates. It limits connections and calls per client.
final class ConnectionTable: Sendable {
  private struct TrackedConnection {
    let channel: any NIOCore.Channel
    /// `nil`: the client has sent no certificate.
    var certificate: Result<CertifiedProcess, Refusal>?
    /// The last token with a correct signature, so that further calls don't compute it again.
    var login: (header: Token?, token: UserToken)?
    /// The first client that has logged in.
    var client: String?
    var isLimited = false
    var isUser = false
    var hasHeartbeats = false
    /// The revocable credentials of its calls.
    var credentials: Set<UInt64> = []
    /// The users whose task logins its calls have had.
    var taskOwners: Set<String> = []
  }

  private struct State {
    var last: UInt64 = 0
    var numbers: [ObjectIdentifier: UInt64] = [:]
    var entries: [UInt64: TrackedConnection] = [:]
    /// Connections without a successful login, the oldest first.
    var arrivals = OrderedSet<UInt64>()
    /// The arrivals that have completed their handshake without a valid certificate, or whose call was rejected.
    var strangers = OrderedSet<UInt64>()
    var connections: [String: Int] = [:]
    var userConnections = 0
    var calls: [String: Int] = [:]
    var bytes: [String: Int] = [:]
  }

  /// Counts against a limit of its client until it is released.
  final class LimitTicket: Sendable {
    private let end: @Sendable () -> Void
    fileprivate init(end: @escaping @Sendable () -> Void) { self.end = end }
    deinit { end() }
  }

  /// Connections without a successful login. Each further one closes the oldest.
  ///
  /// All nodes can connect at once. With a lower limit, they would close each other's handshakes again and again.
  /// Each of 1,000 nodes may try several masters. Users and HTTP leave a tenth of the descriptors.
  private static var arrivalsMax: Int { max(strangersMax, min(4_000, fileLimit() / 20)) }
  /// Strangers have a lower limit, because they can send calls, which take memory.
  private static let strangersMax = 200
  /// Connections of one ordinary user or joined node. A workflow tool may run a command for each job.
  static let connectionsMax = 2_000
  /// Calls of one ordinary user or joined node.
  static let callsMax = 10_000
  /// Bytes of the large messages that one joined node is sending. Users have a `UserBudget` instead.
  static let incompleteBytesMax = 4 * messageBytesMax
  /// Calls without a login from one machine.
  static let anonymousCallsMax = 64
  /// Rights also end by time alone, so no event can replace this check.
  private static let ownerCheckInterval = TimeAmount.seconds(1)
  /// The header that tells the interceptor the connection of a call.
  static let header = "reeve-connection"

  private let state = Mutex(State())
  /// Connections of all users. The other descriptors remain for racks, nodes, HTTP and the journal.
  private let allUsersMax = fileLimit() / 2

  /// Registers a new connection.
  /// - Returns: Its number.
  func add(_ channel: any NIOCore.Channel) -> UInt64 {
    let key = ObjectIdentifier(channel)
    let limit = Self.arrivalsMax
    let (number, oldest) = state.withLock { state in
      state.last += 1
      state.numbers[key] = state.last
      state.entries[state.last] = TrackedConnection(channel: channel)
      state.arrivals.append(state.last)
      let oldest = state.arrivals.count > limit ? state.arrivals.removeFirst() : 0
      return (state.last, state.entries[oldest]?.channel)
    }
    if let oldest { Self.abort(oldest) }
    channel.closeFuture.whenComplete { _ in self.remove(number, key) }
    return number
  }

  /// Counts a connection as a stranger, unless its completed handshake has proved a valid certificate.
  func recordHandshake(of number: UInt64) {
    if (try? certificate(of: number)) == nil { countAsStranger(number) }
  }

  /// Does nothing if the connection has logged in before.
  func countAsStranger(_ number: UInt64) {
    let oldest = state.withLock { state -> (any NIOCore.Channel)? in
      guard state.arrivals.contains(number) else { return nil }
      state.strangers.append(number)
      guard state.strangers.count > Self.strangersMax else { return nil }
      let oldest = state.strangers.removeFirst()
      return state.entries[oldest]?.channel
    }
    if let oldest { Self.abort(oldest) }
  }

  private func remove(_ number: UInt64, _ key: ObjectIdentifier) {
    state.withLock { state in
      state.arrivals.remove(number)
      state.strangers.remove(number)
      state.numbers[key] = nil
      guard let entry = state.entries.removeValue(forKey: number), let client = entry.client else { return }
      state.connections.decrement(client)
      if entry.isUser { state.userConnections -= 1 }
    }
  }

  /// Closes the socket at once. An orderly end of TLS would wait for the client.
  static func abort(_ channel: any NIOCore.Channel) {
    channel.eventLoop.execute {
      let first = try? channel.pipeline.syncOperations.context(handlerType: NIOSSLHandler.self)
      if let first { first.close(promise: nil) } else { channel.close(promise: nil) }
    }
  }

  /// Otherwise a stream would outlive its token. Clients renew unlisted tokens, so their expiry ends no stream.
  private static func abort(_ channel: any NIOCore.Channel, atExpiryOf token: UserToken) {
    let seconds = min(token.expires - WallTime.machine.wholeSeconds, Int64(Int32.max))
    let timer = channel.eventLoop.scheduleTask(in: .seconds(seconds)) { abort(channel) }
    channel.closeFuture.whenComplete { _ in timer.cancel() }
  }

  /// Closes a connection with the login of a task when the task's owner has no rights any more.
  func watchOwner(of token: UserToken, on number: UInt64, in active: ActiveCredentials) {
    guard token.caller.origin == .task else { return }
    let channel = state.withLock { state -> (any NIOCore.Channel)? in
      guard state.entries[number]?.taskOwners.insert(token.caller.user).inserted == true else { return nil }
      return state.entries[number]?.channel
    }
    guard let channel else { return }
    let interval = Self.ownerCheckInterval
    let timer = channel.eventLoop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { _ in
      if (try? active.checkOwner(of: token)) == nil { Self.abort(channel) }
    }
    channel.closeFuture.whenComplete { _ in timer.cancel() }
  }

  func channel(of number: UInt64) throws(Refusal) -> any NIOCore.Channel {
    guard let channel = state.withLock({ $0.entries[number]?.channel }) else { throw Self.closed }
    return channel
  }

  /// Sends heartbeats on a connection from now on. The client may be silent, because users suspend commands.
  func startHeartbeats(on number: UInt64) {
    let channel = state.withLock { state -> (any NIOCore.Channel)? in
      guard state.entries[number]?.hasHeartbeats == false else { return nil }
      state.entries[number]?.hasHeartbeats = true
      return state.entries[number]?.channel
    }
    if let channel { SilenceDetector.start(on: channel, limit: nil) }
  }

  /// Records the result of the check of a client's certificate.
  ///
  /// This isn't a login yet, because the client proves only afterwards that it has the key.
  func record(_ certificate: Result<CertifiedProcess, Refusal>, of number: UInt64) {
    state.withLock { $0.entries[number]?.certificate = certificate }
  }

  func record(_ token: UserToken, in header: String?, of number: UInt64) {
    state.withLock { $0.entries[number]?.login = (header.map { Token(text: $0) }, token) }
  }

  /// The recorded token, if the header is the same. It may have expired or been revoked since.
  func verifiedToken(of number: UInt64, in header: String?) -> UserToken? {
    guard let header, let login = state.withLock({ $0.entries[number]?.login }) else { return nil }
    return login.header?.matches(header.utf8) == true ? login.token : nil
  }

  /// Marks the call of a new stream with the number of its connection. Call it on the stream's event loop.
  func mark(_ stream: any NIOCore.Channel) throws {
    let number = stream.parent.flatMap { parent in state.withLock { $0.numbers[ObjectIdentifier(parent)] } }
    try stream.pipeline.syncOperations.addHandler(StreamTap(), position: .first)
    try stream.pipeline.syncOperations.addHandler(StreamMeter(number ?? 0, in: self), position: .first)
  }

  /// Counts a large message that has begun to arrive, until the result is released.
  /// - Returns: `nil` if the client has no limit, or hasn't logged in yet.
  /// - Throws: If the client's incomplete messages are too large together. The connection is then closed.
  func reserve(_ bytes: Int, on number: UInt64) throws(Refusal) -> LimitTicket? {
    let trackedConnection = state.withLock {
      state -> (client: String, total: Int, channel: any NIOCore.Channel)? in
      guard let entry = state.entries[number], entry.isLimited, !entry.isUser, let client = entry.client
      else { return nil }
      state.bytes[client, default: 0] += bytes
      return (client, state.bytes[client, default: 0], entry.channel)
    }
    guard let (client, total, channel) = trackedConnection else { return nil }
    let claim = LimitTicket { self.state.withLock { $0.bytes.decrement(client, by: bytes) } }
    guard total > Self.incompleteBytesMax else { return claim }
    Self.abort(channel)
    throw Self.closed
  }

  static let closed = Refusal(.unavailable, "the connection was closed")

  /// The number of a call's connection.
  func number(in metadata: Metadata) throws(Refusal) -> UInt64 {
    guard let text = metadata[stringValues: Self.header].first(where: { _ in true }),
      let number = UInt64(text)
    else { throw Self.closed }
    return number
  }

  /// - Returns: `nil` if the client has sent no certificate.
  /// - Throws: The reason why the certificate isn't valid.
  func certificate(of number: UInt64) throws(Refusal) -> CertifiedProcess? {
    guard let entry = state.withLock({ $0.entries[number] }) else { throw Self.closed }
    return try entry.certificate?.get()
  }

  /// Counts a call. With a login, its connection is no longer closed for others.
  /// - Throws: `unavailable` if the client has too many connections or calls.
  func begin(on number: UInt64, by peer: Peer) throws(Refusal) -> LimitTicket {
    let client = peer.account
    let isLimited = peer.isLimited
    let limit = peer.identity == .anonymous ? Self.anonymousCallsMax : isLimited ? Self.callsMax : .max
    let firstUse = try state.withLock { state throws(Refusal) -> (any NIOCore.Channel)? in
      guard state.entries[number] != nil else { throw Self.closed }
      guard state.calls[client, default: 0] < limit else {
        throw Refusal(
          .unavailable,
          "you have reached the limit of \(limit) open calls",
          hint: "end some of them"
        )
      }
      if peer.identity != .anonymous, state.entries[number]?.client == nil { try admit(peer, number, &state) }
      state.calls[client, default: 0] += 1
      let isNew =
        peer.credential != 0 && state.entries[number]?.credentials.insert(peer.credential).inserted == true
      return isNew ? state.entries[number]?.channel : nil
    }
    if let firstUse, case .user(let token) = peer.identity { Self.abort(firstUse, atExpiryOf: token) }
    return LimitTicket { self.state.withLock { $0.calls.decrement(client) } }
  }

  private func admit(_ peer: Peer, _ number: UInt64, _ state: inout State) throws(Refusal) {
    let limit = min(Self.connectionsMax, allUsersMax / 4)
    let isUser = peer.caller != nil
    guard !peer.isLimited || state.connections[peer.account, default: 0] < limit else {
      throw Refusal(
        .unavailable,
        "you have reached the limit of \(limit) connections",
        hint: "close some of them"
      )
    }
    // Operators must still get in, so that they can revoke tokens.
    guard !isUser || state.userConnections < (peer.isLimited ? allUsersMax * 9 / 10 : allUsersMax) else {
      throw Refusal(
        .unavailable,
        "the master has too many connections",
        hint: "raise its limit of open files"
      )
    }
    state.entries[number]?.client = peer.account
    state.entries[number]?.isLimited = peer.isLimited
    state.entries[number]?.isUser = isUser
    state.connections[peer.account, default: 0] += 1
    if isUser { state.userConnections += 1 }
    state.arrivals.remove(number)
    state.strangers.remove(number)
  }

  /// Closes the connections that have used one of these revoked credentials.
  func close(using revoked: Set<UInt64>) {
    let channels = state.withLock { state in
      state.entries.values.filter { !$0.credentials.isDisjoint(with: revoked) }.map(\.channel)
    }
    for channel in channels { Self.abort(channel) }
  }
}

extension Peer {
  /// The name under which the client's connections and calls are counted.
  fileprivate var account: String {
    switch identity {
    case .anonymous: "host \(address[..<(address.lastIndex(of: ":") ?? address.endIndex)])"
    case .user(let token): "user \(token.caller.user)"
    case .process(let process): process.name.description
    }
  }

  /// Operators and processes with the cluster's token have no limits of their own.
  fileprivate var isLimited: Bool { caller.map { $0.access != .operator } ?? (process?.id != 0) }
}

extension [String: Int] {
  /// Lowers a count, and removes it at zero.
  package mutating func decrement(_ key: String, by amount: Int = 1) {
    let remaining = self[key, default: amount] - amount
    self[key] = remaining == 0 ? nil : remaining
  }
}
