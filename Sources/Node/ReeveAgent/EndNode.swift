import ReeveNode

/// Stops all tasks on a node that has no agent any more.
/// - Parameter directory: The node's directory.
/// - Returns: The number of tasks that were running.
/// - Throws: An error if the tasks don't end.
package func endNode(in directory: String) throws -> Int {
  try Supervisor.end(in: directory) ?? 0
}
