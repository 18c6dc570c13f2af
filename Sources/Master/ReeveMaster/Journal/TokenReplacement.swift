import Foundation
package import ReeveCore
package import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// Replaces the token of a stopped cluster. It holds the leader's lease meanwhile.
///
/// 1. The new token is written to `token.next`. While this file exists, no master starts in the directory.
/// 2. One append retires the old token, and has all changes of credentials.
/// 3. The file is renamed to `token`.
///
/// A repetition takes all steps again. If the journal already names the token in `token.next`, it keeps that one.
package struct TokenReplacement: Sendable {
  private let layout: StoreLayout
  private let store: EtcdStore?
  private let cluster: ClusterID
  /// The leases on the directories of this machine's masters.
  private let leases: [FileLease]
  /// `nil`: the token is lost.
  private let old: Token?
  private let trustsJobs: Bool

  /// Whether secrets can't be decrypted, because the directory has no token.
  package var isTokenLost: Bool { old == nil }

  /// Checks the directory and the store. Nothing is changed.
  /// - Throws: `Refusal` if a master is running or there is no cluster, or `JournalError`.
  package init(in layout: StoreLayout, _ store: EtcdStore?, trustsJobs: Bool) async throws {
    try layout.check(usesEtcd: store != nil)
    let stored = try await store?.cluster()
    guard let cluster = layout.cluster(usesEtcd: store != nil), store == nil || stored == cluster.value else {
      throw Refusal(
        .notFound,
        field: "data",
        "no cluster\(store == nil ? "" : " of this store") found in \(layout.data.quoted)",
        hint: "use the --data and --store of a master"
      )
    }
    self.layout = layout
    self.store = store
    self.cluster = cluster
    self.trustsJobs = trustsJobs
    leases = try layout.directories(usesEtcd: store != nil).map { try FileLease.acquireUnused($0) }
    old = try access(layout.token, F_OK) == 0 ? Token.readTrusted(layout.token) : nil
  }

  /// - Throws: `JournalError` or `Refusal`. The replacement can then be repeated.
  package func run(warn: @escaping @Sendable (String) -> Void) async throws -> TokenChange {
    let change =
      if let store { try await commit(to: store, warn: warn) } else {
        try await onThread { Result { try commitToFiles(warn: warn) } }.get()
      }
    try Authority(Token.read(layout.nextToken)).saveCertificate(to: layout.data + "/ca.pem")
    try moveDurably(layout.nextToken, to: layout.token)
    return change
  }

  private func commitToFiles(warn: (String) -> Void) throws -> TokenChange {
    guard let lease = leases.first else { throw StoreReset.isInUse(layout.shared) }
    // Opening the files would migrate the archive without a backup.
    if !StoreLayout.isMarked(lease.directory) {
      try StoreCheck.run(in: lease.directory, of: layout).restored.state.checkIsMigrated()
    }
    let files = try MasterFiles(under: lease, warn: warn)
    var restored = files.restored
    restored.state = files.takeState()
    try files.replay { position, entries, wall, bytes in
      restored.apply(entries, at: position, wall, bytes: bytes, prepare: files.repairArchive)
    }
    let (change, _) = try prepare(after: restored.state)
    try lease.confirm()
    // An empty group follows, because a master cuts off the last one if it is damaged.
    for entries in [change.entries, []] {
      _ = try files.journal.append(encodeGroup(entries, at: restored.wall))
    }
    return change
  }

  private func commit(to store: EtcdStore, warn: @escaping @Sendable (String) -> Void) async throws
    -> TokenChange
  {
    try await store.leadWithoutMasters { lease in
      let restored = try await StoreCheck.run(on: store).restored
      // A wrong token would make all secrets unreadable.
      if let old, committedToken(in: restored.state) == nil {
        _ = try await store.cluster(orElse: cluster.value, token: old.digest)
      }
      let (change, new) = try prepare(after: restored.state)
      let payload = try encodeGroup(change.entries, at: restored.wall)
      try await EtcdLog(store, cluster: cluster.value, warn: warn)
        .append(payload, at: restored.position + 1, under: lease, token: new.digest)
      return change
    }
  }

  /// The token of a replacement that was interrupted after its append.
  private func committedToken(in state: ClusterState) -> Token? {
    let next = try? Token.readTrusted(layout.nextToken)
    return next?.digest == state.credentials.tokenHistory.current ? next : nil
  }

  /// Makes the new token durable, and returns it with the entries for the journal.
  private func prepare(after state: ClusterState) throws -> (TokenChange, Token) {
    try state.checkIsMigrated()
    let committed = committedToken(in: state)
    if committed == nil { try old?.checkIsNotRetired(in: state) }
    let new = committed ?? Token.random(replacing: old)
    let change = try TokenChange(of: state, from: old?.digest, to: new.digest, trustsJobs: trustsJobs) {
      secret in
      try (committed ?? old)?.decrypt(secret).map {
        try new.encrypt($0, as: secret.name, of: secret.user).ciphertext
      }
    }
    try writeWhole(new.text + "\n", to: layout.nextToken)
    return (change, new)
  }
}

extension Token {
  func isRetired(in state: ClusterState) -> Bool { state.credentials.tokenHistory.retired.contains(digest) }

  func checkIsNotRetired(in state: ClusterState) throws(Refusal) {
    if isRetired(in: state) {
      throw Refusal(
        .denied,
        field: "token",
        "the token in the data directory was replaced by a newer one",
        hint: "copy the new file `token` there, or repeat `reeve token replace` if it was interrupted"
      )
    }
  }
}
