import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// An agent's client for look-ups at the masters.
///
/// It keeps one connection for the next call, because a handshake costs the leader more than most look-ups.
final class MasterDirectory: Sendable {
  typealias Client = Reeve_V1_Directory.Client<HTTP2ClientTransport.Posix>

  private let masters: MasterEndpoints
  private let credentials: Credentials
  private let spare = Mutex<(connection: PeerConnection, expiry: Task<Void, Never>)?>(nil)

  /// A spare connection is closed after this time, so that idle nodes cost the leader no memory.
  private static let idleTime = TimeSpan.seconds(5)

  init(_ masters: MasterEndpoints, credentials: Credentials) {
    self.masters = masters
    self.credentials = credentials
  }

  /// Runs `body` on a connection that no other call uses. It runs again if the spare connection has broken.
  /// - Throws: The error of `body`, or the reason why no master could be reached within `limit`.
  @concurrent func call<Result: Sendable>(
    within limit: TimeSpan = .seconds(10),
    _ body: @concurrent @Sendable (Client) async throws -> Result
  ) async throws -> Result {
    if let connection = takeSpare() {
      do { return try await call(on: connection, body) } catch let error as RPCError
        where error.code == .unavailable
      {
        try Task.checkCancellation()
      }
    }
    let connection = try await masters.connect(credentials: credentials, within: limit, noticesSilence: true)
    return try await call(on: connection, body)
  }

  private func call<Result: Sendable>(
    on connection: PeerConnection,
    _ body: @concurrent @Sendable (Client) async throws -> Result
  ) async throws -> Result {
    do {
      let result = try await body(Client(wrapping: connection.opened.channel))
      keep(connection)
      return result
    } catch {
      masters.noteFailure(of: connection.address, with: error)
      connection.opened.close()
      throw error
    }
  }

  private func takeSpare() -> PeerConnection? {
    let connection = spare.withLock { spare in
      spare?.expiry.cancel()
      return spare.take()?.connection
    }
    if connection?.opened.isConnected == true { return connection }
    connection?.opened.close()
    return nil
  }

  private func keep(_ connection: PeerConnection) {
    spare.withLock { spare in
      guard spare == nil else { return connection.opened.close() }
      spare = (connection, Task { @concurrent in await closeSpareWhenIdle() })
    }
  }

  private func closeSpareWhenIdle() async {
    try? await Task.sleep(Self.idleTime)
    spare.withLock { if !Task.isCancelled { $0.take()?.connection.opened.close() } }
  }
}
