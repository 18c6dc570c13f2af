import GRPCCore
import Logging
import ReeveModel
import ReeveRuntime
import Synchronization

/// The node's end of the connections on which the master calls the agent. Each is opened when the master requests it.
final class MasterTunnel: Sendable {
  private let dialer: AgentDialer
  private let acceptor: ConnectionAcceptor
  private let log: Logger
  private let servedRequests = Mutex<Set<UInt64>>([])

  init(_ dialer: AgentDialer, servedBy acceptor: ConnectionAcceptor, log: Logger) {
    self.dialer = dialer
    self.acceptor = acceptor
    self.log = log
  }

  /// Ignores the repetitions of a request. A tunnel ends when the master closes it or is silent.
  func open(for request: UInt64) {
    guard servedRequests.withLock({ $0.insert(request).inserted }) else { return }
    Task { await serve(request) }
  }

  @concurrent private func serve(_ request: UInt64) async {
    do { try await dialer.serveTunnel(with: acceptor) } catch {
      let reason = (error as? RPCError)?.message ?? "\(error)"
      log.warning("tunnel to master failed", metadata: ["reason": "\(reason)"])
    }
    // Otherwise each repetition of the request could start a handshake.
    try? await Task.sleep(for: .seconds(1))
    servedRequests.withLock { _ = $0.remove(request) }
  }
}
