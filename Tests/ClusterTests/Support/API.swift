import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import GRPCProtobuf
import ReeveAPI
import ReeveModel
import ReeveRuntime
import ReeveWire
import Testing

/// gRPC clients without the checks of `ReeveClient`. They can send what only faulty or hostile programs send.
struct API: Sendable {
  typealias Client = GRPCClient<HTTP2ClientTransport.Posix>

  /// An operator's connection to the master.
  let master: Client
  /// A rack scheduler's connection to the master.
  let asRack: Client
  /// The connection of the node `x` to the master.
  let asNode: Client
  /// The connection of the node `x` to the process that serves the only rack.
  let rack: Client
  /// A connection to the master without a token.
  let stranger: Client
  /// The cluster ID in wire format.
  let cluster: Data

  var scheduler: Reeve_V1_Scheduler.Client<HTTP2ClientTransport.Posix> { .init(wrapping: master) }
  var jobService: Reeve_Api_V1_JobService.Client<HTTP2ClientTransport.Posix> { .init(wrapping: master) }
  var taskService: Reeve_Api_V1_TaskService.Client<HTTP2ClientTransport.Posix> { .init(wrapping: master) }
  var nodeService: Reeve_Api_V1_NodeService.Client<HTTP2ClientTransport.Posix> { .init(wrapping: master) }
  var clusterService: Reeve_Api_V1_ClusterService.Client<HTTP2ClientTransport.Posix> {
    .init(wrapping: master)
  }

  /// Runs `body` with connections to a cluster of one rack.
  static func run(_ cluster: TemporaryCluster, _ body: @Sendable (API) async throws -> Void) async throws {
    struct Rack: Decodable { var address: String }
    let racks: [Rack] = try await cluster.reeve("racks", "--json").decoded()
    let masterPort = try port(cluster.address)
    let rackPort = try port(racks[0].address)
    let token = cluster.text("data/token").trimmingCharacters(in: .whitespacesAndNewlines)
    let id = cluster.text("data/master/cluster").trimmingCharacters(in: .whitespacesAndNewlines)
    let bytes = try #require(UInt128(id, radix: 16)).bigEndian
    let node = try cluster.certificate(ProcessName(.node, "x"))
    let api = API(
      master: try client(masterPort, token: token),
      asRack: try client(masterPort, as: cluster.certificate(.rack)),
      asNode: try client(masterPort, as: node),
      rack: try client(rackPort, as: node),
      stranger: try client(masterPort),
      cluster: withUnsafeBytes(of: bytes) { Data($0) }
    )
    let clients = [api.master, api.asRack, api.asNode, api.rack, api.stranger]
    let connections = clients.map { client in Task { try await client.runConnections() } }
    defer { for connection in connections { connection.cancel() } }
    try await body(api)
  }

  /// Creates a client for a local port. It accepts any certificate of the server.
  fileprivate static func client(
    _ port: Int,
    token: String? = nil,
    as certificate: TestCertificate? = nil
  ) throws -> Client {
    let transport = try HTTP2ClientTransport.Posix(
      target: .ipv4(address: "127.0.0.1", port: port),
      transportSecurity: .tls { tls in
        tls.serverCertificateVerification = .noVerification
        tls.certificateChain = certificate.map { [.bytes($0.bytes, format: .der)] } ?? []
        tls.privateKey = certificate.map { .bytes($0.key, format: .der) }
      }
    )
    return GRPCClient(transport: transport, interceptors: token.map { [Bearer(text: $0)] } ?? [])
  }

  static func port(_ address: String) throws -> Int {
    try #require(address.split(separator: ":").last.flatMap { Int($0) })
  }

  /// Calls a method with raw bytes as messages. Ignores the answers.
  func send(_ messages: [[UInt8]], to method: String) async throws {
    let method = MethodDescriptor(fullyQualifiedService: "reeve.internal.v1.Scheduler", method: method)
    try await Self.send(messages, to: method, on: master)
  }

  static func send(_ messages: [[UInt8]], to method: MethodDescriptor, on client: Client) async throws {
    try await client.bidirectionalStreaming(
      request: StreamingClientRequest { writer in
        for bytes in messages { try await writer.write(bytes) }
      },
      descriptor: method,
      serializer: RawBytes(),
      deserializer: RawBytes(),
      options: .defaults
    ) { response in for try await _ in response.messages {} }
  }

  /// Opens the session of a rack, sends the messages, and keeps it open for 2 s.
  func open(rack messages: [Reeve_V1_RackUp]) async throws {
    try await Reeve_V1_RackSession.Client(wrapping: asRack).open(
      requestProducer: { writer in
        for message in messages { try await writer.write(message) }
        try await Task.sleep(for: .seconds(2))
      },
      onResponse: { response in for try await _ in response.messages {} }
    )
  }

  func open(node message: Reeve_V1_NodeUp) async throws {
    try await Reeve_V1_NodeSession.Client(wrapping: rack).open(
      requestProducer: { writer in
        try await writer.write(message)
        try await Task.sleep(for: .seconds(2))
      },
      onResponse: { response in for try await _ in response.messages {} }
    )
  }
}

/// The key and the certificate of a process that a test plays, in DER.
struct TestCertificate {
  var key: [UInt8]
  var bytes: [UInt8]

  init(_ name: ProcessName, of token: Token, at time: WallTime = .machine) throws {
    let key = ProcessKey()
    self.key = key.privateBytes
    bytes = try Authority(token).issue(to: name, publicKey: key.publicBytes, at: time)
  }
}

extension TemporaryCluster {
  /// Makes a certificate of this cluster.
  func certificate(_ name: ProcessName, at time: WallTime = .machine) throws -> TestCertificate {
    try TestCertificate(name, of: Token.read("\(data)/token"), at: time)
  }
}

/// Runs `body` with a connection to a local port.
func withGRPC<R: Sendable>(
  _ port: Int,
  token: String? = nil,
  as certificate: TestCertificate? = nil,
  _ body: @Sendable (API.Client) async throws -> R
) async throws -> R {
  let client = try API.client(port, token: token, as: certificate)
  let connections = Task { try await client.runConnections() }
  defer { connections.cancel() }
  return try await body(client)
}

/// Adds a token to every call.
private struct Bearer: ClientInterceptor {
  let text: String

  @concurrent func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>,
    context: ClientContext,
    next:
      @concurrent (StreamingClientRequest<Input>, ClientContext) async throws -> StreamingClientResponse<
        Output
      >
  ) async throws -> StreamingClientResponse<Output> {
    var request = request
    request.metadata.addString("Bearer \(text)", forKey: "authorization")
    return try await next(request, context)
  }
}

/// Sends and receives messages without encoding them.
private struct RawBytes: MessageSerializer, MessageDeserializer {
  func serialize<Bytes: GRPCContiguousBytes>(_ message: [UInt8]) throws -> Bytes { Bytes(message) }
  func deserialize<Bytes: GRPCContiguousBytes>(_ bytes: Bytes) throws -> [UInt8] {
    bytes.withUnsafeBytes { Array($0) }
  }
}
