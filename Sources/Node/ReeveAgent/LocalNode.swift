import Glibc
import ReeveModel
import ReeveNode
import ReeveWire

/// A node of this machine, as its directory shows it to other processes than its agent.
package struct LocalNode: Sendable {
  private let directory: String

  /// - Parameter directory: the node's directory. It may be missing.
  package init(in directory: String) { self.directory = directory }

  /// Why the node can't limit its tasks. `nil`: unknown.
  package var limitsProblem: String? { SupervisorLog.limitsProblem(in: directory) }

  /// The names `JOB/TASK` of the running tasks, after the end of the agent.
  package func runningTasks() throws -> [String] {
    guard access(directory, F_OK) == 0, let state = try Supervisor.state(in: directory) else { return [] }
    return state.running.compactMap { AttemptMetadata(bytes: $0.tag)?.name }
  }

  /// Stops all tasks after the end of the agent. The next agent reports that the node was shut down.
  package func stopTasks() throws {
    guard access(directory, F_OK) == 0 else { return }
    _ = try endNode(in: directory)
  }
}
