import Logging
import ReeveRuntime

/// The streams of many simulated nodes to their rack schedulers.
struct VirtualNodeSessions: Sendable {
  let runtimes: [AgentRuntime<VirtualExecutor.NodeExecutor>]
  let log: Logger
  private let switches = Outbox<Switch>()
  /// The maximum number of nodes that connect at the same time. If a thousand connected at once, each would
  /// take too long.
  private let connectPermits = AsyncSemaphore(32)

  private struct Switch: Sendable {
    let index: Int
    let isOn: Bool
  }

  init(of runtimes: [AgentRuntime<VirtualExecutor.NodeExecutor>], log: Logger) {
    self.runtimes = runtimes
    self.log = log
  }

  /// Cuts a node's stream, as if the node had failed.
  func cut(_ index: Int) { switches.post(Switch(index: index, isOn: false)) }

  /// Lets the node connect again.
  func open(_ index: Int) { switches.post(Switch(index: index, isOn: true)) }

  /// Keeps the streams open. All nodes are connected at first.
  @concurrent func runUntilCancelled() async {
    var lines = runtimes.map { openStream(of: $0) }
    while let switches = await switches.next() {
      for sessionSwitch in switches {
        if sessionSwitch.isOn {
          lines[sessionSwitch.index] = openStream(
            of: runtimes[sessionSwitch.index],
            after: lines[sessionSwitch.index]
          )
        } else {
          lines[sessionSwitch.index].cancel()
        }
      }
    }
    for line in lines { line.cancel() }
    for line in lines { await line.value }
  }

  /// Opens a node's stream after its last one has ended, so that messages can't overlap.
  private func openStream(
    of runtime: AgentRuntime<VirtualExecutor.NodeExecutor>,
    after last: Task<Void, Never>? = nil
  )
    -> Task<Void, Never>
  {
    Task {
      await last?.value
      await NodeSessionClient(runtime: runtime, log: log, connecting: connectPermits).runUntilCancelled()
    }
  }
}
