import FoundationEssentials
import GRPCCore
import Logging
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

/// The master's end of the streams to racks.
struct RackSessionService: Reeve_V1_RackSession.SimpleServiceProtocol {
  let runtime: MasterRuntime

  /// The silence after which a rack scheduler counts as disconnected.
  private static let heartbeatTimeout = TimeSpan.seconds(3)

  @concurrent func open(
    request: RPCAsyncSequence<Reeve_V1_RackUp, any Error>,
    response: RPCWriter<Reeve_V1_RackDown>,
    context: ServerContext
  ) async throws {
    let session = SessionNumber(runtime.sessions.next())
    let outbox = Outbox<MasterRuntime.RackMessage>()
    runtime.racks.insert(outbox, for: session)
    let name = LatestValue<String>()
    let allowance = LatestValue<TimeSpan>()
    let version = LatestValue<String>()
    var silence = TimeSpan.zero
    defer {
      _ = runtime.racks.remove(session)
      runtime.post(.rackDisconnected(session, silentFor: silence))
    }
    let stream = context.directStream()
    let parts = MessageParts<RackReport>()
    do {
      try await converse(
        outbox: outbox,
        heartbeat: .heartbeat,
        heartbeatTimeout: Self.heartbeatTimeout + (allowance.value ?? .zero),
        inbound: request,
        on: stream,
        write: { [cluster = runtime.cluster] in
          try await stream.write($0) { try $0.wire(cluster, masters: runtime.masterList.value ?? "") }
        },
        handle: { message in
          if name.value == nil {
            allowance.value = .microseconds(Int64(message.hello.allowanceMicros))
            version.value = message.hello.version
            name.value = try handle(hello: message, on: session)
          } else {
            try handle(message, after: parts, on: session, of: version.value ?? "")
          }
        }
      )
    } catch {
      silence = (error as? PeerTimeout)?.span ?? .zero
      runtime.log.notice(
        "rack scheduler disconnected",
        metadata: ["rack": "\(name.value ?? "?")", "session": "\(session)", "reason": "\(error)"]
      )
      throw rpcError(for: error is WireError ? Refusal(ofRequest: error) : error)
    }
  }

  private func handle(hello message: Reeve_V1_RackUp, on session: SessionNumber) throws -> String {
    guard case .hello(let wire)? = message.message else {
      throw RPCError(code: .invalidArgument, message: "a rack scheduler's stream must start with a hello")
    }
    guard wire.cluster.isEmpty || ClusterID(bytes: wire.cluster) == runtime.cluster else {
      throw RPCError(code: .failedPrecondition, message: "the rack scheduler belongs to another cluster")
    }
    let hello = try RackHello(wire: wire)
    _ = try Address(parsing: hello.address)
    runtime.log.info(
      "rack scheduler connected",
      metadata: [
        "rack": "\(hello.rack)", "claim": "\(hello.claim)", "address": "\(hello.address)",
        "session": "\(session)",
      ]
    )
    runtime.post(.rackConnected(session, hello))
    return hello.rack
  }

  private func handle(
    _ message: Reeve_V1_RackUp,
    after parts: MessageParts<RackReport>,
    on session: SessionNumber,
    of version: String
  ) throws {
    func wholeReport(_ field: String, _ wire: Reeve_V1_RackReport) throws -> RackReport {
      var report = try parts.join(RackReport(field, wire: wire))
      report.consider(version: version)
      return report
    }
    switch message.message {
    case .statement(let wire): runtime.post(.rackRegistered(session, try wholeReport("statement", wire)))
    case .report(let wire): runtime.post(.rackReported(session, try wholeReport("report", wire)))
    case .part(let part): parts.add(try RackReport("part", wire: part))
    case .heartbeat: break
    case .hello, nil:
      throw RPCError(code: .invalidArgument, message: "a hello is only allowed at the start of a stream")
    }
  }
}

extension MasterRuntime.RackMessage {
  fileprivate func wire(_ cluster: ClusterID, masters: String) throws -> Reeve_V1_RackDown {
    var downMessage = Reeve_V1_RackDown()
    switch self {
    case .assignment(let assignment):
      downMessage.assignment = Reeve_V1_RackAssignment(assignment)
      downMessage.assignment.cluster = .init(cluster.bytes)
    case .tunnels(let ids): downMessage.tunnels.ids = ids
    case .orders(let commands): downMessage.orders = Reeve_V1_RackOrders(commands)
    case .part(let part): downMessage.part = Reeve_V1_RackOrders(part)
    case .heartbeat: downMessage.heartbeat.masters = masters
    case .refused(let reason): throw RPCError(code: .aborted, message: reason)
    }
    return downMessage
  }
}

/// Tells nodes the address of their rack scheduler, and which nodes have checkpoints of a task.
struct DirectoryService: Reeve_V1_Directory.SimpleServiceProtocol {
  let runtime: MasterRuntime

  @concurrent func locate(request: Reeve_V1_LocateRequest, context: ServerContext) async throws
    -> Reeve_V1_LocateReply
  {
    try TaskName.validate(request.node, of: "node", field: "node")
    try context.peer.check(isNode: request.node)
    if !request.rack.isEmpty { try TaskName.validate(request.rack, of: "rack", field: "rack") }
    if !request.cluster.isEmpty { try check(request.cluster, of: request.node) }
    runtime.incompatibleNodes.remove(request.node)
    let rack = request.rack.isEmpty ? nil : request.rack
    let credential = context.peer.process?.id ?? 0
    if !request.reached.isEmpty {
      runtime.log.warning(
        "node can't reach its rack scheduler",
        metadata: ["node": "\(request.node)", "address": "\(request.unreachable.quoted)"]
      )
      runtime.post(.rackUnreachable(node: request.node, at: request.unreachable, reached: request.reached))
    }
    let reply = runtime.ask(runtime.locations) {
      .nodeLocated($0, node: request.node, rack: rack, credential: credential, isVirtual: request.isVirtual)
    }
    switch await reply.value {
    case .failure(let refusal): throw refusal
    case .success(let location):
      var answer = Reeve_V1_LocateReply()
      answer.node = location.node.rawValue
      answer.rack = location.rack.rawValue
      answer.address = location.address
      answer.alternatives = location.alternatives
      answer.generation = Reeve_V1_Generation(location.generation)
      answer.cluster = .init(runtime.cluster.bytes)
      let ticket = PlacementTicket(
        cluster: runtime.cluster,
        rack: location.rack,
        node: location.node,
        name: request.node
      )
      answer.ticket = ticket.signature(by: runtime.token)
      return answer
    }
  }

  @concurrent func findHolders(request: Reeve_V1_FindHoldersRequest, context: ServerContext) async throws
    -> Reeve_V1_FindHoldersReply
  {
    try TaskName.validate(request.node, of: "node", field: "node")
    try context.peer.check(isNode: request.node)
    // Tasks of other clusters can have the same numbers.
    try check(request.cluster, of: request.node)
    let task = TaskNumber(request.task)
    let checkpointHolders = await runtime.ask(runtime.holders) {
      .holdersSought($0, task, node: request.node)
    }.value
    var answer = Reeve_V1_FindHoldersReply()
    answer.holders = checkpointHolders.holders.map { holder in
      var wire = Reeve_V1_CheckpointHolder()
      wire.node = holder.node
      wire.address = holder.address
      return wire
    }
    if let keptFor = checkpointHolders.keptFor { answer.keepSeconds = UInt32(clamping: Int(keptFor.seconds)) }
    answer.tried = checkpointHolders.mayHaveCopies
    return answer
  }

  func check(_ bytes: Data, of node: String) throws {
    let cluster = ClusterID(bytes: bytes)
    guard cluster == runtime.cluster else {
      throw RPCError(
        code: .failedPrecondition,
        message:
          "the data of node \"\(node)\" belongs to cluster \(cluster?.description ?? "?"), but this "
          + "master belongs to cluster \(runtime.cluster); start the agent with another --data "
          + "directory, or with its own master"
      )
    }
  }
}
