package import GRPCCore
package import Logging
import ReeveModel
import Synchronization

private let header = "authorization"

/// Rejects calls that don't carry the cluster's token. Some methods also accept the token for agents.
package final class TokenCheck: ServerInterceptor {
  private static let agentCall = TaskLocal(wrappedValue: false)
  /// Whether the current unary call was accepted only because its method is open to agents.
  package static var isAgentCall: Bool { agentCall.get() }

  private let token: Token
  private let agentToken: Token
  private let agentMethods: [MethodDescriptor]
  private let log: Logger
  /// Calls rejected since the start. The log shows the number with each rejection.
  private let refused = Atomic<Int>(0)

  package init(_ token: Token, openToAgents agentMethods: [MethodDescriptor] = [], log: Logger) {
    self.token = token
    agentToken = token.forAgents
    self.agentMethods = agentMethods
    self.log = log
  }

  @concurrent package func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>,
    context: ServerContext,
    next:
      @concurrent @Sendable (StreamingServerRequest<Input>, ServerContext) async throws
      -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    let values = request.metadata[stringValues: header]
    if values.contains(where: token.isBorne) { return try await next(request, context) }
    guard values.contains(where: agentToken.isBorne) else {
      let count = refused.add(1, ordering: .relaxed).newValue
      log.warning(
        "call without the cluster's token refused",
        metadata: ["method": "\(context.descriptor)", "peer": "\(context.remotePeer)", "refused": "\(count)"]
      )
      return StreamingServerResponse(
        error: RPCError(
          code: .unauthenticated,
          message: "This cluster wants its token: set REEVE_TOKEN_FILE to the file `token` in its data "
            + "directory."
        )
      )
    }
    let method = context.descriptor.fullyQualifiedMethod
    guard agentMethods.contains(where: { $0.fullyQualifiedMethod == method }) else {
      return StreamingServerResponse(error: RPCError(Token.agentRefusal))
    }
    return try await Self.agentCall.withValue(true) { try await next(request, context) }
  }
}

/// Adds the token to every call.
package struct TokenBearer: ClientInterceptor {
  private let value: String

  package init(_ token: Token) { value = "Bearer \(token.text)" }

  @concurrent package func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>,
    context: ClientContext,
    next:
      @concurrent (StreamingClientRequest<Input>, ClientContext) async throws
      -> StreamingClientResponse<Output>
  ) async throws -> StreamingClientResponse<Output> {
    var request = request
    request.metadata.addString(value, forKey: header)
    return try await next(request, context)
  }
}
