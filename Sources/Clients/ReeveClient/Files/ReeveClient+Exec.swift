import GRPCCore
import GRPCNIOTransportHTTP2
package import ReeveAPI
import ReeveModel
package import ReeveRuntime

extension ReeveClient {
  /// Makes one call of `FileService.Exec`. It isn't repeated, because its command may have started.
  /// - Returns: the exit code of the command.
  @concurrent package func exec(
    _ requests: Outbox<Reeve_Api_V1_ExecRequest>,
    receive: @escaping @Sendable (Reeve_Api_V1_ExecResponse) throws -> Void
  ) async throws -> Int32 {
    try await callOnConnection(once: true) { connection in
      try await connection.callFileService { files in
        try await files.exec(options: callOptions) { writer in
          while let messages = await requests.next() { try await writer.write(contentsOf: messages) }
        } onResponse: { responses in
          for try await response in responses.messages {
            if case .exit(let exit)? = response.message { return exit.exitCode }
            try receive(response)
          }
          throw Refusal(.unavailable, "the stream has ended before the command")
        }
      }
    }.get()
  }
}
