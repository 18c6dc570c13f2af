import GRPCCore
import Logging
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

/// The rack scheduler's end of the streams to nodes.
struct NodeSessionService: Reeve_V1_NodeSession.SimpleServiceProtocol {
  let process: RackProcess
  /// Verifies the tickets of nodes.
  let token: Token
  let masters: MasterEndpoints

  /// The silence after which a stream is closed that the core doesn't end before, because no node has
  /// registered on it.
  ///
  /// A silent node is suspect at first, and lost only after the node timeout. If its stream were closed sooner,
  /// the agents on a busy machine would all connect again at once, and be silent for even longer.
  private static let heartbeatTimeout = TimeSpan.seconds(60)

  @concurrent func open(
    request: RPCAsyncSequence<Reeve_V1_NodeUp, any Error>,
    response: RPCWriter<Reeve_V1_NodeDown>,
    context: ServerContext
  ) async throws {
    let session = SessionNumber(process.sessions.next())
    let outbox = Outbox<RackRuntime.NodeMessage>()
    let node = LatestValue<(NodeNumber, RackRuntime)>()
    defer {
      if let (number, runtime) = node.value {
        _ = runtime.nodes.remove(session)
        runtime.post(.nodeDisconnected(session, number))
      }
    }
    let stream = context.directStream()
    let parts = MessageParts<NodeReport>()
    do {
      try await converse(
        outbox: outbox,
        heartbeat: .heartbeat,
        heartbeatTimeout: Self.heartbeatTimeout,
        inbound: request,
        on: stream,
        write: {
          let isWithoutMaster = node.value?.1.isOrphaned ?? false
          try await stream.write($0) { try $0.wire(isWithoutMaster: isWithoutMaster, masters: masters) }
        },
        handle: { message in
          if let (number, runtime) = node.value {
            try handle(message, after: parts, of: number, on: session, at: runtime)
          } else if case .part(let wire)? = message.message {
            parts.add(try NodeReport(wire: wire))
          } else {
            node.value = try handle(
              statement: message,
              after: parts,
              from: context.peer,
              on: session,
              answering: outbox
            )
          }
        }
      )
    } catch {
      process.log.notice(
        "node disconnected",
        metadata: ["node": "\(node.value?.0.description ?? "?")", "reason": "\(error)"]
      )
      throw rpcError(for: error is WireError ? Refusal(ofRequest: error) : error)
    }
  }

  private func handle(
    statement message: Reeve_V1_NodeUp,
    after parts: MessageParts<NodeReport>,
    from peer: Peer,
    on session: SessionNumber,
    answering outbox: Outbox<RackRuntime.NodeMessage>
  ) throws -> (NodeNumber, RackRuntime) {
    guard case .statement(let wire)? = message.message else {
      throw RPCError(code: .invalidArgument, message: "a node's stream must start with its registration")
    }
    guard let ownCluster = process.cluster.value else {
      throw RPCError(code: .unavailable, message: "the rack scheduler isn't connected to a master yet")
    }
    guard ClusterID(bytes: wire.cluster) == ownCluster else {
      throw RPCError(code: .failedPrecondition, message: "the node belongs to another cluster")
    }
    guard let runtime = process.racks[RackNumber(wire.rack)] else {
      throw RPCError(code: .unavailable, message: "this process doesn't serve rack \(wire.rack)")
    }
    var registration = try NodeRegistration(wire: wire)
    _ = try Address(parsing: registration.address)
    try peer.check(isNode: registration.name)
    try PlacementTicket(
      cluster: ownCluster,
      rack: RackNumber(wire.rack),
      node: registration.node,
      name: registration.name
    )
    .verify(wire.ticket, with: token)
    registration.ends += parts.join(NodeReport()).ends
    registration.attributeToSender()
    runtime.nodes.insert(outbox, for: session)
    // The process may have stopped serving the rack meanwhile. It would then never close this stream.
    guard process.racks[RackNumber(wire.rack)] === runtime else {
      throw RPCError(code: .unavailable, message: "this process no longer serves rack \(wire.rack)")
    }
    runtime.post(.nodeConnected(session, registration))
    return (registration.node, runtime)
  }

  private func handle(
    _ message: Reeve_V1_NodeUp,
    after parts: MessageParts<NodeReport>,
    of node: NodeNumber,
    on session: SessionNumber,
    at runtime: RackRuntime
  ) throws {
    switch message.message {
    case .report(let wire):
      var report = try parts.join(NodeReport(wire: wire))
      report.attribute(to: node)
      runtime.post(.nodeReported(session, node, report))
    case .part(let wire):
      parts.add(try NodeReport(wire: wire))
      runtime.post(.nodeBeat(session, node))
    case .heartbeat: runtime.post(.nodeBeat(session, node))
    case .statement, nil:
      throw RPCError(
        code: .invalidArgument,
        message: "a registration is only allowed at the start of a stream"
      )
    }
  }
}

extension RackRuntime.NodeMessage {
  fileprivate func wire(isWithoutMaster: Bool, masters: MasterEndpoints) throws -> Reeve_V1_NodeDown {
    var downMessage = Reeve_V1_NodeDown()
    switch self {
    case .welcome(let generation): downMessage.welcome.generation = Reeve_V1_Generation(generation)
    case .tunnel(let request): downMessage.tunnel = request
    case .orders(let commands): downMessage.orders = Reeve_V1_NodeOrders(commands)
    case .part(let part): downMessage.part = Reeve_V1_NodeOrders(part)
    case .heartbeat:
      downMessage.heartbeat.withoutMaster = isWithoutMaster
      downMessage.heartbeat.masters = masters.announced
    case .refused(let reason): throw RPCError(code: .aborted, message: reason)
    }
    return downMessage
  }
}
