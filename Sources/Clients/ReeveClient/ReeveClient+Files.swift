import GRPCCore
package import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// A part of a file from a sandbox.
package struct FilePart: Sendable {
  package var path: String
  /// The position of the bytes. A file begins again at 0 if the connection was lost.
  package var offset: Int64
  package var bytes: [UInt8]
  package var isLast: Bool
  /// Why the file can't be read. Empty: it can.
  package var problem: String
}

extension ReeveClient {
  /// Lists the files of a sandbox, each directory before its content.
  ///
  /// The path is a file, a directory or a pattern. `nil`: everything. The error is `notFound` if nothing is
  /// there, and `unavailable` if the node is gone.
  @concurrent package func files(in sandbox: AttemptSandbox, path: String? = nil) async throws -> [TaskFile] {
    let request = Reeve_V1_LogsRequest(sandbox, path.map { [$0] } ?? [], content: false)
    let reply = try await call { stub in
      try await stub.logs(request, options: callOptions) { response -> Result<[TaskFile], Refusal> in
        var files: [TaskFile] = []
        for try await message in response.messages {
          if message.hasProblem { return .failure(try Refusal(wire: message.problem)) }
          for file in message.files.files { files.append(try TaskFile(wire: file)) }
        }
        return .success(files)
      }
    }
    return try reply.get()
  }

  /// The size of all paths in a request, in bytes.
  private static var pathBytesMax: Int { 256 << 10 }

  /// Reads files of a sandbox, one after the other.
  ///
  /// If a connection is lost, it continues with the first incomplete file.
  @concurrent package func read(
    _ paths: [String],
    in sandbox: AttemptSandbox,
    outagePolicy: OutagePolicy,
    onPart: @escaping @Sendable (FilePart) throws -> Void
  ) async throws {
    let position = ReadPosition()
    while position.files < paths.count {
      let parts = position.parts
      let reply = try await persist(outagePolicy, heard: { position.parts }) { [self] outage in
        var size = 0
        let next = paths[position.files...].prefix { path in
          defer { size += path.utf8.count }
          return size < Self.pathBytesMax
        }
        let request = Reeve_V1_LogsRequest(sandbox, Array(next), content: true)
        return try await callNow(outage) { stub in
          try await stub.logs(request, options: callOptions) { response -> Result<Void, Refusal> in
            position.restartFile()
            for try await message in response.messages {
              if message.hasProblem { return .failure(try Refusal(wire: message.problem)) }
              guard position.files < paths.count else { break }
              try onPart(position.take(message.files, of: paths[position.files]))
            }
            return .success(())
          }
        }
      }
      try reply.get()
      guard position.parts > parts else {
        throw Refusal(.unavailable, "node \(sandbox.node.quoted) sent no data", hint: "try again")
      }
    }
  }
}

/// Tracks which files were read completely.
private final class ReadPosition: Sendable {
  private struct ReadPositionState {
    var files = 0
    var parts = 0
    var offset: Int64 = 0
  }

  private let state = Mutex(ReadPositionState())

  var files: Int { state.withLock { $0.files } }
  var parts: Int { state.withLock { $0.parts } }

  func restartFile() { state.withLock { $0.offset = 0 } }

  func take(_ reply: Reeve_V1_FilesReply, of path: String) -> FilePart {
    state.withLock { state in
      let part = FilePart(
        path: path,
        offset: state.offset,
        bytes: Array(reply.data),
        isLast: reply.ends,
        problem: reply.problem
      )
      state.parts += 1
      state.offset += Int64(part.bytes.count)
      if reply.ends || !reply.problem.isEmpty { (state.files, state.offset) = (state.files + 1, 0) }
      return part
    }
  }
}

extension Reeve_V1_LogsRequest {
  fileprivate init(_ sandbox: AttemptSandbox, _ paths: [String], content: Bool) {
    self.init()
    (job, task, attempt) = (sandbox.job.text, sandbox.task, sandbox.attempt.rawValue)
    (files.node, files.paths, files.content) = (sandbox.node, paths, content)
  }
}
