import GRPCCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// A method of the public API with its handler. The leader serves it with gRPC and with HTTP.
///
/// A handler runs only if the caller's level allows the action. Its requests contain no unknown fields and no
/// unknown enum values. It throws a `Refusal` to reject a request. Its task is cancelled if the client of a stream
/// leaves.
struct PublicMethod: Sendable {
  typealias EncodedRequests = RPCAsyncSequence<[UInt8], any Error>

  /// The handlers take encoded requests, so that the transports need no generic code for each method.
  enum Body: Sendable {
    case unary(@Sendable ([UInt8], UserCall) async throws -> any Message)
    case serverStream(@Sendable ([UInt8], UserCall, @escaping PublicHandler.Send) async throws -> Void)
    case clientStream(@Sendable (EncodedRequests, UserCall) async throws -> any Message)
    case bidirectional(
      @Sendable (EncodedRequests, UserCall, @escaping PublicHandler.Send) async throws -> Void
    )
  }

  let descriptor: MethodDescriptor
  let action: AccessAction
  let requestType: any Message.Type
  let handler: Body

  var isList: Bool { descriptor.method.hasPrefix("List") }

  static func unary<Request: Message, Response: Message>(
    _ descriptor: MethodDescriptor,
    _ action: AccessAction,
    _ body: @escaping @Sendable (Request, UserCall) async throws -> Response
  ) -> PublicMethod {
    let handler = Body.unary { bytes, call in
      let request: Request = try APISchema.shared.decode(bytes)
      var call = call
      call.request = (descriptor.method, request)
      return try await body(request, call)
    }
    return PublicMethod(descriptor: descriptor, action: action, requestType: Request.self, handler: handler)
  }

  /// HTTP can only report an error by its status before the first response. Validate the request first.
  static func serverStream<Request: Message, Response: Message>(
    _ descriptor: MethodDescriptor,
    _ action: AccessAction,
    _ body: @escaping @Sendable (Request, UserCall, ResponseWriter<Response>) async throws -> Void
  ) -> PublicMethod {
    let handler = Body.serverStream {
      try await body(APISchema.shared.decode($0), $1, ResponseWriter(send: $2))
    }
    return PublicMethod(descriptor: descriptor, action: action, requestType: Request.self, handler: handler)
  }

  static func clientStream<Request: Message, Response: Message>(
    _ descriptor: MethodDescriptor,
    _ action: AccessAction,
    _ body: @escaping @Sendable (RPCAsyncSequence<Request, any Error>, UserCall) async throws -> Response
  ) -> PublicMethod {
    let handler = Body.clientStream { try await body(decoded($0), $1) }
    return PublicMethod(descriptor: descriptor, action: action, requestType: Request.self, handler: handler)
  }

  static func bidirectional<Request: Message, Response: Message>(
    _ descriptor: MethodDescriptor,
    _ action: AccessAction,
    _ body:
      @escaping @Sendable (RPCAsyncSequence<Request, any Error>, UserCall, RPCWriter<Response>) async throws
      -> Void
  ) -> PublicMethod {
    let handler = Body.bidirectional {
      try await body(decoded($0), $1, RPCWriter(wrapping: ResponseWriter(send: $2)))
    }
    return PublicMethod(descriptor: descriptor, action: action, requestType: Request.self, handler: handler)
  }

  private static func decoded<Request: Message>(_ requests: EncodedRequests) -> RPCAsyncSequence<
    Request, any Error
  > {
    RPCAsyncSequence(wrapping: requests.map { bytes throws -> Request in try APISchema.shared.decode(bytes) })
  }

  /// Runs a handler, turns the errors of conversions into refusals, and shortens their texts.
  static func refusing<Result>(_ body: () async throws -> Result) async throws -> Result {
    do { return try await body() } catch let error as WireError {
      throw Refusal(ofRequest: error).shortened
    } catch let refusal as Refusal { throw refusal.shortened }
  }
}
