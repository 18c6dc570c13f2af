import GRPCCore
import Logging
import ReeveRuntime
import ReeveWire

extension PeerCheck {
  /// Lets other agents exchange data and checkpoints. All other methods of an agent are for masters.
  convenience init(agentVariables log: Logger) {
    let forNodes =
      Reeve_V1_NodeCheckpoints.Method.descriptors + [
        Reeve_V1_NodeFiles.Method.ReadData.descriptor, Reeve_V1_NodeFiles.Method.KeepData.descriptor,
      ]
    let names = Set(forNodes.map(\.fullyQualifiedMethod))
    self.init(log: log) { [.process(names.contains($0.fullyQualifiedMethod) ? .node : .master)] }
  }
}
