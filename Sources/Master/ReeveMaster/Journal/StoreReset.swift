import Foundation
import ReeveCore
package import ReeveEtcd
import ReeveModel
import ReeveReplication
package import ReeveRuntime
import ReeveWire

/// Removes the state of a cluster if it is lost or damaged. No master can start meanwhile.
package struct StoreReset: Sendable {
  /// The state that would be given up.
  package struct Loss: Equatable, Sendable {
    package var cluster: ClusterID?
    /// `nil`: it cannot be read.
    package var jobs: Int?
    package var tasks: Int?
  }

  private let data: String
  private let store: EtcdStore?
  /// The leases on the directories of this machine's masters.
  private let leases: [FileLease]
  package let loss: Loss

  /// Contains the files of replaced clusters, each under its ID.
  static let backupDirectory = "replaced"

  /// - Parameters:
  ///   - data: The cluster's directory on this machine.
  ///   - store: The etcd store of the cluster. `nil`: the masters share the directory.
  /// - Throws: `Refusal` if a master is running or there is no cluster, or `JournalError`.
  package init(of data: String, _ store: EtcdStore?) async throws {
    self.data = data
    self.store = store
    let directories = StoreLayout(data).directories(usesEtcd: store != nil)
    leases = try directories.map { try FileLease.acquireUnused($0) }
    // The term file replaces the lock as the sign that a master has led.
    for lease in leases {
      if let cluster = try ClusterID.read(in: lease.directory) { _ = try TermFile(under: lease, of: cluster) }
    }
    if let store {
      try await Self.awaitEnd(ofMastersIn: store)
      let check = try? await StoreCheck.run(on: store)
      loss = Loss(
        cluster: try await store.cluster().map { ClusterID(value: $0) }
          ?? StoreLayout(data).cluster(usesEtcd: true),
        jobs: check?.jobs,
        tasks: check?.tasks
      )
    } else {
      let check = try? StoreCheck.run(in: StoreLayout(data).shared, of: StoreLayout(data))
      loss = Loss(cluster: StoreLayout(data).cluster(usesEtcd: false), jobs: check?.jobs, tasks: check?.tasks)
    }
    guard loss.cluster != nil || FileManager.default.fileExists(atPath: "\(data)/agent") else {
      throw Refusal(
        .notFound,
        field: "data",
        "no cluster or node found in \(data.quoted)",
        hint: "name another directory with --data"
      )
    }
  }

  /// The directories of the nodes. Their tasks must end before `replace`.
  package var nodes: [String] {
    let names = (try? FileManager.default.contentsOfDirectory(atPath: "\(data)/agent")) ?? []
    return names.sorted().map { "\(data)/agent/\($0)" }
  }

  /// Moves the old cluster's files away, so that the next master creates a new cluster.
  /// - Returns: The new path of the files.
  package func replace() async throws -> String {
    try confirmLeases()
    if let store, try await !store.clear() { throw Self.isInUse("the store") }
    let backupPath = try makeBackupDirectory(loss.cluster?.description ?? "nodes")
    // A token whose replacement is due must not pass to the new cluster.
    let tokens =
      FileManager.default.fileExists(atPath: StoreLayout(data).nextToken) ? ["token", "token.next"] : []
    // The masters' files come last. Without them the next master creates a new cluster, which nodes with old
    // files can't join. Only leased directories are moved, because a master may use the others.
    for name in tokens + [
      "agent", "checkpoints", StoreLayout.importName, store == nil ? "master" : "masters",
    ] {
      let path = "\(data)/\(name)"
      let target = "\(backupPath)/\(name)"
      guard FileManager.default.fileExists(atPath: path) else { continue }
      // The target may exist from an earlier try, or from an earlier cluster that only had nodes.
      try? FileManager.default.removeItem(atPath: target)
      try moveDurably(path, to: target)
    }
    return backupPath
  }

  /// Renews the leases and checks that they are still held. On a network file system they expire, and the
  /// user may have taken a long time to confirm.
  private func confirmLeases() throws(Refusal) {
    for lease in leases { try lease.confirm() }
  }

  private func makeBackupDirectory(_ name: String) throws -> String {
    let path = "\(data)/\(Self.backupDirectory)/\(name)"
    try FileManager.default.createDirectory(
      atPath: path,
      withIntermediateDirectories: true,
      attributes: [.posixPermissions: 0o700]
    )
    return path
  }

  /// Lets the next master continue with the remaining state, in a higher term than all earlier ones.
  /// All logins end, because a lost entry may have revoked any of them.
  /// - Returns: The last position of that state.
  /// - Throws: `JournalError`, or `Refusal` if no state is left.
  package func keepRemainingState() async throws -> UInt64 {
    guard let cluster = loss.cluster else { throw Self.nothingLeft(data) }
    try confirmLeases()
    guard let store else { return try keepFiles() }
    guard try await store.cluster() != nil else { throw Self.nothingLeft("the store") }
    // The check comes first, because a damaged store may need the copies on this machine.
    let remaining = try await StoreCheck.run(on: store).restored
    try remaining.state.checkIsMigrated()
    let highest = leases.compactMap { try? TermFile(under: $0, of: cluster).record?.highest }.max() ?? 0
    try await store.passOver(
      max(highest, remaining.state.term.rawValue, try await store.highestTerm()) + remaining.skippedTerms
    )
    try await endLogins(of: remaining, cluster, in: store)
    // The copies get a unique name. They may have the only copy of the latest entries, so a later reset must
    // not replace them.
    let backupPath = try makeBackupDirectory("\(cluster)/kept-\(UUID().uuidString)")
    for lease in leases {
      let target = "\(backupPath)/\(URL(filePath: lease.directory).lastPathComponent)"
      let reached = (try? StoreCheck.run(in: lease.directory, of: StoreLayout(data)))?.position ?? 0
      try JobArchive(in: lease.directory).markReached(min(reached, remaining.position))
      try moveDurably(lease.directory, to: target)
      // etcd has no copy of these.
      for name in ["archive", "history"] where FileManager.default.fileExists(atPath: "\(target)/\(name)") {
        try moveDurably("\(target)/\(name)", to: "\(lease.directory)/\(name)")
      }
      try HistoryScan(directory: lease.directory).removeResults(from: remaining.state.firstFreeAttempt)
    }
    return remaining.position
  }

  private func endLogins(of remaining: RestoredState, _ cluster: ClusterID, in store: EtcdStore) async throws
  {
    let logins = remaining.state.logins
    guard !logins.isEmpty else { return }
    let payload = try encodeGroup([.accessChanged(.dropped(logins))], at: remaining.wall)
    let journal = EtcdLog(store, cluster: cluster.value) { _ in }
    try await store.leadWithoutMasters {
      try await journal.append(payload, at: remaining.position + 1, under: $0)
    }
  }

  private func keepFiles() throws -> UInt64 {
    guard let lease = leases.first else { throw Self.nothingLeft(data) }
    let repair = try StoreRepair(of: StoreLayout(data), under: lease)
    guard repair.position > 0 else { throw Self.nothingLeft(lease.directory) }
    _ = try repair.run()
    return repair.position
  }

  /// Waits until the store has no masters. A master that has just died remains listed until its lease
  /// expires.
  static func awaitEnd(ofMastersIn store: EtcdStore) async throws {
    let limit = ContinuousClock.now + store.lease + .seconds(3)
    while true {
      let masters = try await store.masters()
      guard let anyMaster = masters.leader ?? masters.standbys.first else { return }
      guard ContinuousClock.now < limit else { throw isInUse("the store", anyMaster) }
      try await Task.sleep(for: .milliseconds(200))
    }
  }

  static func isInUse(_ store: String, _ master: MasterRecord? = nil) -> Refusal {
    let holder = master ?? FileLease.holder(of: store)
    let name =
      holder.map { " (process \($0.process.pid)\($0.address.isEmpty ? "" : " at \($0.address)"))" } ?? ""
    return Refusal(
      .conflict,
      field: "data",
      "\(store) is in use by a master\(name)",
      hint: "stop the cluster, and try again"
    )
  }

  private static func nothingLeft(_ store: String) -> Refusal {
    Refusal(
      .notFound,
      field: "keep",
      "\(store) has no data to keep",
      hint: "leave --keep out to create a new cluster"
    )
  }
}

extension EtcdStore {
  /// Holds the leader's lease of a stopped cluster, so that `body` can append to its journal.
  func leadWithoutMasters<Value>(_ body: (EtcdLease) async throws -> Value) async throws -> Value {
    try await StoreReset.awaitEnd(ofMastersIn: self)
    let held = try await EtcdLease.registerStandby(at: "", in: self)
    let renewal = Task {
      while (try? await Task.sleep(for: lease / 4)) != nil { try? await held.keepAlive() }
    }
    defer { renewal.cancel() }
    do {
      guard try await held.lead() else { throw StoreReset.isInUse("the store") }
      let value = try await body(held)
      await held.end()
      return value
    } catch {
      await held.end()
      throw error
    }
  }
}

// Commands that change a store hold the leases of its stopped masters.
extension FileLease {
  /// - Throws: `Refusal` if a master uses the directory.
  static func acquireUnused(_ directory: String) throws -> FileLease {
    guard let lease = try acquire(directory) else { throw StoreReset.isInUse(directory) }
    return lease
  }

  /// Renews the lease before a write, because it expires on a network file system.
  func confirm() throws(Refusal) {
    renew()
    guard isHeld else { throw StoreReset.isInUse(directory) }
  }
}
