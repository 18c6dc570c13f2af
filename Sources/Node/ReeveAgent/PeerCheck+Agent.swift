import GRPCCore
import Logging
import ReeveRuntime
import ReeveWire

extension PeerCheck {
  /// Lets other agents exchange data and checkpoints. All other methods of an agent are for masters.
  convenience init(agentVariables log: Logger) {
    let names = Set(MethodDescriptor.peerMethods.map(\.fullyQualifiedMethod))
    self.init(log: log) {
      names.contains($0.fullyQualifiedMethod) ? [.process(.master), .process(.node)] : [.process(.master)]
    }
  }
}
