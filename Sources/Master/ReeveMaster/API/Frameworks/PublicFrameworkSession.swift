import GRPCCore
import Logging
import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf
import Synchronization

/// Serves one session of `FrameworkService`. The framework belongs to the caller.
final class PublicFrameworkSession: Sendable {
  typealias Request = Reeve_Api_V1_OpenSessionRequest
  typealias Response = Reeve_Api_V1_OpenSessionResponse

  private typealias OpenRequest = (serial: UInt64, field: String, held: HeldBytes?)

  static let methods: [PublicMethod] = [
    .bidirectional(Reeve_Api_V1_FrameworkService.Method.OpenSession.descriptor, .submit) {
      try await PublicFrameworkSession($1).run($0, $2)
    }
  ]

  /// The silence after which a framework counts as disconnected. Both sides send at least every 1.5 seconds.
  private static let heartbeatTimeout = TimeSpan.seconds(10)
  /// The unanswered requests to reconcile all tasks. Each takes four bytes, but makes the core visit every task.
  private static let fullReconcilesMax = 4
  /// The memory of an unanswered request, and of each task in its reply, roughly.
  private static let replyBytes = 256

  private let runtime: MasterRuntime
  private let permit: Permit
  private let context: ServerContext?
  private let session: SessionNumber
  private let outbox = Outbox<MasterRuntime.FrameworkMessage>()
  private let subscription = LatestValue<(framework: JobID, takesBatches: Bool, isPinged: Bool)>()
  /// The unanswered requests under numbers of this session, because a framework's serials needn't be unique.
  private let unansweredRequests = Mutex<(last: UInt64, requests: [UInt64: OpenRequest])>(
    (0, [:])
  )
  private let openFullReconciles = Mutex<Set<UInt64>>([])

  private init(_ call: UserCall) {
    runtime = call.runtime
    permit = call.permit
    context = call.context
    session = SessionNumber(call.runtime.sessions.next())
  }

  /// Runs the session until one side ends it.
  /// - Throws: The status of the call, unless the framework has closed the stream.
  @concurrent private func run(
    _ requests: RPCAsyncSequence<Request, any Error>,
    _ writer: RPCWriter<Response>
  )
    async throws
  {
    runtime.frameworks.insert(outbox, for: session)
    defer {
      _ = runtime.frameworks.remove(session)
      runtime.post(.frameworkDisconnected(session))
    }
    do {
      try await converse(
        outbox: outbox,
        heartbeat: .heartbeat,
        heartbeatTimeout: self.subscription.value?.isPinged == true ? nil : Self.heartbeatTimeout,
        inbound: requests,
        write: { [self] messages in
          try await writer.write(messages, as: response(to:)) {
            subscription.value?.takesBatches == true ? try Response.batches(of: $0) : $0
          }
        },
        handle: { [self] request in
          guard let framework = subscription.value?.framework else { return try subscribe(request) }
          runtime.post(request.unbatched.compactMap { event(for: $0, of: framework) })
        }
      )
    } catch {
      let framework = subscription.value?.framework.text ?? "?"
      runtime.log.notice(
        "framework disconnected",
        metadata: ["framework": "\(framework)", "session": "\(session)", "reason": "\(error)"]
      )
      throw rpcError(for: error)
    }
  }

  private func subscribe(_ request: Request) throws(Refusal) {
    guard case .subscribe(let message)? = request.request else {
      throw .missing("subscribe", hint: "send it as the first request")
    }
    var info: FrameworkInfo
    let job = message.jobID.isEmpty ? nil : JobID(message.jobID)
    do throws(Refusal) {
      info = try FrameworkInfo(message)
      try job?.validate(field: "job_id")
    } catch { throw error.inSession("subscribe") }
    info.user = permit.caller.user
    subscription.value = (info.id, message.batches, message.pings)
    if message.pings { context?.startPings(limit: Self.heartbeatTimeout) }
    runtime.subscribers.insert(MasterRuntime.PendingSubscription(id: info.id, permit: permit), for: session)
    runtime.log.info(
      "framework subscribed",
      metadata: ["framework": "\(info.id)", "role": "\(info.role)", "session": "\(session)"]
    )
    runtime.post(.callerSeen(permit.caller))
    runtime.post(.frameworkSubscribed(session, info, resuming: job))
  }

  /// Converts and admits one request. An invalid one gets an error as its reply, and the session continues.
  /// - Returns: The event for the core. `nil`: the request is invalid, or a heartbeat.
  private func event(for message: Request, of framework: JobID) -> MasterEvent? {
    if case .heartbeat? = message.request { return nil }
    let held = ConnectionBudget.current?.holdAnswer(Self.replyBytes * (1 + message.reconcile.taskIds.count))
    let number = unansweredRequests.withLock { open in
      open.last += 1
      open.requests[open.last] = (message.serial, message.fieldName, held)
      return open.last
    }
    do throws(Refusal) {
      var request = try FrameworkRequest(message, of: framework)
      if case .accept(let offers, let spec, let hasRoom, let defaults) = request {
        request = .accept(offers, try permit.admit(spec), hasRoom: hasRoom, defaults: defaults)
      }
      if case .reconcile(let tasks) = request, tasks.isEmpty { try admitFullReconcile(number) }
      return try runtime.handle(request, serial: number, on: session).limited(to: permit.caller)
    } catch {
      outbox.post(.reply(number, .failure(error)))
      return nil
    }
  }

  private func admitFullReconcile(_ number: UInt64) throws(Refusal) {
    if openFullReconciles.withLock({ $0.count < Self.fullReconcilesMax && $0.insert(number).inserted }) {
      return
    }
    throw Refusal(
      .unavailable,
      "\(Self.fullReconcilesMax) requests to reconcile all tasks are still unanswered",
      hint: "wait for their replies"
    )
  }

  /// - Returns: `nil` for a successful reply that the framework doesn't want.
  private func response(to message: MasterRuntime.FrameworkMessage) throws -> Response? {
    var response = Response()
    switch message {
    case .welcome(let welcome):
      response.subscribed = .with {
        $0.frameworkID = welcome.framework.text
        $0.jobID = welcome.job.text
        $0.resumed = welcome.isResumed
      }
    case .offers(let offers): response.offers.offers = offers.map { Reeve_Api_V1_Offer($0) }
    case .rescinded(let offers, let reason):
      response.rescinded.offerIds = offers.map(\.rawValue)
      response.rescinded.reason = Reeve_Api_V1_RescindReason(reason)
    case .updates(let updates):
      response.updates.updates = updates.map { Reeve_Api_V1_TaskUpdate(runtime.complete($0)) }
    case .inverseOffers(let offers):
      response.inverseOffers.offers = offers.map { Reeve_Api_V1_InverseOffer($0) }
    case .reply(let number, let result):
      guard let request = unansweredRequests.withLock({ $0.requests.removeValue(forKey: number) }) else {
        return nil
      }
      openFullReconciles.withLock { _ = $0.remove(number) }
      switch result {
      case .success where request.serial == 0: return nil
      case .success(let reply): response.reply = Reeve_Api_V1_SessionReply(reply)
      case .failure(let refusal):
        response.reply.error = Reeve_Api_V1_ApiError(refusal.inSession(request.field))
      }
      response.reply.serial = request.serial
    case .heartbeat: response.heartbeat = Reeve_Api_V1_Heartbeat()
    case .refused(let refusal):
      throw RPCError(
        refusal.inSession("subscribe"),
        as: refusal.code == .unavailable
          ? .unavailable : refusal.code == .invalid ? .invalidArgument : .aborted
      )
    }
    return response
  }
}

extension Reeve_Api_V1_OpenSessionRequest {
  /// The name of the field that is set. Empty: none.
  fileprivate var fieldName: String {
    switch request {
    case .subscribe: "subscribe"
    case .setDemand: "set_demand"
    case .accept: "accept"
    case .decline: "decline"
    case .acknowledge: "acknowledge"
    case .kill: "kill"
    case .reconcile: "reconcile"
    case .sendMessage: "send_message"
    case .locate: "locate"
    case .setProgress: "set_progress"
    case .tearDown: "tear_down"
    case .heartbeat: "heartbeat"
    case .batch: "batch"
    case nil: ""
    }
  }
}

extension Refusal {
  /// Replaces the model's name of the field by its path in a request with the field `parent`.
  fileprivate func inSession(_ parent: String) -> Refusal {
    let renamed =
      switch parent {
      case "subscribe": renaming(["framework": "framework_id", "name": "display_name"])
      case "set_demand":
        renaming([
          "shapes": "demands", "shape": "resources", "racks": "preferred_racks", "cpus": "resources.cpus",
          "memory": "resources.memory_bytes", "disk": "resources.disk_bytes",
        ])
      case "accept" where field.hasPrefix("tasks["): withSpecField
      case "accept", "decline":
        renaming([
          "offers": "offer_ids", "addition": "request_id", "begin": "tasks", "dependencies": "tasks",
        ])
      default: renaming(["tasks": "task_ids", "task": "task_id", "data": "line"])
      }
    return renamed.below(parent)
  }
}
