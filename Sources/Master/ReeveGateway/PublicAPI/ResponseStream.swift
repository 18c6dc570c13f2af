import AsyncAlgorithms
import Foundation
import HTTPTypes
import Hummingbird
import NIOCore
import ReeveAPI
import ReeveModel
import ReeveRuntime
import SwiftProtobuf
import Synchronization

/// Sends the responses of a streaming method over HTTP.
///
/// The head of the response waits for the first message, so that a rejected request gets its own HTTP status.
final class ResponseStream: Sendable {
  /// The formats of a stream. The header `Accept` chooses one.
  enum Framing: String, CaseIterable {
    /// A list that grows. Generated clients understand only this format.
    case list = "application/json"
    case lines = "application/x-ndjson"
    case events = "text/event-stream"
    /// Only the output of a task.
    case plain = "text/plain"
    /// Messages `StreamItem`, each after its length.
    case protobuf = "application/x-protobuf"

    static func all(of method: MethodSchema) -> [Framing] {
      allCases.filter { $0 != .plain || method.response == Reeve_Api_V1_StreamLogsResponse.protoMessageName }
    }
  }

  private enum Part: Sendable {
    case messages([[UInt8]], HeldBytes?)
    /// Time has passed. The login is checked again, and proxies see that the connection is in use.
    case heartbeat
    case end(APIFailure?)
  }

  /// Cancels the handler when the response is dropped, even if its body was never written.
  private final class RunningHandler: Sendable {
    let task: Task<Void, Never>

    init(_ task: Task<Void, Never>) { self.task = task }
    deinit { task.cancel() }
  }

  private static let heartbeatInterval = Duration.seconds(5)

  private let request: Request
  private let admission: Admission
  private let framing: Framing
  private let parts = AsyncChannel<Part>()
  /// Waits here for the body, which would otherwise keep it until the end.
  private let firstPart = Mutex<Part?>(nil)
  private let output = Mutex(PlainOutput())

  init(_ request: Request, _ admission: Admission, of method: MethodSchema) {
    self.request = request
    self.admission = admission
    let accepted = request.headers[.accept] ?? ""
    // A link can't set `Accept`. Some clients of JSON name plain text as their second choice.
    let prefersText =
      accepted.hasPrefix(Framing.plain.rawValue) || request.headers[.secFetchMode] == "navigate"
    let messages: Framing = BodyFormat(answering: request) == .protobuf ? .protobuf : .list
    let standard = prefersText && Framing.all(of: method).contains(.plain) ? .plain : messages
    framing = [.events, .lines].first { accepted.contains($0.rawValue) } ?? standard
  }

  /// - Parameters:
  ///   - handler: Sends the messages.
  ///   - watchesConnection: Whether a closed connection cancels the handler at once, and not at the next write.
  ///     Hummingbird can only notice that if the request's body wasn't read.
  /// - Returns: The response, whose body continues until the handler returns.
  /// - Throws: The handler's error, if it comes before the first message and the first pulse.
  func start(
    _ handler: @escaping @Sendable (@escaping PublicHandler.Send) async throws -> Void,
    watchesConnection: Bool
  ) async throws -> Response {
    let running = RunningHandler(Task { await produce(handler) })
    var iterator = parts.makeAsyncIterator()
    guard let first = await iterator.next() else { throw CancellationError() }
    if case .end(let failure?) = first { throw failure }
    firstPart.withLock { $0 = first }
    return Response(
      status: .ok,
      // Watching the connection would consume its next request, so it isn't reused.
      headers: [
        .contentType: framing.rawValue + (framing == .plain ? "; charset=utf-8" : ""),
        .cacheControl: "no-store", .accelBuffering: "no", .connection: "close",
      ],
      body: ResponseBody { [self] writer in
        defer { running.task.cancel() }
        do {
          if watchesConnection {
            try await request.body.consumeWithCancellationOnInboundClose { _ in
              try await write(to: &writer)
            }
          } else {
            try await write(to: &writer)
          }
        } catch is CancellationError {}
        try await writer.finish(nil)
      }
    )
  }

  @concurrent private func produce(_ handler: @Sendable (@escaping PublicHandler.Send) async throws -> Void)
    async
  {
    await withTaskGroup(of: Void.self) { [parts] group in
      group.addTask {
        while (try? await Task.sleep(for: Self.heartbeatInterval)) != nil { await parts.send(.heartbeat) }
      }
      do {
        try await handler { responses in
          let part = try self.encode(responses)
          return {
            await parts.send(part)
            try Task.checkCancellation()
          }
        }
        await parts.send(.end(nil))
      } catch { await parts.send(.end(APIFailure(error))) }
      group.cancelAll()
    }
  }

  private func encode(_ responses: [PublicResponse]) throws -> Part {
    let texts = try responses.map { response in
      guard framing == .plain, let message = response.message as? Reeve_Api_V1_StreamLogsResponse else {
        return try response.encoded(as: framing == .protobuf ? .protobuf : .json)
      }
      return output.withLock { $0.text(of: message) }
    }
    // The writer makes a copy.
    return .messages(texts, admission.budget?.holdAnswer(texts.reduce(0) { $0 + $1.capacity + $1.count }))
  }

  @concurrent private func write(to writer: inout any ResponseBodyWriter) async throws {
    var next = firstPart.withLock { $0.take() }
    var iterator = parts.makeAsyncIterator()
    var count = 0
    var buffer = ByteBuffer(string: framing == .list ? "[\n" : "")
    while var part = next {
      do { try admission.checkLogin() } catch { part = .end(APIFailure(error)) }
      switch part {
      case _ where framing == .protobuf: addItems(of: part, to: &buffer)
      case .messages(let texts, _) where framing == .plain: for text in texts { buffer.writeBytes(text) }
      case .end(let failure?) where framing == .plain:
        buffer.writeBytes(PlainOutput.remark(failure.refusal.text))
      case .messages(let texts, _): for json in texts { add(json, as: "result", to: &buffer, &count) }
      case .heartbeat: buffer.writeString(framing == .events ? ":\n\n" : framing == .list ? "\n" : "")
      case .end(let failure):
        if let failure { add(failure.json, as: "error", to: &buffer, &count) }
        // Without a last event, browsers can't tell the end from a lost connection.
        buffer.writeString(framing == .events ? "event: end\ndata: {}\n\n" : framing == .list ? "]\n" : "")
      }
      if buffer.readableBytes > 0 { try await writer.write(buffer) }
      if case .end = part { return }
      withExtendedLifetime(part) {}
      // A quiet stream keeps nothing of its last message.
      buffer = ByteBuffer()
      part = .heartbeat
      next = nil
      next = await iterator.next()
    }
  }

  private func addItems(of part: Part, to buffer: inout ByteBuffer) {
    let resultField = 1
    let errorField = 2
    func add(_ message: [UInt8], as field: Int) {
      let header = WireField.header(field, length: message.count)
      buffer.writeBytes(WireField.encode(varint: header.count + message.count) + header)
      buffer.writeBytes(message)
    }
    switch part {
    case .messages(let messages, _): for message in messages { add(message, as: resultField) }
    case .heartbeat: buffer.writeBytes(WireField.encode(varint: 0))
    case .end(let failure): if let failure { add(failure.protobuf, as: errorField) }
    }
  }

  private func add(_ json: [UInt8], as kind: String, to buffer: inout ByteBuffer, _ count: inout Int) {
    let comma = framing == .list && count > 0 ? "," : ""
    buffer.writeString(framing == .events ? "event: \(kind)\ndata: " : "\(comma){\"\(kind)\":")
    buffer.writeBytes(json)
    buffer.writeString(framing == .events ? "\n\n" : "}\n")
    count += 1
  }
}
