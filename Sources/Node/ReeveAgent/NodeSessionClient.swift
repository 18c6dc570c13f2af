import GRPCCore
import Logging
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Keeps the node's stream to its rack scheduler open. A master provides the address.
struct NodeSessionClient<Tasks: Executor>: Sendable {
  let runtime: AgentRuntime<Tasks>
  let log: Logger
  /// Limits how many nodes of this process connect at the same time. `nil`: no limit.
  var connecting: AsyncSemaphore?
  var onWelcome: @Sendable () -> Void = {}

  /// The silence after which the rack scheduler counts as disconnected.
  private static var heartbeatTimeout: TimeSpan { .seconds(3) }

  @concurrent func runUntilCancelled() async {
    await keepOpen("rack scheduler", log: log, timeout: Self.heartbeatTimeout) { timeout in
      let pass = await connecting?.pass()
      let location = try await locate(within: timeout)
      guard let cluster = ClusterID(bytes: location.cluster) else {
        throw RPCError(code: .dataLoss, message: "the master didn't send its cluster ID")
      }
      try runtime.fence.bind(to: cluster)
      runtime.node.value = NodeNumber(location.node)
      runtime.post(.placed(NodeNumber(location.node)))
      let address = try rackAddress(in: location)
      let orphaned = Outbox<Void>()
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          try await withChannel(to: address, .rack, credentials: runtime.membership.credentials) { channel in
            try await open(on: channel, within: timeout, pass, location: location, orphaned: orphaned)
          }
        }
        group.addTask { try await awaitSuccessor(of: location, orphaned) }
        defer { group.cancelAll() }
        try await group.next()
      }
    }
  }

  /// A rack scheduler that listens on all interfaces is expected on the master's machine.
  private func rackAddress(in location: Reeve_V1_LocateReply) throws -> Address {
    let address = try Address(parsing: location.address)
    return address.isAnywhere
      ? Address(host: runtime.membership.masters.current.host, port: address.port) : address
  }

  /// Returns when a master names a newer rack scheduler for this node. It asks only while the current one has
  /// no master, or doesn't answer a new stream.
  @concurrent private func awaitSuccessor(of location: Reeve_V1_LocateReply, _ orphaned: Outbox<Void>)
    async throws
  {
    let generation = try Generation(wire: location.generation)
    var backoff = Backoff()
    while await orphaned.next() != nil {
      // If no master answers, the node stays with its rack scheduler.
      if let now = try? await locate(within: Self.heartbeatTimeout),
        try Generation(wire: now.generation) > generation
      {
        log.notice("rack scheduler replaced, reconnecting")
        return
      }
      try await Task.sleep(for: backoff.delay())
    }
  }

  @concurrent private func locate(within timeout: TimeSpan) async throws -> Reeve_V1_LocateReply {
    try await runtime.membership.masters.withChannel(credentials: runtime.membership.credentials) {
      try await locate(on: $0, within: timeout)
    }
  }

  @concurrent private func locate(
    on channel: Channel,
    within timeout: TimeSpan
  ) async throws -> Reeve_V1_LocateReply {
    var request = Reeve_V1_LocateRequest()
    request.node = runtime.membership.node
    request.rack = runtime.membership.rack ?? ""
    request.cluster = .init(runtime.fence.cluster?.bytes ?? [])
    var options = callOptions
    // The master answers some seconds later if the node's rack has no rack scheduler yet.
    options.timeout = .microseconds(timeout.microseconds) + .seconds(2)
    return try await Reeve_V1_Directory.Client(wrapping: channel).locate(request, options: options)
  }

  @concurrent private func open(
    on channel: Channel,
    within timeout: TimeSpan,
    _ pass: AsyncSemaphore.Pass?,
    location: Reeve_V1_LocateReply,
    orphaned: Outbox<Void>
  ) async throws {
    let session = SessionNumber(runtime.sessions.next())
    let outbox = Outbox<NodeUpMessage>()
    runtime.racks.insert(outbox, for: session)
    defer {
      _ = runtime.racks.remove(session)
      runtime.post(.rackDisconnected(session))
    }
    runtime.post(.rackConnected(session))
    try await openStream(answeredWithin: timeout) { answered in
      // The rack scheduler may hang. The timeout grows, so the node could be lost before it finds the new one.
      let inquiry = Task {
        await MonotonicTimer.shared.sleep(for: Self.heartbeatTimeout)
        if !Task.isCancelled, answered.value != true { orphaned.post(()) }
      }
      defer { inquiry.cancel() }
      try await Reeve_V1_NodeSession.Client(wrapping: channel).open(
        options: callOptions,
        requestProducer: { writer in
          try await pump(outbox) { try await writer.write($0) { $0.wire(at: location) } }
        },
        onResponse: { response in
          answered.value = true
          pass?.release()
          try await converse(
            outbox: outbox,
            heartbeat: .heartbeat,
            heartbeatTimeout: Self.heartbeatTimeout,
            inbound: response.messages,
            handle: { try handle($0, on: session, orphaned) }
          )
        }
      )
    }
  }

  private func handle(
    _ message: Reeve_V1_NodeDown,
    on session: SessionNumber,
    _ orphaned: Outbox<Void>
  ) throws {
    switch message.message {
    case .welcome(let wire):
      runtime.post(.rackWelcomed(session, try Generation(wire: wire.generation)))
      onWelcome()
    case .orders(let wire): runtime.post(.rackOrdered(session, try NodeCommands(wire: wire)))
    case .heartbeat(let heartbeat): if heartbeat.withoutMaster { orphaned.post(()) }
    case nil:
      throw RPCError(code: .invalidArgument, message: "the rack scheduler sent an empty message")
    }
  }
}

extension NodeUpMessage {
  fileprivate func wire(at location: Reeve_V1_LocateReply) -> Reeve_V1_NodeUp {
    var upMessage = Reeve_V1_NodeUp()
    switch self {
    case .statement(let registration):
      upMessage.statement = Reeve_V1_NodeStatement(registration)
      upMessage.statement.`protocol` = protocolVersion
      upMessage.statement.cluster = location.cluster
      upMessage.statement.rack = location.rack
      upMessage.statement.ticket = location.ticket
    case .report(let report): upMessage.report = Reeve_V1_NodeReport(report)
    case .heartbeat: upMessage.heartbeat = Reeve_V1_Heartbeat()
    }
    return upMessage
  }
}
