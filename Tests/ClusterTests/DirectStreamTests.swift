import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import GRPCProtobuf
import Logging
import ReeveModel
import ReeveRuntime
import SwiftProtobuf
import Testing

private typealias Bytes = Google_Protobuf_BytesValue

/// Returns each message, and rejects the first empty one.
private struct EchoService: RegistrableRPCService {
  static let method = MethodDescriptor(fullyQualifiedService: "test", method: "Echo")

  func registerMethods<Transport: ServerTransport>(with router: inout RPCRouter<Transport>) {
    router.registerHandler(
      forMethod: Self.method,
      deserializer: ProtobufDeserializer<Bytes>(),
      serializer: ProtobufSerializer<Bytes>()
    ) { request, context in
      StreamingServerResponse { _ in
        let stream = context.directStream()
        let outbox = Outbox<Bytes>()
        let writer = Task { try await pump(outbox) { try await stream.write($0) { $0 } } }
        let error = await #expect(throws: Refusal.self) {
          try await stream.read(request.messages) { message in
            guard !message.value.isEmpty else { throw Refusal(.invalid, "empty") }
            outbox.post(message)
          }
        }
        outbox.close()
        try await writer.value
        throw try #require(error)
      }
    }
  }
}

extension ClusterTests.ParallelTests {
  @Suite("Direct streams", .timeLimit(.minutes(3))) struct DirectStreamTests {
    @Test func `small and large messages keep their order, and none follows an error`() async throws {
      let own = ProcessCertificate(.master, issuedBy: Authority(Token(text: "secret")))
      let check = PeerCheck(log: Logger(label: "test")) { _ in [.process(.master)] }
      let listener = makeListener(
        at: Address(host: "127.0.0.1", port: 0),
        as: own,
        services: [EchoService()],
        check: check
      )
      // Together, they exceed the window of the stream.
      let sizes = (1...300).map { $0 % 50 == 25 ? 2_000_000 + $0 : $0 % 7 == 0 ? 40_000 + $0 : $0 }
      try await withThrowingTaskGroup(of: Void.self) { group in
        defer { group.cancelAll() }
        let address = Address(host: "127.0.0.1", port: try await start(listener, in: &group))
        let echoes = try await withChannel(to: address, .master, credentials: Credentials(own)) {
          try await echo(sizes + [0, 1], on: $0)
        }
        #expect(echoes == sizes)
        listener.beginGracefulShutdown()
      }
    }

    /// Keeps three messages under way, so that the readers are sometimes idle and sometimes behind.
    private func echo(_ sizes: [Int], on channel: Channel) async throws -> [Int] {
      let outbox = Outbox<Int>()
      let stream = LatestValue<DirectStream>()
      for size in sizes.prefix(3) { outbox.post(size) }
      // The server must ignore this header. Otherwise a client could take over another stream.
      let request = StreamingClientRequest<Bytes>(metadata: ["reeve-stream": "0"]) { writer in
        try await writer.write(outbox, on: stream) { Bytes(Data(count: $0)) }
      }
      return try await channel.bidirectionalStreaming(
        request: request,
        descriptor: EchoService.method,
        serializer: ProtobufSerializer<Bytes>(),
        deserializer: ProtobufDeserializer<Bytes>(),
        options: callOptions
      ) { response in
        let echoes = LatestValue<[Int]>()
        stream.value = DirectStream(response.metadata)
        let error = await #expect(throws: RPCError.self) {
          try await stream.value?.read(response.messages) { message in
            let received = (echoes.value ?? []) + [message.value.count]
            echoes.value = received
            if let size = sizes.dropFirst(received.count + 2).first { outbox.post(size) }
          }
        }
        #expect(error?.message == "empty")
        return echoes.value ?? []
      }
    }
  }
}
