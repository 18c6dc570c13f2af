import ReeveModel

extension Reeve_V1_LocalityCounts {
  init(_ counts: LocalityCounts) {
    self.init()
    nodeLocal = counts.nodeLocal
    rackLocal = counts.rackLocal
    remote = counts.remote
    remoteBytes = counts.remoteBytes
  }
}

extension LocalityCounts {
  init(_ field: String, wire: Reeve_V1_LocalityCounts) throws(WireError) {
    self.init(
      nodeLocal: wire.nodeLocal,
      rackLocal: wire.rackLocal,
      remote: wire.remote,
      remoteBytes: wire.remoteBytes
    )
    guard min(min(nodeLocal, rackLocal), min(remote, remoteBytes)) >= 0 else {
      throw WireError(field, "negative count in \([nodeLocal, rackLocal, remote, remoteBytes])")
    }
  }
}
