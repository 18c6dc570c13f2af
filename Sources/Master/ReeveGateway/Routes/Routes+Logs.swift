import AsyncAlgorithms
import HTTPTypes
import Hummingbird
import NIOCore
import ReeveModel
import ReeveOutput

extension Routes {
  /// Maximum number of bytes per request to a node.
  private static let pieceMax = 256 << 10

  var logEndpoints: [Endpoint] {
    [("stdout", false), ("stderr", true)].map { name, isStderr in
      Endpoint(
        method: .get,
        path: "jobs/{job}/tasks/{task}/logs/\(name)",
        action: .readJob,
        summary:
          "Get a task's \(isStderr ? "standard error" : "standard output"). Supports `Range: bytes=…`.",
        answer: .bytes(type: "text/plain"),
        otherStatus: .partialContent,
        refusals: [.rangeNotSatisfiable]
      ) { asked in
        let task = try asked.selector
        if let range = asked.request.headers[.range] {
          return try await part(range, of: task, isStderr: isStderr, asked)
        }
        return try await whole(task, isStderr: isStderr, asked)
      }
    } + [
      Endpoint(
        method: .get,
        path: "jobs/{job}/tasks/{task}/logs",
        action: .readJob,
        summary: "Stream a task's output as server-sent events `stdout` and `stderr`, followed by `end`.",
        parameters: [
          Endpoint.Parameter(
            name: "tail",
            schema: .integer(0...1 << 40),
            summary: "Start this many bytes before the end."
          )
        ],
        answer: .bytes(type: "text/event-stream")
      ) { try await follow($0) }
    ]
  }

  /// Returns a part of a range, up to the size of one read. The headers say which part it is.
  private func part(_ text: String, of task: TaskSelector, isStderr: Bool, _ asked: RequestParameters)
    async throws -> Response
  {
    guard let wanted = LogRange(range: text, of: task, isStderr: isStderr, atMost: Self.pieceMax) else {
      throw Refusal(
        .invalid,
        field: "Range",
        "invalid range \(text.quoted)",
        hint: "use bytes=0-999, or bytes=-1000 for the last 1000 bytes"
      )
    }
    let piece = try await asked.cluster.readLog(wanted)
    var headers: HTTPFields = [.contentType: Self.plain, .acceptRanges: "bytes", .cacheControl: "no-store"]
    guard !piece.bytes.isEmpty else {
      headers[.contentRange] = "bytes */\(piece.size)"
      return Response(status: .rangeNotSatisfiable, headers: headers)
    }
    let last = piece.offset + UInt64(piece.bytes.count) - 1
    headers[.contentRange] = "bytes \(piece.offset)-\(last)/\(max(piece.size, last + 1))"
    return Response(
      status: .partialContent,
      headers: headers,
      body: ResponseBody(byteBuffer: ByteBuffer(bytes: piece.bytes))
    )
  }

  /// Streams the output that exists at the time of the request, in several reads.
  private func whole(_ task: TaskSelector, isStderr: Bool, _ asked: RequestParameters) async throws
    -> Response
  {
    let start = LogRange(task: task, isStderr: isStderr, from: 0, count: Self.pieceMax)
    let first = try await asked.cluster.readLog(start)
    let body = ResponseBody { writer in
      var (wanted, piece) = (start, first)
      while !piece.bytes.isEmpty {
        if piece.offset > wanted.from {
          let cut = Amounts.size(Int64(clamping: piece.offset - wanted.from))
          try await writer.write(ByteBuffer(string: "\n[\(cut) of output omitted: over the limit]\n"))
        }
        try await writer.write(ByteBuffer(bytes: piece.bytes))
        wanted.from = piece.offset + UInt64(piece.bytes.count)
        if wanted.from >= first.size { break }
        piece = try await asked.cluster.readLog(wanted)
        // The task was retried. The new attempt has its own output.
        if piece.attempt != first.attempt { break }
      }
      try await writer.finish(nil)
    }
    return Response(
      status: .ok,
      headers: [.contentType: Self.plain, .acceptRanges: "bytes", .cacheControl: "no-store"],
      body: body
    )
  }

  private static let plain = "text/plain; charset=utf-8"

  /// Streams output as events. If the client reconnects, its last event ID contains the position to continue
  /// from.
  private func follow(_ asked: RequestParameters) async throws -> Response {
    var wanted = LogFollow(task: try asked.selector)
    wanted.tail.bytes = UInt64(try asked.number("tail", in: 0...1 << 40) ?? 0)
    if let id = asked.request.headers[.lastEventID], let position = LogPosition(id: id) {
      wanted.position = position
    }
    let follow = try await asked.cluster.logFollower(wanted)
    return .events(asked.request) { [wanted] writer in
      // The channel has no buffer. The node is therefore read only as fast as the client reads.
      let news = AsyncChannel<LogNews>()
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          defer { news.finish() }
          try await follow { await news.send($0) }
        }
        var text = LogText(from: wanted.position)
        for await one in news {
          try asked.admission.checkLogin()
          try await writer.write(contentsOf: text.events(of: one))
        }
        try await group.next()
      }
    }
  }
}

extension LogRange {
  /// Parses `bytes=FROM-TO`, `bytes=FROM-` or `bytes=-LAST`.
  fileprivate init?(range: String, of task: TaskSelector, isStderr: Bool, atMost most: Int) {
    self.init(task: task, isStderr: isStderr, from: 0, count: most)
    guard range.hasPrefix("bytes=") else { return nil }
    let ends = range.dropFirst("bytes=".count).split(separator: "-", omittingEmptySubsequences: false)
    guard ends.count == 2 else { return nil }
    switch (UInt64(ends[0]), UInt64(ends[1])) {
    case (let from?, let to?) where to >= from:
      (self.from, count) = (from, Int(min(UInt64(most) - 1, to - from)) + 1)
    case (let from?, nil) where ends[1].isEmpty: self.from = from
    case (nil, let last?) where ends[0].isEmpty && last > 0: self.last = last
    default: return nil
    }
  }
}
