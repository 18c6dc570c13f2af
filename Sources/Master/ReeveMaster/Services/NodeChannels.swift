import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// Connections to agents, which serve the files of tasks. Each is opened at the first call and then kept.
final class NodeChannels: Sendable {
  /// Closes its channel when neither the table nor a call refers to it any more.
  private final class SharedChannel: Sendable {
    let opened: OpenChannel

    init(_ opened: OpenChannel) { self.opened = opened }

    deinit { opened.closeAfterCalls() }
  }

  private let credentials: Credentials
  private let channels = Mutex<[Address: SharedChannel]>([:])

  init(_ certificate: ProcessCertificate) { credentials = Credentials(certificate) }

  /// Calls the agent at an address.
  ///
  /// If a call takes longer than `answerTime`, a second call checks that the agent is alive. Otherwise the
  /// transport could wait forever while it connects (grpc-swift-nio-transport 2.9). After an error, the next
  /// call opens a new connection, because the old one may have been cut without notice. Calls that already
  /// have the old one keep it.
  func call<R: Sendable>(
    _ address: String,
    answerTime: Duration = .seconds(1),
    _ body:
      @escaping @concurrent @Sendable (Reeve_V1_NodeFiles.Client<HTTP2ClientTransport.Posix>)
      async throws -> R
  ) async throws -> R {
    let address = try Address(parsing: address)
    let sharedChannel = try channel(to: address)
    defer { withExtendedLifetime(sharedChannel) {} }
    let node = Reeve_V1_NodeFiles.Client(wrapping: sharedChannel.opened.channel)
    do {
      return try await withThrowingTaskGroup(of: R?.self) { group in
        group.addTask { try await body(node) }
        group.addTask {
          try await Task.sleep(for: answerTime)
          var options = callOptions
          options.timeout = answerTime
          _ = try await node.readUse(Reeve_V1_ReadUseRequest(), options: options)
          return nil
        }
        defer { group.cancelAll() }
        while let result = try await group.next() { if let result { return result } }
        throw CancellationError()
      }
    } catch {
      channels.withLock { if $0[address] === sharedChannel { $0[address] = nil } }
      throw error
    }
  }

  private func channel(to address: Address) throws -> SharedChannel {
    try channels.withLock { channels in
      if let openChannel = channels[address] { return openChannel }
      let opened = try openChannel(to: address, .node, credentials: credentials, noticesSilence: true)
      let sharedChannel = SharedChannel(opened)
      channels[address] = sharedChannel
      return sharedChannel
    }
  }
}
