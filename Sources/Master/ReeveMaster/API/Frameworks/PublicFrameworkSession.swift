import GRPCCore
import ReeveAPI
import ReeveCore
import ReeveModel
import ReeveRuntime
import SwiftProtobuf
import Synchronization

/// Serves one session of the public `FrameworkService`. It translates the messages of a `FrameworkStream`.
final class PublicFrameworkSession: Sendable {
  typealias Request = Reeve_Api_V1_OpenSessionRequest
  typealias Response = Reeve_Api_V1_OpenSessionResponse

  static let methods: [PublicMethod] = [
    .bidirectional(Reeve_Api_V1_FrameworkService.Method.OpenSession.descriptor, .submit) {
      try await PublicFrameworkSession($1).run($0, $2)
    }
  ]

  private let stream: FrameworkStream
  /// The unanswered requests under numbers of this session, because a framework's serials needn't be unique.
  private let open = Mutex<(last: UInt64, requests: [UInt64: (serial: UInt64, field: String)])>((0, [:]))

  private init(_ call: UserCall) { stream = FrameworkStream(call) }

  private func run(_ requests: RPCAsyncSequence<Request, any Error>, _ writer: RPCWriter<Response>)
    async throws
  {
    try await stream.run(requests) { messages in
      for message in messages {
        if let response = try self.response(to: message) { try await writer.write(response) }
      }
    } subscribe: { request in
      guard case .subscribe(let message)? = request.request else {
        throw Refusal.missing("subscribe", hint: "send it as the first request")
      }
      do throws(Refusal) { return try FrameworkInfo(message) } catch { throw error.inSession("subscribe") }
    } handle: { request, info in
      if case .heartbeat? = request.request { return [] }
      let number = self.open.withLock { open in
        open.last += 1
        open.requests[open.last] = (request.serial, request.fieldName)
        return open.last
      }
      return self.stream.event(serial: number) { try FrameworkRequest(request, of: info) }.map { [$0] } ?? []
    }
  }

  /// - Returns: `nil` for a successful reply that the framework doesn't want.
  private func response(to message: MasterRuntime.FrameworkMessage) throws -> Response? {
    var response = Response()
    switch message {
    case .welcome(let welcome):
      response.subscribed = .with {
        ($0.frameworkID, $0.resumed) = (welcome.framework.text, welcome.isResumed)
      }
    case .offers(let offers): response.offers.offers = offers.map { Reeve_Api_V1_Offer($0) }
    case .rescinded(let offers, let reason):
      response.rescinded.offerIds = offers.map(\.rawValue)
      response.rescinded.reason = Reeve_Api_V1_RescindReason(reason)
    case .updates(let updates): response.updates.updates = updates.map { Reeve_Api_V1_TaskUpdate($0) }
    case .reply(let number, let result):
      guard let request = open.withLock({ $0.requests.removeValue(forKey: number) }) else { return nil }
      response.reply.serial = request.serial
      switch result {
      case .success where request.serial == 0: return nil
      case .success(let count): response.reply.count = Int64(count)
      case .failure(let refusal):
        response.reply.error = Reeve_Api_V1_ApiError(refusal.inSession(request.field))
      }
    case .heartbeat: response.heartbeat = Reeve_Api_V1_Heartbeat()
    case .refused(let refusal): throw FrameworkStream.status(of: refusal.inSession("subscribe"))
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
    case .tearDown: "tear_down"
    case .heartbeat: "heartbeat"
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
