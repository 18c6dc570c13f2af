import GRPCCore
import GRPCNIOTransportHTTP2
import Logging
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Runs the scheduler of one rack, and keeps its stream to the master open.
struct RackSessionClient: Sendable {
  /// The reason why this process serves a rack.
  enum Tenure: Sendable {
    /// The rack belongs to this process and has this name.
    case own(String)
    /// The process waits for a rack from the master. The closure is called when it gets one.
    case standby(@Sendable () -> Void)
  }

  private let tenure: Tenure
  private let process: RackProcess
  private let options: RackOptions
  private let address: Address
  private let runtime: RackRuntime
  private let log: Logger
  /// The rack that the master has assigned. `nil`: none yet.
  private let assignedRack = LatestValue<RackAssignment>()
  private let incarnation = UInt64.random(in: 1 ... .max)

  private static let heartbeatTimeout = TimeSpan.seconds(5)

  init(_ tenure: Tenure, of process: RackProcess, _ options: RackOptions, reachedAt address: Address) {
    self.tenure = tenure
    self.process = process
    self.options = options
    self.address = address
    log = process.log
    let settings = RackSettings(locality: options.locality, localityWait: options.localityWait)
    runtime = RackRuntime(settings, log: log)
  }

  /// The other end of the stream and the rack, for the log.
  private var peerDescription: String {
    switch tenure {
    case .own(let name): "master (rack \(name))"
    case .standby: "master (no rack yet)"
    }
  }

  /// Runs until the task is cancelled, or until the master has assigned the rack to another process.
  @concurrent func runUntilCancelled() async {
    runtime.start()
    await keepOpen(peerDescription, log: log, timeout: Self.heartbeatTimeout) { timeout in
      do {
        try await options.masters.withChannel(credentials: Credentials(options.certificate), within: timeout)
        { channel in
          try await open(on: channel, within: timeout + options.masters.allowance)
        }
      } catch let error as RPCError where error.code == .aborted {
        guard case .standby = tenure, assignedRack.value != nil else { throw error }
        throw SessionRevoked(reason: error.message)
      }
    }
    if let rack = assignedRack.value?.rack { process.racks.end(runtime, rack) }
    runtime.stop()
  }

  @concurrent private func open(on channel: Channel, within timeout: TimeSpan) async throws {
    let session = SessionNumber(process.sessions.next())
    let outbox = Outbox<RackRuntime.MasterMessage>()
    runtime.master.insert(outbox, for: session)
    defer {
      _ = runtime.master.remove(session)
      if runtime.orphanedSince.value == nil { runtime.orphanedSince.value = BootClock.boot() }
      runtime.post(.masterDisconnected(session))
    }
    let stream = LatestValue<DirectStream>()
    let parts = MessageParts<RackCommands>()
    try await openStream(answeredWithin: timeout) { answered in
      try await Reeve_V1_RackSession.Client(wrapping: channel).open(
        options: callOptions,
        requestProducer: { writer in
          try await writer.write(hello)
          try await writer.write(outbox, on: stream) { $0.wire() }
        },
        onResponse: { response in
          answered.value = true
          stream.value = DirectStream(response.metadata)
          try await converse(
            outbox: outbox,
            heartbeat: .heartbeat,
            heartbeatHasNews: false,
            heartbeatTimeout: Self.heartbeatTimeout + options.masters.allowance,
            inbound: response.messages,
            on: stream.value,
            handle: { try handle($0, after: parts, on: session) }
          )
        }
      )
    }
  }

  private var hello: Reeve_V1_RackUp {
    var upMessage = Reeve_V1_RackUp()
    let (name, claim): (String, RackHello.Claim) =
      switch tenure {
      case .own(let name): (name, .own)
      case .standby: assignedRack.value.map { ($0.name, .adopted) } ?? ("", .standby)
      }
    upMessage.hello = Reeve_V1_RackHello(
      RackHello(rack: name, claim: claim, address: address.description, incarnation: incarnation)
    )
    upMessage.hello.allowanceMicros = UInt32(clamping: options.masters.allowance.microseconds)
    upMessage.hello.version = ReleaseVersion.current.description
    upMessage.hello.cluster = .init(process.cluster.value?.bytes ?? [])
    return upMessage
  }

  private func handle(
    _ message: Reeve_V1_RackDown,
    after parts: MessageParts<RackCommands>,
    on session: SessionNumber
  ) throws {
    switch message.message {
    case .assignment(let wire):
      let assignment = try RackAssignment(wire: wire)
      process.cluster.value = ClusterID(bytes: wire.cluster)
      if case .standby(let adopted) = tenure, assignedRack.value == nil {
        log.notice("serving another rack", metadata: ["rack": "\(assignment.name)"])
        adopted()
      }
      assignedRack.value = assignment
      runtime.orphanedSince.value = nil
      process.racks.begin(runtime, assignment)
      runtime.post(.masterConnected(session, assignment))
    case .tunnels(let wire): runtime.requestTunnels(wire.ids)
    case .orders(let wire): runtime.post(.masterOrdered(session, try parts.join(RackCommands(wire: wire))))
    case .part(let wire): parts.add(try RackCommands(wire: wire))
    case .heartbeat(let heartbeat): options.masters.learn(heartbeat.masters)
    case nil: throw RPCError(code: .invalidArgument, message: "the master sent an empty message")
    }
  }
}

extension RackRuntime.MasterMessage {
  fileprivate func wire() -> Reeve_V1_RackUp {
    var upMessage = Reeve_V1_RackUp()
    switch self {
    case .statement(let report): upMessage.statement = Reeve_V1_RackReport(report)
    case .report(let report): upMessage.report = Reeve_V1_RackReport(report)
    case .part(let part): upMessage.part = Reeve_V1_RackReport(part)
    case .heartbeat: upMessage.heartbeat = Reeve_V1_Heartbeat()
    }
    return upMessage
  }
}
