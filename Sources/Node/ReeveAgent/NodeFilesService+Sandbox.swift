import Foundation
import GRPCCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire

// Serves the files that tasks leave in their sandboxes.
extension NodeFilesService {
  /// Entries of a list per message.
  private static let pageMax = 500

  @concurrent func readSandbox(
    _ request: Reeve_V1_ReadLogRequest,
    to response: RPCWriter<Reeve_V1_LogChunk>
  ) async throws {
    // Slow disks must not block the few threads that serve streams.
    try await withTaskExecutorPreference(FileThreads.shared) {
      do {
        let outputs = try request.files.outputs.map { try DataName(parsing: $0) }
        guard outputs.isEmpty else {
          return try await store.withSandbox(of: outputs) {
            try await answer(request.files, from: $0, to: response)
          }
        }
        let sandbox = try sandboxes.reader(of: AttemptID(request.attempt), name: request.keptAs)
        if sandbox == nil { try checkNotRemoved(request.source) }
        try await answer(request.files, from: sandbox, to: response)
        // A list is incomplete if the files were removed meanwhile.
        if !request.files.content, !sandboxes.hasFiles(of: request.source) {
          try checkNotRemoved(request.source)
        }
      } catch let error as DataError { throw RPCError(error) }
    }
  }

  private func checkNotRemoved(_ source: AttemptStream) throws(DataError) {
    if let reason = sandboxes.absence(of: source) {
      throw DataError(.missing, "the sandbox no longer exists: \(reason)")
    }
  }

  private func answer(
    _ request: Reeve_V1_FilesRequest,
    from sandbox: SandboxReader?,
    to response: RPCWriter<Reeve_V1_LogChunk>
  ) async throws {
    guard request.content else { return try await list(request.paths, of: sandbox, to: response) }
    for path in request.paths { try await send(path, of: sandbox, to: response) }
  }

  private func list(
    _ paths: [String],
    of sandbox: SandboxReader?,
    to response: RPCWriter<Reeve_V1_LogChunk>
  ) async throws {
    guard var listing = try sandbox?.list(paths) else {
      if let path = paths.first { throw DataError(.missing, "\(path.quoted) not found") }
      return
    }
    repeat {
      var reply = Reeve_V1_FilesReply()
      reply.files = listing.next(atMost: Self.pageMax).map { Reeve_V1_TaskFile($0) }
      try await response.write(Reeve_V1_LogChunk(reply))
    } while !listing.isEmpty
  }

  /// Sends a file in parts. A file that grows meanwhile ends at its first size.
  private func send(
    _ path: String,
    of sandbox: SandboxReader?,
    to response: RPCWriter<Reeve_V1_LogChunk>
  ) async throws {
    do {
      guard let sandbox else { throw DataError(.missing, "the file no longer exists") }
      let file = try sandbox.read(path)
      var offset: Int64 = 0
      var reply = Reeve_V1_FilesReply()
      repeat {
        let bytes = try file.read(from: offset, atMost: min(chunkBytesMax, Int(file.size - offset)))
        offset += Int64(bytes.count)
        reply.data = Data(bytes)
        reply.ends = bytes.isEmpty || offset >= file.size
        try await response.write(Reeve_V1_LogChunk(reply))
      } while !reply.ends
    } catch let error as DataError {
      var reply = Reeve_V1_FilesReply()
      reply.problem = "\(error)"
      try await response.write(Reeve_V1_LogChunk(reply))
    }
  }
}

extension Sandboxes {
  /// Opens the sandbox of an attempt, during and after its run. `nil`: it has left no files.
  fileprivate func reader(of attempt: AttemptID, name: String) throws -> SandboxReader? {
    try withLocation(of: attempt, name: name) { location, _ in
      try SandboxReader(output.workDirectory(at: location))
    }
  }
}

extension Reeve_V1_LogChunk {
  init(_ files: Reeve_V1_FilesReply) {
    self.init()
    self.files = files
  }
}
