import NIOCore
import ReeveModel
import ReeveRuntime
import Synchronization

/// Limits the HTTP connections without a login and those of each user, so that they can't keep others out.
final class WebConnections: Sendable {
  /// Further connections wait until others are closed. The journal and the racks keep their descriptors.
  static let countMax = min(8_000, fileLimit() * 2 / 5)
  private static let userMax = countMax / 4
  private static let anonymousMax = 200
  /// HTTP clients don't connect again by themselves. If thousands connect at once, each needs time to log in.
  private static let gracePeriod = TimeAmount.seconds(2)

  private struct State {
    var anonymous: Set<ObjectIdentifier> = []
    /// The connections of users below the level `operator`.
    var users: [ObjectIdentifier: String] = [:]
    var counts: [String: Int] = [:]
  }

  private let state = Mutex(State())
  private let budgets: UserBudgets

  init(_ budgets: UserBudgets) { self.budgets = budgets }

  /// Finds the budget of a request, and charges the next answer to it. A proxy uses one connection for several users.
  func budget(of caller: Caller, on channel: any NIOCore.Channel) -> ConnectionBudget? {
    let budget = budgets.budget(of: caller, on: channel)
    channel.eventLoop.execute {
      (try? channel.pipeline.syncOperations.handler(type: SocketCharge.self))?.budget = budget
    }
    return budget
  }

  /// Counts a connection for its first user.
  /// - Throws: If the user has too many. The connection then still counts as one without a login.
  func logIn(_ connection: ObjectIdentifier, as caller: Caller) throws(Refusal) {
    try state.withLock { state throws(Refusal) in
      guard state.anonymous.contains(connection) else { return }
      if caller.access != .operator {
        guard state.counts[caller.user, default: 0] < Self.userMax else {
          throw Refusal(
            .unavailable,
            "you have reached the limit of \(Self.userMax) connections",
            hint: "close some of them"
          )
        }
        state.users[connection] = caller.user
        state.counts[caller.user, default: 0] += 1
      }
      state.anonymous.remove(connection)
    }
  }

  /// Closes the connection after its grace period if too many have no login.
  private func add(_ channel: any NIOCore.Channel) {
    let key = ObjectIdentifier(channel)
    state.withLock { _ = $0.anonymous.insert(key) }
    let timer = channel.eventLoop.scheduleTask(in: Self.gracePeriod) { [self] in
      let isExcess = state.withLock {
        $0.anonymous.count > Self.anonymousMax && $0.anonymous.remove(key) != nil
      }
      if isExcess { channel.close(promise: nil) }
    }
    channel.closeFuture.whenComplete { [self] _ in
      timer.cancel()
      state.withLock { state in
        state.anonymous.remove(key)
        if let user = state.users.removeValue(forKey: key) { state.counts.decrement(user) }
      }
    }
  }

  /// Registers the connection to which it is added.
  final class Registrar: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny
    private let connections: WebConnections

    init(_ connections: WebConnections) { self.connections = connections }

    func handlerAdded(context: ChannelHandlerContext) {
      connections.add(context.channel)
      try? context.pipeline.syncOperations.addHandler(SocketCharge(), position: .first)
    }
  }

  /// Counts the bytes that wait for the socket towards a budget.
  private final class SocketCharge: ChannelOutboundHandler {
    typealias OutboundIn = IOData
    var budget: ConnectionBudget?

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
      context.write(data, promise: promise, holding: budget?.holdAnswer(unwrapOutboundIn(data).readableBytes))
    }
  }
}
