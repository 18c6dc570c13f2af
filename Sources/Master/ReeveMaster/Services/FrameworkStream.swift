import GRPCCore
import Logging
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

/// The session of one framework, whose owner is the caller. The internal and the public protocol share it.
struct FrameworkStream: Sendable {
  private let runtime: MasterRuntime
  private let permit: Permit
  private let session: SessionNumber
  private let outbox = Outbox<MasterRuntime.FrameworkMessage>()

  /// The silence after which a framework counts as disconnected. Both sides send at least every 1.5 seconds.
  private static let heartbeatTimeout = TimeSpan.seconds(10)

  init(_ call: UserCall) {
    (runtime, permit) = (call.runtime, call.permit)
    session = SessionNumber(runtime.sessions.next())
  }

  /// Runs the session until one side ends it.
  /// - Parameters:
  ///   - requests: The messages of the framework.
  ///   - write: Sends messages to the framework.
  ///   - subscribe: Decodes the first message.
  ///   - handle: Turns each further message into events for the core, with the help of `event`.
  /// - Throws: The status of the call, unless the framework has closed the stream.
  @concurrent func run<Request: Sendable>(
    _ requests: RPCAsyncSequence<Request, any Error>,
    write: @escaping @concurrent @Sendable ([MasterRuntime.FrameworkMessage]) async throws -> Void,
    subscribe: @escaping @Sendable (Request) throws -> FrameworkInfo,
    handle: @escaping @Sendable (Request, FrameworkInfo) throws -> [MasterEvent]
  ) async throws {
    runtime.frameworks.insert(outbox, for: session)
    let framework = LatestValue<FrameworkInfo>()
    defer {
      _ = runtime.frameworks.remove(session)
      runtime.post(.frameworkDisconnected(session))
    }
    do {
      try await converse(
        outbox: outbox,
        heartbeat: .heartbeat,
        heartbeatTimeout: Self.heartbeatTimeout,
        inbound: requests,
        write: write
      ) { request in
        if let info = framework.value {
          runtime.post(try handle(request, info))
        } else {
          framework.value = try begin(try subscribe(request))
        }
      }
    } catch {
      runtime.log.notice(
        "framework disconnected",
        metadata: [
          "framework": "\(framework.value?.id.text ?? "?")", "session": "\(session)", "reason": "\(error)",
        ]
      )
      throw rpcError(for: error is WireError ? Refusal(ofRequest: error) : error)
    }
  }

  private func begin(_ requested: FrameworkInfo) throws(Refusal) -> FrameworkInfo {
    var info = requested
    try info.validate()
    do throws(Refusal) { info.user = try permit.caller.owner(requested: info.user) } catch {
      permit.record("subscribe", object: info.id.text, refusal: error)
      throw error
    }
    runtime.subscribers.insert(MasterRuntime.PendingSubscription(id: info.id, permit: permit), for: session)
    runtime.log.info(
      "framework subscribed",
      metadata: ["framework": "\(info.id)", "role": "\(info.role)", "session": "\(session)"]
    )
    runtime.post(.frameworkSubscribed(session, info))
    return info
  }

  /// Decodes and admits one request. An invalid one gets an error as its reply, and the session continues.
  /// - Returns: The event for the core, if the request is valid.
  func event(serial: UInt64, _ decode: () throws -> FrameworkRequest) -> MasterEvent? {
    do {
      var request = try decode()
      if case .accept(let offers, let spec, let hasRoom) = request {
        request = .accept(offers, try permit.admit(spec), hasRoom: hasRoom)
      }
      return try runtime.handle(request, serial: serial, on: session).limited(to: permit.caller)
    } catch {
      outbox.post(.reply(serial, .failure(Refusal(ofRequest: error))))
      return nil
    }
  }

  /// The status of a session that the core ends. `aborted`: give up. `unavailable`: try again later.
  static func status(of refusal: Refusal) -> RPCError {
    RPCError(refusal, as: refusal.code == .unavailable ? .unavailable : .aborted)
  }
}
