import GRPCCore
import ReeveGateway
import ReeveRuntime
import SwiftProtobuf

/// Sends the responses of a stream. Each write waits while the client reads more slowly.
struct ResponseWriter<Element: Message>: RPCWriterProtocol {
  let send: PublicHandler.Send

  @concurrent func write(_ element: Element) async throws { try await write(contentsOf: [element]) }

  @concurrent func write(contentsOf elements: some Sequence<Element>) async throws {
    let deliver = try send(elements.map { PublicResponse($0) })
    try await deliver()
  }

  /// Builds a large response in its turn. Only its encoding waits for the client.
  /// - Parameter build: Returns `nil` to send nothing.
  /// - Throws: The error of `build`, or of the stream.
  func writePage(_ build: () async throws -> Element?) async throws {
    let deliver = try await buildPage { try await build().map { try send([PublicResponse($0)]) } }
    try await deliver?()
  }
}
