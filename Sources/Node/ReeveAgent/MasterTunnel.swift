import GRPCCore
import Logging
import ReeveModel
import ReeveRuntime
import Synchronization

/// The node's end of the connection on which the master calls the agent. It is opened when the master requests it.
final class MasterTunnel: Sendable {
  private let dialer: AgentDialer
  private let acceptor: ConnectionAcceptor
  private let log: Logger
  private let current = Mutex<(request: UInt64, task: Task<Void, Never>)?>(nil)

  init(_ dialer: AgentDialer, servedBy acceptor: ConnectionAcceptor, log: Logger) {
    (self.dialer, self.acceptor, self.log) = (dialer, acceptor, log)
  }

  /// Ignores the repetitions of a request. A new one replaces the tunnel, because the master no longer has it.
  func open(for request: UInt64) {
    current.withLock { current in
      guard current?.request != request else { return }
      current?.task.cancel()
      current = (request, Task { await self.serve(request) })
    }
  }

  @concurrent private func serve(_ request: UInt64) async {
    do { try await dialer.serveTunnel(with: acceptor) } catch {
      guard !Task.isCancelled else { return }
      let reason = (error as? RPCError)?.message ?? "\(error)"
      log.warning("tunnel to master failed", metadata: ["reason": "\(reason)"])
    }
    // Otherwise each repetition of the request could start a handshake.
    try? await Task.sleep(for: .seconds(1))
    current.withLock { if $0?.request == request { $0 = nil } }
  }
}
