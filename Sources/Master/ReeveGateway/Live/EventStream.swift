import HTTPTypes
import Hummingbird
import NIOCore
import ReeveModel
import ReeveOutput

extension Response {
  /// Sends server-sent events until the client disconnects or `body` returns.
  /// - Parameters:
  ///   - request: the request. `body` is cancelled when its connection closes.
  ///   - body: writes the events. Each write waits until the client has read almost everything before it.
  /// - Returns: the response for the router.
  static func events(
    _ request: Request,
    _ body: @escaping @Sendable @concurrent (inout any ResponseBodyWriter) async throws -> Void
  ) -> Response {
    Response(
      status: .ok,
      // Otherwise proxies may buffer or compress the events.
      headers: [.contentType: "text/event-stream", .cacheControl: "no-store", .accelBuffering: "no"],
      body: ResponseBody { writer in
        do {
          try await request.body.consumeWithCancellationOnInboundClose { _ in try await body(&writer) }
        } catch let refusal as Refusal {
          try await writer.write(.event("problem", id: nil, refusal.problem.fields))
        } catch is CancellationError {}
        try await writer.finish(nil)
      }
    )
  }
}

extension ByteBuffer {
  static func event(_ kind: String, id: String?, _ fields: [Field]) -> ByteBuffer {
    var bytes = Array((id.map { "id: \($0)\n" } ?? "").utf8)
    bytes += Array("event: \(kind)\ndata: ".utf8)
    JSON.write(.object(fields), into: &bytes)
    return ByteBuffer(bytes: bytes + [0x0a, 0x0a])
  }
}
