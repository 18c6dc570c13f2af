package import GRPCCore
package import GRPCNIOTransportHTTP2
import NIOCore

package typealias NodeTransport = HTTP2ClientTransport.WrappedChannel

/// The calling end of a connection to or from an agent. It never connects again.
package final class NodeConnection: Sendable {
  /// The header that names the node of a call which the master relays.
  package static let relayHeader = "reeve-node"

  package let channel: GRPCClient<NodeTransport>
  private let socket: SocketChannel

  /// Starts HTTP/2 as the client, after the TLS handshake.
  @concurrent static func open(on socket: SocketChannel, to node: String) async throws -> NodeConnection {
    var config = NodeTransport.Config.defaults
    config.connection.flushCoalescing = nil
    config.connection.maxIdleTime = nil
    config.http2.authority = ProcessName.Kind.node.host
    // Each call has its own window. A slow reader therefore blocks no other, and needs at most this much memory.
    config.http2.targetWindowSize = 8 << 20
    config.http2.maxFrameSize = FrameAligner.payloadBytesMax
    config.channelDebuggingCallbacks.onCreateHTTP2Stream = { stream in
      stream.eventLoop.makeCompletedFuture {
        try stream.pipeline.syncOperations.addHandler(StreamCharge(), position: .first)
        try PauseDetector.add(to: stream)
      }
    }
    let transport = try await NodeTransport.wrapping(config: config) { try await $0(socket).get() }
    let channel = GRPCClient(transport: transport, interceptors: [RelayHeader(node: node), VersionHeader()])
    // The task ends with the socket. Its errors also appear in the calls.
    Task { @concurrent in try? await channel.runConnections() }
    return NodeConnection(channel, socket)
  }

  private init(_ channel: GRPCClient<NodeTransport>, _ socket: SocketChannel) {
    self.channel = channel
    self.socket = socket
  }

  /// Closes the connection at once. All calls throw an error.
  package func close() { ConnectionTable.abort(socket) }

  package func onClose(_ body: @escaping @Sendable () -> Void) {
    socket.closeFuture.whenComplete { _ in body() }
  }
}

/// Names the node of a call, and counts its answers towards the budget of the user for which it is made.
private struct RelayHeader: ClientInterceptor {
  private static let numbers = SequenceGenerator()

  let node: String
  /// The calls that the agent hasn't accepted yet. A busy agent so gets a user's calls more slowly, and stays free for others.
  private let openings = AsyncSemaphore(4)

  @concurrent func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>,
    context: ClientContext,
    next:
      @concurrent (StreamingClientRequest<Input>, ClientContext) async throws
      -> StreamingClientResponse<Output>
  ) async throws -> StreamingClientResponse<Output> {
    var request = request
    request.metadata.addString(node, forKey: NodeConnection.relayHeader)
    guard let budget = ConnectionBudget.current else { return try await next(request, context) }
    // An agent delays the answer to standard input while the task doesn't read. That must not delay other calls.
    let pass = context.descriptor.method == "WriteInput" ? nil : try await openings.passUnlessCancelled()
    defer { pass?.release() }
    let key = "\(Self.numbers.next())"
    let received = ReceivedMessages(budget)
    request.metadata.addString(key, forKey: StreamCharge.header)
    StreamCharge.relays.insert(received, for: key)
    defer { StreamCharge.relays.remove(key) }
    var response = try await next(request, context)
    response.accepted = response.accepted.map { contents in
      let parts = contents.bodyParts.map { part in
        received.takeMessage()
        return part
      }
      return .init(metadata: contents.metadata, bodyParts: RPCAsyncSequence(wrapping: parts))
    }
    return response
  }
}
