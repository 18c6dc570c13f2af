import Foundation
import GRPCCore
import ReeveModel
import ReeveRuntime
import ReeveStorage
import ReeveWire

/// Answers a request for an attempt's output or files from the object storage, with the chunks that its agent
/// would send.
struct StoredReply {
  private var reader: AttemptReader
  private let request: Reeve_V1_ReadLogRequest
  private let write: MasterRuntime.ChunkHandler

  /// Entries of a list per message.
  private static let pageMax = 500

  init(
    _ reader: AttemptReader,
    to request: Reeve_V1_ReadLogRequest,
    _ write: @escaping MasterRuntime.ChunkHandler
  ) {
    self.reader = reader
    self.request = request
    self.write = write
  }

  /// - Throws: `CloudError`, `RPCError` with `notFound`, or the error of the handler.
  mutating func send() async throws {
    guard request.hasFiles else { return try await sendOutput(stream()) }
    guard reader.attempt.problem.isEmpty else { throw missing(reader.attempt.problem) }
    guard request.files.content else { return try await list() }
    let files = Dictionary(reader.attempt.files.map { ($0.file.path, $0) }) { first, _ in first }
    for path in request.files.paths {
      var reply = Reeve_V1_FilesReply()
      if let storedFile = files[path], storedFile.file.kind == .file, storedFile.content.problem.isEmpty {
        try await sendFile(storedFile.content)
      } else {
        let problem = files[path]?.content.problem ?? "\(path.quoted) not found"
        reply.problem = problem.isEmpty ? "\(path.quoted) isn't a regular file" : problem
        try await send(reply)
      }
    }
  }

  private func missing(_ message: String) -> RPCError { RPCError(code: .notFound, message: message) }

  /// The stream, or the file of the sandbox to which the task has written it.
  private func stream() throws -> Reeve_V1_StoredContent {
    guard !request.file.isEmpty else { return request.stderr ? reader.attempt.stderr : reader.attempt.stdout }
    guard request.file != "/dev/null" else { return Reeve_V1_StoredContent() }
    let path = request.file.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
    guard !request.file.hasPrefix("/"),
      let storedFile = reader.attempt.files.first(where: { $0.file.path == path })
    else {
      throw missing("it was written to \(request.file), and the object storage only has files of the sandbox")
    }
    return storedFile.content
  }

  private mutating func sendOutput(_ content: Reeve_V1_StoredContent) async throws {
    var offset = Int64(clamping: request.offset)
    if request.last > 0 { offset = max(offset, content.size - Int64(clamping: request.last)) }
    if request.lastLines > 0 {
      offset = max(offset, try await reader.start(ofLast: Int(clamping: request.lastLines), in: content))
    }
    while true {
      let piece = try await reader.read(content, from: offset, atMost: chunkBytesMax)
      if piece.bytes.isEmpty, !content.problem.isEmpty { throw missing(content.problem) }
      guard !piece.bytes.isEmpty else { return }
      var chunk = Reeve_V1_LogChunk()
      chunk.offset = UInt64(piece.offset)
      chunk.data = Data(piece.bytes)
      chunk.size = UInt64(content.size)
      try await write(chunk)
      offset = piece.offset + Int64(piece.bytes.count)
    }
  }

  private func list() async throws {
    var files = request.files.paths.isEmpty ? reader.attempt.files.map(\.file)[...] : []
    for path in request.files.paths {
      let listedFiles = reader.files(at: path)
      guard !listedFiles.isEmpty else { throw missing("\(path.quoted) not found") }
      files += listedFiles
    }
    repeat {
      var reply = Reeve_V1_FilesReply()
      reply.files = Array(files.prefix(Self.pageMax))
      files = files.dropFirst(Self.pageMax)
      try await send(reply)
    } while !files.isEmpty
  }

  private mutating func sendFile(_ content: Reeve_V1_StoredContent) async throws {
    var offset: Int64 = 0
    var reply = Reeve_V1_FilesReply()
    repeat {
      let readsAhead = request.files.paths.count > 1
      let bytes = try await reader.read(
        content,
        from: offset,
        atMost: chunkBytesMax,
        readsAhead: readsAhead
      )
      .bytes
      offset += Int64(bytes.count)
      reply.data = Data(bytes)
      reply.ends = bytes.isEmpty || offset >= content.size
      try await send(reply)
    } while !reply.ends
  }

  private func send(_ reply: Reeve_V1_FilesReply) async throws {
    var chunk = Reeve_V1_LogChunk()
    chunk.files = reply
    try await write(chunk)
  }
}
