/// The place from which a node got an input.
package enum InputSource: Hashable, Sendable {
  case node
  /// Another node of the same rack.
  case rack
  /// Another rack, S3 or the object storage.
  case remote
}

/// Starts of attempts with inputs, by the source of most of their input bytes.
///
/// An attempt with preferred nodes counts by its distance from them.
package struct LocalityCounts: Hashable, Sendable {
  package var nodeLocal: Int64
  package var rackLocal: Int64
  package var remote: Int64
  /// Bytes from remote sources, for starts of all three classes. Each transfer counts once.
  package var remoteBytes: Int64

  package init(nodeLocal: Int64 = 0, rackLocal: Int64 = 0, remote: Int64 = 0, remoteBytes: Int64 = 0) {
    self.nodeLocal = nodeLocal
    self.rackLocal = rackLocal
    self.remote = remote
    self.remoteBytes = remoteBytes
  }

  package var isEmpty: Bool { self == LocalityCounts() }

  package static func += (sum: inout Self, more: Self) {
    sum.nodeLocal = sum.nodeLocal.saturatingAdd(more.nodeLocal)
    sum.rackLocal = sum.rackLocal.saturatingAdd(more.rackLocal)
    sum.remote = sum.remote.saturatingAdd(more.remote)
    sum.remoteBytes = sum.remoteBytes.saturatingAdd(more.remoteBytes)
  }
}
