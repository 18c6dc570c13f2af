import Foundation
import HTTPTypes
import Hummingbird
import NIOCore
package import ReeveModel
import ReeveOutput
import ReeveRuntime
package import SwiftProtobuf

/// A method of the public API, as the master offers it to the gateway.
package struct PublicHandler: Sendable {
  /// Encodes responses, which then count towards the user's budget until the socket has taken them.
  package typealias Send = @Sendable ([PublicResponse]) throws -> Deliver
  /// Completes a `Send`. It waits while the client reads more slowly, and keeps only the encoding.
  package typealias Deliver = @Sendable () async throws -> Void
  /// Answers a request in the binary encoding. A unary method sends one response.
  package typealias Run =
    @Sendable ([UInt8], _ requestID: String, GuardedCluster, @escaping Send) async throws -> Void

  let action: AccessAction
  let requestType: any Message.Type
  let run: Run

  package init(action: AccessAction, requestType: any Message.Type, run: @escaping Run) {
    self.action = action
    self.requestType = requestType
    self.run = run
  }
}

/// Serves the public API under `/v1/`, in protobuf's binary encoding or its JSON mapping.
struct PublicRoutes: RouterMiddleware {
  /// Keys are the names in gRPC, such as `reeve.api.v1.JobService/GetJob`.
  let handlers: [String: PublicHandler]
  let gate: WebGate
  /// The description in JSON, after its first use. The web page reads it at each start.
  private let description = LatestValue<[UInt8]>()

  private static let descriptionPath = "/v1/openapi.json"
  /// Only submissions may be larger, because parsing JSON takes much memory.
  private static let smallBodyMax = 4 << 20
  private static let bodyTime = Duration.seconds(60)

  private struct Match {
    let method: MethodSchema
    let route: HTTPRoute
    let handler: PublicHandler
    let values: [Substring]
  }

  @concurrent func handle(
    _ request: Request,
    context: WebContext,
    next: @concurrent (Request, WebContext) async throws -> Response
  ) async throws -> Response {
    guard request.uri.path.hasPrefix("/v1/") || request.uri.path == "/v1" else {
      return try await next(request, context)
    }
    return try await answer(request, context)
  }

  private func answer(_ request: Request, _ context: WebContext) async throws -> Response {
    if request.uri.path == Self.descriptionPath, request.method == .get {
      let admission = try await gate.admit(request, context, for: .view)
      var json = description.value ?? []
      if json.isEmpty {
        JSON.write(try OpenAPIDescription(schema: .shared, handlers: handlers).value, into: &json)
        description.value = json
      }
      return try await admission.respond { [json] in
        Content(bytes: json).response(from: request, context: context)
      }
    }
    let match = try find(request)
    let admission = try await gate.admit(request, context, for: match.handler.action)
    let held = admission.budget?.hold()
    let bytes = try await withBudget(admission.budget) {
      try await read(request, for: match, by: admission.cluster, into: held)
    }
    let run: @Sendable (@escaping PublicHandler.Send) async throws -> Void = { [handler = match.handler] in
      defer { withExtendedLifetime(held) {} }
      try await handler.run(bytes, request.headers[.idempotencyKey] ?? "", admission.cluster, $0)
    }
    if match.method.isServerStream {
      return try await ResponseStream(request, admission, of: match.method).start(
        { send in try await admission.run { try await run(send) } },
        watchesConnection: match.route.body.isEmpty
      )
    }
    return try await admission.respond {
      let result = LatestValue<[UInt8]>()
      let format = BodyFormat(answering: request)
      try await run {
        result.value = try $0.first?.encoded(as: format)
        return {}
      }
      guard let body = result.value else { throw CancellationError() }
      return Content(bytes: body, type: format.rawValue).response(from: request, context: context)
    }
  }

  private func find(_ request: Request) throws(APIFailure) -> Match {
    let path = request.uri.path
    var matches = APISchema.shared.services.flatMap(\.methods).compactMap { method -> Match? in
      guard let route = method.route, let handler = handlers[method.fullName] else { return nil }
      return route.match(path).map { Match(method: method, route: route, handler: handler, values: $0) }
    }
    // Otherwise `nightly:cancel` would also count as the ID of a job.
    if matches.contains(where: { !$0.route.verb.isEmpty }) { matches.removeAll { $0.route.verb.isEmpty } }
    let methodMatches = matches.filter { $0.route.method == request.method }
    if let match = methodMatches.min(by: { $0.values.count < $1.values.count }) { return match }
    let methods = path == Self.descriptionPath ? ["GET"] : Set(matches.map(\.route.method.rawValue)).sorted()
    guard !methods.isEmpty else { throw .unknownPath(of: request) }
    let list = methods.joined(separator: ", ")
    let refusal = Refusal(.invalid, "\(path.quoted) doesn't allow \(request.method)", hint: "use \(list)")
    throw APIFailure(refusal, status: .methodNotAllowed, headers: [.allow: list])
  }

  /// Reads the whole request, and returns it in the binary encoding.
  private func read(_ request: Request, for match: Match, by cluster: GuardedCluster, into held: HeldBytes?)
    async throws
    -> [UInt8]
  {
    let binding = RequestBinding(schema: .shared, route: match.route, type: match.handler.requestType)
    let path = match.values
    let query = try Self.query(of: request)
    let isChunked = request.headers[.transferEncoding] != nil
    let length = isChunked ? Int.max : request.headers[.contentLength].flatMap { Int($0) } ?? 0
    let format = BodyFormat(of: request) ?? .json
    guard length > 0 else { return try binding.bind(path: path, query: query, body: [], in: format) }
    guard !match.route.body.isEmpty else {
      throw Refusal(.invalid, "\(match.method.name) takes no body", hint: "use query parameters")
    }
    try Self.checkType(of: request, hint: binding.formatHint)
    let bodyLimit = match.handler.action == .submit ? messageBytesMax : Self.smallBodyMax
    let pass = min(length, bodyLimit) > Self.smallBodyMax ? await cluster.admitLargeJob() : nil
    defer { pass?.release() }
    let body = try await readBody(of: request, upTo: bodyLimit, within: Self.bodyTime, into: held)
    // A large body takes seconds, and the pool for Swift tasks has few threads.
    return try await onThread {
      Result { () throws(Refusal) in try binding.bind(path: path, query: query, body: body, in: format) }
    }.get()
  }

  private static func query(of request: Request) throws(Refusal) -> [(name: String, value: String)] {
    try (request.uri.query ?? "").split(separator: "&").map { pair throws(Refusal) in
      let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        .map { $0.replacing("+", with: " ").removingPercentEncoding }
      guard parts.count == 2, let name = parts[0], let value = parts[1] else {
        throw Refusal(
          .invalid,
          field: parts[0] ?? "",
          "invalid parameter \(String(pair).quoted)",
          hint: "write NAME=VALUE, percent-encoded as UTF-8"
        )
      }
      return (name: name, value: value)
    }.filter { $0.name != RequestAuthenticator.keyParameter }
  }

  private static func checkType(of request: Request, hint: String) throws(APIFailure) {
    let type = request.headers[.contentType] ?? ""
    let isCompressed = (request.headers[.contentEncoding] ?? "identity") != "identity"
    if isCompressed || BodyFormat(of: request) == nil {
      let refusal = Refusal(
        .invalid,
        field: isCompressed ? "Content-Encoding" : "Content-Type",
        isCompressed ? "the body is compressed" : "unsupported type \(type.quoted)",
        hint: isCompressed ? "send it without compression" : hint
      )
      throw APIFailure(refusal, status: .unsupportedMediaType)
    }
  }
}
