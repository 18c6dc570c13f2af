import GRPCCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// Serves the table of public methods with gRPC, and offers it to the HTTP gateway.
struct PublicServices: RegistrableRPCService {
  let methods: [PublicMethod]
  let gate: LeaderGate

  func registerMethods<Transport: ServerTransport>(with router: inout RPCRouter<Transport>) {
    for method in methods {
      router.registerHandler(
        forMethod: method.descriptor,
        deserializer: RequestBytes(),
        serializer: ResponseBytes()
      ) {
        do { return try await answer($0, $1, with: method) } catch let refusal as Refusal {
          throw Self.status(of: refusal, isCreation: method.descriptor.method.hasPrefix("Create"))
        }
      }
    }
  }

  /// Converts the refusal of a method for gRPC.
  static func status(of refusal: Refusal, isCreation: Bool) -> any Error {
    // A creation conflicts with an ID that is in use. Other calls conflict with the state of a resource.
    if refusal.code == .conflict {
      return RPCError(refusal, as: isCreation ? .alreadyExists : .failedPrecondition)
    }
    guard refusal.code == .unavailable, refusal.field != "store" else { return refusal }
    // Commands repeat a call after an outage or an overload, but not if the method itself has answered.
    var error = RPCError(refusal)
    error.metadata.addString("true", forKey: "reeve-answered")
    return error
  }

  /// The methods that take one request. HTTP can't call the others.
  var httpHandlers: [String: PublicHandler] {
    var handlers: [String: PublicHandler] = [:]
    for method in methods {
      let run: PublicHandler.Run
      switch method.handler {
      case .unary(let body):
        run = { request, id, cluster, send in
          let call = gate.call(with: cluster).identified(by: id)
          try await withListThread(if: method.isList) {
            let response = try await gate.runHandler { try await body(request, call) }
            try await send([PublicResponse(response)])()
          }
        }
      case .serverStream(let body):
        run = { request, _, cluster, send in
          try gate.checkStore()
          try await body(request, gate.call(with: cluster), send)
        }
      case .clientStream, .bidirectional: continue
      }
      handlers[method.descriptor.fullyQualifiedMethod] = PublicHandler(
        action: method.action,
        requestType: method.requestType
      ) { request, id, cluster, send in
        try await PublicMethod.refusing { try await run(request, id, cluster, send) }
      }
    }
    return handlers
  }

  private func answer(
    _ request: StreamingServerRequest<[UInt8]>,
    _ context: ServerContext,
    with method: PublicMethod
  ) async throws -> StreamingServerResponse<[UInt8]> {
    let call = try gate.enter(context, for: method.action)
    let id = request.metadata[stringValues: CommandID.header].first { _ in true } ?? ""
    switch method.handler {
    case .unary(let body):
      let bytes = try await ServerRequest(stream: request).message
      return try await withListThread(if: method.isList) {
        try await Self.single(gate.runHandler { try await body(bytes, call.identified(by: id)) })
      }
    case .clientStream(let body):
      let response = try await gate.runHandler { try await body(request.messages, call.identified(by: id)) }
      return try Self.single(response)
    case .serverStream(let body):
      let bytes = try await ServerRequest(stream: request).message
      return stream(context) {
        do { try await body(bytes, call, $0) } catch let refusal as Refusal where refusal.code == .conflict {
          throw RPCError(refusal.shortened, as: .failedPrecondition)
        }
      }
    case .bidirectional(let body): return stream(context) { try await body(request.messages, call, $0) }
    }
  }

  /// Encodes a response at once, because it waits in memory while its connection is blocked.
  private static func single(_ response: any Message) throws -> StreamingServerResponse<[UInt8]> {
    let bytes: [UInt8] = try response.serializedBytes()
    // The event loop copies each waiting answer into a frame, even if it closes the connection next.
    let held = ConnectionBudget.current?.holdAnswer(2 * bytes.count)
    return StreamingServerResponse { writer in
      defer { held?.keepUntilWritten() }
      try await writer.write(bytes)
      return [:]
    }
  }

  /// Cancels `body` when the call ends. gRPC itself would let it wait until its next write.
  private func stream(
    _ context: ServerContext,
    _ body: @escaping @Sendable (@escaping PublicHandler.Send) async throws -> Void
  ) -> StreamingServerResponse<[UInt8]> {
    let direct = context.directStream()
    return StreamingServerResponse { _ in
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          try await gate.runHandler {
            try await body {
              try Task.checkCancellation()
              let room = try direct.post($0.map(\.message))
              return {
                _ = await room?.next()
                try Task.checkCancellation()
              }
            }
          }
        }
        group.addTask {
          try await context.cancellation.cancelled
          throw Refusal(.unavailable, "the stream was interrupted", hint: "open it again")
        }
        defer { group.cancelAll() }
        try await group.next()
      }
      return [:]
    }
  }
}

/// Passes the bytes of a request on. `PublicMethod` decodes them after the caller is authorized.
private struct RequestBytes: MessageDeserializer {
  func deserialize<Bytes: GRPCContiguousBytes>(_ bytes: Bytes) -> [UInt8] {
    bytes.withUnsafeBytes { Array($0) }
  }
}

private struct ResponseBytes: MessageSerializer {
  func serialize<Bytes: GRPCContiguousBytes>(_ message: [UInt8]) -> Bytes { Bytes(message) }
}
