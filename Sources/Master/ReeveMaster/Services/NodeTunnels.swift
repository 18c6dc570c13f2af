import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// The connections on which the master calls agents. The agents open them, so that nodes need no open port.
///
/// The first call requests a tunnel through the node's rack scheduler, and an idle tunnel is closed. Other nodes
/// therefore cost no memory, and no handshake after a failover.
///
/// Each user with a budget has separate tunnels, because HTTP/2 closes a connection on which many calls are cancelled.
final class NodeTunnels: Sendable {
  private struct Key: Hashable {
    let node: String
    /// `nil`: the calls of operators and of the master itself.
    let user: String?
  }

  private struct Tunnel {
    let connection: NodeConnection
    var calls = 0
    var lastUse = BootClock.boot()
  }

  /// A node opens one tunnel at a time, which goes to the user of the first waiter.
  private struct Request {
    let id = UInt64.random(in: 0 ... .max)
    var isNodeUp = true
    /// The time of the first call, or of the last change of `isNodeUp`.
    var since = BootClock.boot()
    var waiters: [(promise: Promise<NodeConnection?>, key: Key, awaitsRestart: Bool)] = []
  }

  private struct State {
    var tunnels: [Key: Tunnel] = [:]
    var requests: [String: Request] = [:]
  }

  /// The time that a node which is up has for the handshake. A slow link may lose several packets.
  private static let openTimeout = TimeSpan.seconds(20)
  /// The time that an agent has to restart, or a rack to report to a new leader.
  private static let restartTimeout = TimeSpan.seconds(5)
  /// A request outlives its timeout, so that further calls to an unreachable node fail at once.
  private static let requestLifetime = TimeSpan.seconds(60)
  private static let idleTimeout = TimeSpan.seconds(300)
  /// Requests are repeated at this interval, because streams may be connecting.
  private static let repeatInterval = TimeSpan.milliseconds(200)

  private let state = Mutex(State())
  private let wakeUps = Outbox<Void>()

  /// Calls the agent of a node. The call fails if the tunnel is silent, however long the answer takes otherwise.
  ///
  /// It is repeated once if its tunnel breaks, because the node may have a new address.
  func call<R: Sendable>(
    _ node: String,
    awaitsRestart: Bool = true,
    _ body: @concurrent @Sendable (Reeve_V1_NodeFiles.Client<NodeTransport>) async throws -> R
  ) async throws -> R {
    var hadTunnel = false
    do {
      return try await withChannel(to: node, awaitsRestart: awaitsRestart) {
        hadTunnel = true
        return try await body(.init(wrapping: $0))
      }
    } catch let error as RPCError where hadTunnel && error.code == .unavailable {
      // Calls fail just before their tunnel is removed.
      try? await Task.sleep(Self.repeatInterval)
      return try await withChannel(to: node, awaitsRestart: awaitsRestart) {
        try await body(.init(wrapping: $0))
      }
    }
  }

  /// Runs `body` with the tunnel of a node. Without `awaitsRestart`, it waits only for a node that is up.
  /// - Throws: `unavailable` if the node opens no tunnel, or the error of `body`.
  func withChannel<R: Sendable>(
    to node: String,
    awaitsRestart: Bool,
    _ body: (GRPCClient<NodeTransport>) async throws -> R
  ) async throws -> R {
    let key = Key(node: node, user: ConnectionBudget.current?.userName)
    guard let connection = await connection(for: key, awaitsRestart: awaitsRestart) else {
      throw RPCError(code: .unavailable, message: "node \(node.quoted) doesn't answer")
    }
    func countCalls(_ change: Int) {
      state.withLock { state in
        guard state.tunnels[key]?.connection === connection else { return }
        state.tunnels[key]?.calls += change
        state.tunnels[key]?.lastUse = BootClock.boot()
      }
    }
    countCalls(1)
    defer { countCalls(-1) }
    return try await body(connection.channel)
  }

  private func connection(for key: Key, awaitsRestart: Bool) async -> NodeConnection? {
    let promise = Promise<NodeConnection?>()
    let openConnection = state.withLock { state -> NodeConnection? in
      state.tunnels[key]?.lastUse = BootClock.boot()
      if let tunnel = state.tunnels[key] { return tunnel.connection }
      state.requests[key.node, default: Request()].waiters.append((promise, key, awaitsRestart))
      return nil
    }
    if let openConnection { return openConnection }
    wakeUps.post(())
    return await withTaskCancellationHandler {
      await promise.value
    } onCancel: {
      promise.fulfill(nil)
    }
  }

  /// Takes the tunnel of an authenticated agent, if a call waits for it.
  func accept(_ connection: NodeConnection, from node: String) {
    var hasOtherWaiters = false
    let assignment = state.withLock { state -> (Key, [Promise<NodeConnection?>])? in
      guard let waiters = state.requests.removeValue(forKey: node)?.waiters, let key = waiters.first?.key
      else { return nil }
      state.tunnels[key] = Tunnel(connection: connection)
      let others = waiters.filter { $0.key != key }
      hasOtherWaiters = !others.isEmpty
      if hasOtherWaiters { state.requests[node] = Request(waiters: others) }
      return (key, waiters.filter { $0.key == key }.map { $0.promise })
    }
    guard let (key, promises) = assignment else { return connection.close() }
    connection.onClose {
      self.state.withLock { if $0.tunnels[key]?.connection === connection { $0.tunnels[key] = nil } }
    }
    for promise in promises { promise.fulfill(connection) }
    if hasOtherWaiters { wakeUps.post(()) }
  }

  /// Sends the requests and closes idle tunnels, until the task is cancelled.
  @concurrent func run(_ runtime: MasterRuntime) async {
    var timer: Task<Void, Never>?
    while await wakeUps.next() != nil {
      timer?.cancel()
      // Later requests wait for the next round, because the nodes could be outdated for them.
      let names = state.withLock { Array($0.requests.keys) }
      let ids = names.isEmpty ? [:] : reviewRequests(for: names, among: await runtime.livingNodes())
      if !ids.isEmpty { for rack in runtime.racks.all.values { rack.post(.tunnels(ids)) } }
      closeIdleTunnels()
      timer = Task {
        try? await Task.sleep(ids.isEmpty ? Self.requestLifetime : Self.repeatInterval)
        if !Task.isCancelled { wakeUps.post(()) }
      }
    }
  }

  /// Fails the calls that have waited long enough.
  /// - Returns: The IDs of the remaining requests, by the number of their node.
  private func reviewRequests(for names: [String], among nodes: [String: NodeStatus]) -> [UInt32: UInt64] {
    let now = BootClock.boot()
    var ids: [UInt32: UInt64] = [:]
    var failed: [Promise<NodeConnection?>] = []
    state.withLock { state in
      for name in names {
        guard var request = state.requests.removeValue(forKey: name) else { continue }
        let isUp = nodes[name]?.state == .up
        if isUp != request.isNodeUp {
          request.isNodeUp = isUp
          request.since = now
        }
        let isOver =
          nodes[name] == nil || now - request.since > (isUp ? Self.openTimeout : Self.restartTimeout)
        let firstFailed = request.waiters.partition { isOver || !isUp && !$0.awaitsRestart }
        failed += request.waiters[firstFailed...].map { $0.promise }
        request.waiters.removeSubrange(firstFailed...)
        guard let node = nodes[name], now - request.since < Self.requestLifetime else { continue }
        state.requests[name] = request
        ids[node.number.rawValue] = request.id
      }
    }
    for promise in failed { promise.fulfill(nil) }
    return ids
  }

  private func closeIdleTunnels() {
    let now = BootClock.boot()
    state.withLock { state in
      for (key, tunnel) in state.tunnels where tunnel.calls == 0 && now - tunnel.lastUse > Self.idleTimeout {
        state.tunnels.removeValue(forKey: key)?.connection.close()
      }
    }
  }
}
