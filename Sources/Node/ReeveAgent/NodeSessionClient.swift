import GRPCCore
import Glibc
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
  /// See `AgentReach`.
  var followsRoute = false
  var onWelcome: @Sendable () -> Void = {}

  /// The silence after which the rack scheduler counts as disconnected.
  private static var heartbeatTimeout: TimeSpan { .seconds(3) }

  /// The exit code of all commands for a rejected request.
  private static var refusedStatus: Int32 { 3 }

  private var masters: MasterEndpoints { runtime.membership.masters }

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
      if followsRoute { await runtime.followRoute() }
      let orphaned = Outbox<Void>()
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          // The rack scheduler may hang. The timeout grows, so the node could be lost before it finds the new one.
          let inquiry = Task {
            try? await Task.sleep(Self.heartbeatTimeout + masters.allowance)
            if !Task.isCancelled { orphaned.post(()) }
          }
          defer { inquiry.cancel() }
          let connection = try await connect(to: location, within: timeout)
          defer { connection.opened.close() }
          try await open(on: connection, within: timeout, location: location, orphaned: orphaned) {
            inquiry.cancel()
            pass?.release()
          }
        }
        group.addTask { try await awaitSuccessor(of: location, orphaned) }
        defer { group.cancelAll() }
        try await group.next()
      }
    }
  }

  /// A rack scheduler that listens on all interfaces is expected on the master's machine.
  private func rackAddress(_ text: String) throws -> Address {
    let address = try Address(parsing: text)
    return address.isAnywhere ? Address(host: masters.current.host, port: address.port) : address
  }

  /// Connects to the node's rack scheduler. If only another one answers, the master is notified.
  @concurrent private func connect(to location: Reeve_V1_LocateReply, within timeout: TimeSpan) async throws
    -> PeerConnection
  {
    let dialer = Dialer(.rack, credentials: runtime.membership.credentials)
    let assigned: Dialer.Group = ([try rackAddress(location.address)], .seconds(1) + masters.allowance)
    let limit = timeout + masters.allowance
    do { return try await dialer.connect(to: [assigned], within: limit) } catch {
      // A busy rack scheduler gets a second try with more time.
      let deservesTime = (error as? PeerTimeout)?.mayBeBusy == true && timeout == Self.heartbeatTimeout
      let alternatives = try location.alternatives.map(rackAddress)
      // The assigned one takes part, because the whole network may have been down until now.
      guard !deservesTime, !alternatives.isEmpty,
        let reached = try? await dialer.connect(
          to: [assigned, (alternatives, .zero)],
          within: limit + masters.allowance
        )
      else { throw error }
      guard !assigned.addresses.contains(reached.address),
        let index = alternatives.firstIndex(of: reached.address)
      else { return reached }
      reached.opened.close()
      var complaint = Reeve_V1_LocateRequest()
      complaint.unreachable = location.address
      complaint.reached = location.alternatives[index]
      _ = try await locate(complaint, within: timeout)
      throw error
    }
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

  @concurrent private func locate(
    _ complaint: Reeve_V1_LocateRequest = Reeve_V1_LocateRequest(),
    within timeout: TimeSpan
  ) async throws -> Reeve_V1_LocateReply {
    var request = complaint
    request.node = runtime.membership.node
    request.rack = runtime.membership.rack ?? ""
    request.isVirtual = runtime.membership.isVirtual
    request.cluster = .init(runtime.fence.cluster?.bytes ?? [])
    return try await masters.withChannel(credentials: runtime.membership.credentials, within: timeout) {
      [request] channel in
      // The master answers some seconds later if the node's rack has no rack scheduler yet.
      let limit = timeout + masters.allowance + .seconds(2)
      var options = callOptions
      options.timeout = .microseconds(limit.microseconds)
      do {
        return try await Reeve_V1_Directory.Client(wrapping: channel).locate(request, options: options)
      } catch let error as RPCError where error.code == .deadlineExceeded {
        throw PeerTimeout(span: limit, mayBeBusy: true)
      } catch let error as RPCError {
        exitIfOfOtherKind(error)
        throw error
      }
    }
  }

  /// Ends the process if the cluster is for the other kind of nodes, because that never changes.
  private func exitIfOfOtherKind(_ error: RPCError) {
    guard let refusal = Refusal(status: error), refusal.field == "virtual" else { return }
    log.critical("node rejected, exiting", metadata: ["reason": "\(refusal.text)"])
    _exit(Self.refusedStatus)
  }

  @concurrent private func open(
    on connection: PeerConnection,
    within timeout: TimeSpan,
    location: Reeve_V1_LocateReply,
    orphaned: Outbox<Void>,
    onAnswer: @escaping @Sendable () -> Void
  ) async throws {
    let session = SessionNumber(runtime.sessions.next())
    let outbox = Outbox<NodeUpMessage>()
    runtime.racks.insert(outbox, for: session)
    defer {
      _ = runtime.racks.remove(session)
      runtime.post(.rackDisconnected(session))
    }
    runtime.post(.rackConnected(session))
    let stream = LatestValue<DirectStream>()
    let parts = MessageParts<NodeCommands>()
    try await openStream(answeredWithin: timeout + connection.allowance) { answered in
      try await Reeve_V1_NodeSession.Client(wrapping: connection.opened.channel).open(
        options: callOptions,
        requestProducer: { writer in
          try await writer.write(outbox, on: stream) { $0.wire(at: location, of: runtime.membership) }
        },
        onResponse: { response in
          answered.value = true
          stream.value = DirectStream(response.metadata)
          onAnswer()
          try await converse(
            outbox: outbox,
            heartbeat: .heartbeat,
            heartbeatHasNews: false,
            heartbeatTimeout: Self.heartbeatTimeout + connection.allowance,
            inbound: response.messages,
            on: stream.value,
            handle: { try handle($0, after: parts, on: session, orphaned) }
          )
        }
      )
    }
  }

  private func handle(
    _ message: Reeve_V1_NodeDown,
    after parts: MessageParts<NodeCommands>,
    on session: SessionNumber,
    _ orphaned: Outbox<Void>
  ) throws {
    switch message.message {
    case .welcome(let wire):
      runtime.post(.rackWelcomed(session, try Generation(wire: wire.generation)))
      onWelcome()
    case .tunnel(let request): runtime.tunnel.open(for: request)
    case .orders(let wire): runtime.post(.rackOrdered(session, try parts.join(NodeCommands(wire: wire))))
    case .part(let wire): parts.add(try NodeCommands(wire: wire))
    case .heartbeat(let heartbeat):
      masters.learn(heartbeat.masters)
      if heartbeat.withoutMaster { orphaned.post(()) }
    case nil:
      throw RPCError(code: .invalidArgument, message: "the rack scheduler sent an empty message")
    }
  }
}

extension NodeUpMessage {
  fileprivate func wire(at location: Reeve_V1_LocateReply, of node: AgentMembership) -> Reeve_V1_NodeUp {
    var upMessage = Reeve_V1_NodeUp()
    switch self {
    case .statement(let registration):
      upMessage.statement = Reeve_V1_NodeStatement(registration)
      if let address = node.address.value { upMessage.statement.address = address.description }
      upMessage.statement.version = ReleaseVersion.current.description
      upMessage.statement.cluster = location.cluster
      upMessage.statement.rack = location.rack
      upMessage.statement.ticket = location.ticket
    case .report(let report): upMessage.report = Reeve_V1_NodeReport(report)
    case .part(let part): upMessage.part = Reeve_V1_NodeReport(part)
    case .heartbeat: upMessage.heartbeat = Reeve_V1_Heartbeat()
    }
    return upMessage
  }
}
