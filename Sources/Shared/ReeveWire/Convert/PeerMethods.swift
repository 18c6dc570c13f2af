package import GRPCCore

extension MethodDescriptor {
  /// The methods that agents may call on each other. Each has one request. The master relays only these.
  package static var peerMethods: [MethodDescriptor] {
    Reeve_V1_NodeCheckpoints.Method.descriptors + [
      Reeve_V1_NodeFiles.Method.ReadData.descriptor, Reeve_V1_NodeFiles.Method.KeepFiles.descriptor,
      Reeve_V1_NodeFiles.Method.ReadAttempts.descriptor,
    ]
  }
}
