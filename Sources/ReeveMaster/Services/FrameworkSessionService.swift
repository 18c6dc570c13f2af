import GRPCCore
import Logging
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
    try await FrameworkStream(runtime: call.runtime, permit: call.permit).run(request, response)
  }
}

/// The stream of one framework, whose owner is the caller.
private struct FrameworkStream {
  let runtime: MasterRuntime
  let permit: Permit

  /// The silence after which a framework counts as disconnected. Both sides send at least every 1.5 seconds.
  private static let heartbeatTimeout = TimeSpan.seconds(10)

  @concurrent func run(
    _ request: RPCAsyncSequence<Reeve_V1_FrameworkUp, any Error>,
    _ response: RPCWriter<Reeve_V1_FrameworkDown>
  ) async throws {
    let session = SessionNumber(runtime.sessions.next())
    let outbox = Outbox<MasterRuntime.FrameworkMessage>()
    runtime.frameworks.insert(outbox, for: session)
    let subscription = LatestValue<Subscription>()
    defer {
      _ = runtime.frameworks.remove(session)
      runtime.post(.frameworkDisconnected(session))
    }
    do {
      try await converse(
        outbox: outbox,
        heartbeat: .heartbeat,
        heartbeatTimeout: Self.heartbeatTimeout,
        inbound: request,
        write: {
          let mayGather = subscription.value?.mayGather ?? false
          try await response.write(
            $0,
            as: { try $0.wire() },
            gather: { mayGather ? try Reeve_V1_FrameworkDown.gather($0) : $0 }
          )
        },
        handle: { message in
          if let subscription = subscription.value {
            runtime.post(
              try message.separate().compactMap { handle($0, of: subscription.info, on: session, outbox) }
            )
          } else {
            subscription.value = try handle(subscription: message, on: session)
          }
        }
      )
    } catch {
      runtime.log.notice(
        "a framework's stream ended",
        metadata: [
          "framework": "\(subscription.value?.info.id.text ?? "?")", "session": "\(session)",
          "reason": "\(error)",
        ]
      )
      throw rpcError(for: error is WireError ? Refusal(ofRequest: error) : error)
    }
  }

  /// The framework at the other end of a stream.
  private struct Subscription {
    let info: FrameworkInfo
    /// Whether the framework understands several messages combined into one.
    let mayGather: Bool
  }

  private func handle(subscription message: Reeve_V1_FrameworkUp, on session: SessionNumber) throws
    -> Subscription
  {
    guard case .subscribe(let wire)? = message.message else {
      throw RPCError(code: .invalidArgument, message: "A framework's stream begins with its subscription.")
    }
    guard wire.`protocol` == protocolVersion else {
      throw RPCError(
        code: .failedPrecondition,
        message: "The framework speaks protocol \(wire.`protocol`), this master \(protocolVersion)."
      )
    }
    var info = try FrameworkInfo(wire: wire)
    try info.validate()
    do throws(Refusal) { info.user = try permit.caller.owner(requested: info.user) } catch {
      permit.record("subscribe", object: info.id.text, refusal: error)
      throw error
    }
    runtime.subscribers.insert(MasterRuntime.PendingSubscription(id: info.id, permit: permit), for: session)
    runtime.log.info(
      "framework",
      metadata: ["framework": "\(info.id)", "role": "\(info.role)", "session": "\(session)"]
    )
    runtime.post(.frameworkSubscribed(session, info))
    return Subscription(info: info, mayGather: wire.capabilities.contains("batches"))
  }

  /// Handles one message. An invalid one gets an error as its answer, and the stream continues.
  /// - Returns: The event for the core, if there is one.
  private func handle(
    _ message: Reeve_V1_FrameworkUp,
    of info: FrameworkInfo,
    on session: SessionNumber,
    _ outbox: Outbox<MasterRuntime.FrameworkMessage>
  ) -> MasterEvent? {
    if case .heartbeat? = message.message { return nil }
    do {
      var request = try FrameworkRequest(wire: message, of: info)
      if case .accept(let offers, let spec, let hasRoom) = request {
        request = .accept(offers, try permit.admit(spec), hasRoom: hasRoom)
      }
      return try runtime.handle(request, serial: message.serial, on: session).limited(to: permit.caller)
    } catch {
      outbox.post(.reply(message.serial, .failure(Refusal(ofRequest: error))))
      return nil
    }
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
    // `aborted` tells the framework to give up, and `unavailable` to try again later.
    case .refused(let refusal):
      throw RPCError(refusal, as: refusal.code == .unavailable ? .unavailable : .aborted)
    }
    return down
  }
}
