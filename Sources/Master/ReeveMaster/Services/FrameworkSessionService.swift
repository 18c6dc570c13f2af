import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

/// The master's end of the streams to frameworks.
struct FrameworkSessionService: Reeve_V1_FrameworkSession.SimpleServiceProtocol {
  let gate: LeaderGate

  @concurrent func open(
    request: RPCAsyncSequence<Reeve_V1_FrameworkUp, any Error>,
    response: RPCWriter<Reeve_V1_FrameworkDown>,
    context: ServerContext
  ) async throws {
    let call = try gate.enter(context, for: .submit)
    let stream = FrameworkStream(call)
    // Whether the framework understands several messages combined into one.
    let mayGather = LatestValue<Bool>()
    try await stream.run(request) { messages in
      let mayGather = mayGather.value ?? false
      try await response.write(
        messages,
        as: { try $0.wire() },
        gather: { mayGather ? try Reeve_V1_FrameworkDown.gather($0) : $0 }
      )
    } subscribe: { message in
      let wire = try Self.subscription(in: message)
      mayGather.value = wire.capabilities.contains("batches")
      return try FrameworkInfo(wire: wire)
    } handle: { messages, info in
      try messages.separate().compactMap { message in
        if case .heartbeat? = message.message { return nil }
        return stream.event(serial: message.serial) { try FrameworkRequest(wire: message, of: info) }
      }
    }
  }

  private static func subscription(in message: Reeve_V1_FrameworkUp) throws -> Reeve_V1_Subscribe {
    guard case .subscribe(let wire)? = message.message else {
      throw RPCError(code: .invalidArgument, message: "a framework's stream must start with a subscription")
    }
    guard wire.`protocol` == protocolVersion else {
      throw RPCError(
        code: .failedPrecondition,
        message: "the framework uses protocol \(wire.`protocol`), but this master uses \(protocolVersion)"
      )
    }
    return wire
  }
}

extension MasterRuntime.FrameworkMessage {
  fileprivate func wire() throws -> Reeve_V1_FrameworkDown {
    var down = Reeve_V1_FrameworkDown()
    switch self {
    case .welcome(let welcome):
      down.subscribed.framework = welcome.framework.text
      down.subscribed.job = welcome.framework.text
      down.subscribed.term = welcome.term.rawValue
      down.subscribed.resumed = welcome.isResumed
      down.subscribed.capabilities = ["batches", "messages", "pinned"]
      down.subscribed.heartbeatMicros = 1_500_000
    case .offers(let offers): down.offers.offers = offers.map { Reeve_V1_Offer($0) }
    case .rescinded(let offers, let reason):
      down.rescind.offers = offers.map(\.rawValue)
      down.rescind.reason = reason.rawValue
    case .updates(let updates): down.updates = Reeve_V1_TaskUpdates(updates)
    case .reply(let serial, let result): down.reply = Reeve_V1_FrameworkReply(serial, result)
    case .heartbeat: down.heartbeat = Reeve_V1_Heartbeat()
    case .refused(let refusal): throw FrameworkStream.status(of: refusal)
    }
    return down
  }
}
