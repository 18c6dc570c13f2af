import Foundation
package import ReeveReplication
import ReeveRuntime
import ReeveWire

extension EtcdLog {
  /// Fills an empty store with a restored cluster. It blocks the calling thread.
  ///
  /// The cluster's ID is written last. After a failure, masters therefore find no cluster.
  /// - Parameters:
  ///   - snapshot: The state.
  ///   - snapshots: The store of this snapshot.
  ///   - cluster: The ID of the cluster.
  ///   - token: The hash of the cluster's token.
  ///   - term: The next leader takes a higher term.
  /// - Throws: `JournalError`.
  package func restore(
    _ snapshot: SnapshotManifest,
    of snapshots: any Snapshots,
    cluster: UInt128,
    token: String,
    term: UInt32
  ) throws {
    // The compaction frees the space of the replaced cluster.
    let revision = try writeToEmptyStore(
      ["term", "restore"].map { .put(store.key($0), Self.text(UInt64(term))) }
    )
    let usage = try ReservedThreads.wait { [store] in
      try await store.client.compact(before: revision, within: store.longTimeout)
      return try await store.usage()
    }
    let bytes = snapshot.parts.reduce(0) { $0 + Int64($1.bytes) }
    guard usage.hasRoom(for: bytes) else {
      throw JournalError(
        .diskFull,
        "etcd has no room for the backup's \(bytes) bytes",
        hint: "raise its quota, and quota= in the store's address"
      )
    }
    var number = 0
    try snapshots.read(snapshot) { part in
      number += 1
      for piece in try putPart(part, number: number, at: snapshot.position) { try writeToEmptyStore([piece]) }
    }
    try writeToEmptyStore([
      putManifest(snapshot), .put(store.key("head"), Self.text(snapshot.position)),
      store.putCluster(cluster, token: token),
    ])
  }

  /// - Returns: The revision of etcd that contains the change.
  @discardableResult private func writeToEmptyStore(_ operations: [Etcdserverpb_RequestOp]) throws -> Int64 {
    let answer = try ReservedThreads.wait { [store] in
      try await store.transact(if: [.isAbsent(store.key("cluster"))], operations)
    }
    guard answer.succeeded else {
      throw JournalError(
        .locked,
        "a cluster has appeared in the store during the restore",
        hint: "stop all masters, and try again"
      )
    }
    return answer.header.revision
  }

  // MARK: Operations that a leader uses too

  func putManifest(_ snapshot: SnapshotManifest) -> Etcdserverpb_RequestOp {
    .put(store.key("snapshot"), Data("\(snapshot.position) \(snapshot.parts.count) \(snapshot.version)".utf8))
  }

  func putPart(_ part: [UInt8], number: Int, at position: UInt64) throws -> [Etcdserverpb_RequestOp] {
    let folder = "snapshots/\(Self.sortableKey(position))"
    return try Self.pieces(of: part, at: UInt64(number), slowCodec).enumerated().map { i, piece in
      .put(store.key("\(folder)/\(Self.sortableKey(number))/\(Self.sortableKey(i))"), piece)
    }
  }
}
