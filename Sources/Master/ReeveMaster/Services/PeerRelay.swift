import GRPCCore
import GRPCNIOTransportHTTP2
import GRPCProtobuf
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// Passes the calls of an agent on to another one that it can't reach directly.
struct PeerRelay: RegistrableRPCService {
  /// Stands for any message, because protobuf keeps unknown fields.
  private typealias Payload = Google_Protobuf_Empty

  let tunnels: NodeTunnels

  func registerMethods<Transport: ServerTransport>(with router: inout RPCRouter<Transport>) {
    for method in MethodDescriptor.peerMethods {
      router.registerHandler(
        forMethod: method,
        deserializer: ProtobufDeserializer<Payload>(),
        serializer: ProtobufSerializer<Payload>()
      ) { stream, _ in
        let request = try await ServerRequest(stream: stream)
        return StreamingServerResponse<Payload> { writer in
          do { try await relay(request, method, to: writer) } catch let error as RPCError {
            // The error's metadata has the headers of the other connection.
            throw RPCError(code: error.code, message: error.message)
          }
          return [:]
        }
      }
    }
  }

  @concurrent private func relay(
    _ request: ServerRequest<Payload>,
    _ method: MethodDescriptor,
    to writer: RPCWriter<Payload>
  ) async throws {
    let node = request.metadata[stringValues: NodeConnection.relayHeader].first { _ in true } ?? ""
    // The caller may know another node with the same file.
    try await tunnels.withChannel(to: node, awaitsRestart: false) { channel in
      var metadata = Metadata()
      if let version = request.metadata.version { metadata.addVersion(version) }
      try await channel.serverStreaming(
        request: ClientRequest(message: request.message, metadata: metadata),
        descriptor: method,
        serializer: ProtobufSerializer<Payload>(),
        deserializer: ProtobufDeserializer<Payload>(),
        options: callOptions
      ) { response in
        for try await message in response.messages { try await writer.write(message) }
      }
    }
  }
}
