import Foundation
import Logging
import ReeveCore
import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime
import Synchronization

/// Waits as a standby until this master can lead. The masters can run on different machines and share an etcd
/// store.
///
/// Each master keeps a copy of the journal in its own files. At the start it reads the copy, and then the
/// newer entries from etcd. If the copy is damaged, or etcd has trimmed the entries that it lacks, the newest
/// snapshot in etcd replaces it.
final class EtcdStandby: Sendable {
  let store: EtcdStore
  let options: MasterOptions
  let token: Token
  let log: Logger
  /// Whether the process must end.
  let isEnding: LatestValue<Bool>

  private let lastLoggedError = Mutex<(code: JournalError.Code, at: ContinuousClock.Instant)?>(nil)

  private static let reminder = Duration.seconds(30)
  private static let pause = Duration.milliseconds(50)
  private static let keepAliveEvery = Duration.milliseconds(700)
  /// The time for which a chosen successor or a healthier standby comes first. After that, any standby can lead,
  /// because the other may have failed.
  private var successorHeadStart: Duration { store.lease + .seconds(2) }
  /// The pause between two tries while etcd doesn't answer or has no space.
  private static let outagePause = Duration.milliseconds(500)

  init(store: EtcdStore, options: MasterOptions, token: Token, log: Logger, isEnding: LatestValue<Bool>) {
    self.store = store
    self.options = options
    self.token = token
    self.log = log
    self.isEnding = isEnding
  }

  /// Waits until this master leads.
  /// - Returns: `nil` if the process must end.
  /// - Throws: `JournalError`, `Refusal`, or an error of NIO if the address can't be used.
  @concurrent func succeed() async throws -> Standby.Succession? {
    try checkAddress()
    let leader = LatestValue<MasterRecord>()
    let faultServer = try await store.serveFault(token, log: log)
    let proxies = try await LeaderProxies(options, faultServer: faultServer, etcd: store) { leader.value }
    let ownAddress = "\(proxies.address)"
    // Each master has its own directory, and the lease in etcd decides.
    let files = try FileLease(taking: "\(options.data)/masters/\(ownAddress)", on: nil)
    try StoreMigration(under: files, in: StoreLayout(options.data)).prepare(log: log)
    // A new master starts with the snapshot in etcd, because the whole journal may be long.
    var hasNoClusterID = try ClusterID.read(in: files.directory) == nil
    let cluster = try await cluster(of: files.directory)
    log.info("running as standby", metadata: ["address": "\(ownAddress)", "cluster": "\(cluster)"])
    let journal = journal(of: cluster)
    var copy: JournalCopy? = nil
    var lastLease: EtcdLease? = nil
    var keptAlive = ContinuousClock.now
    var leaderSeen = ContinuousClock.now
    while isEnding.value != true {
      do {
        if lastLease?.isHeld != true { lastLease = try await registerStandby(proxies, files) }
        guard let lease = lastLease else { continue }
        if ContinuousClock.now - keptAlive > Self.keepAliveEvery {
          try await lease.keepAlive()
          keptAlive = .now
        }
        let masters = try await readMasters(into: leader, behind: proxies)
        if masters.leader != nil { leaderSeen = .now }
        if copy == nil {
          try await prepare(files, for: journal, of: cluster, isEmpty: hasNoClusterID)
          hasNoClusterID = false
          copy = try await JournalCopy(files, options, token, log, of: journal)
        }
        try copy?.compactIfDue(hasLeader: leader.value != nil)
        // Only a master with the complete journal tries to lead.
        if try await copy?.catchUp(with: journal) ?? true { continue }
        // The lease may have expired while a snapshot was read.
        guard lease.isHeld else { continue }
        let faults = copy?.checkHealth() ?? .journal
        let position = copy?.restored.position ?? 0
        try await lease.publish(faults, position: position)
        if await copy?.completeHistory(from: leader.value, of: store, token: token) == true { continue }
        guard lease.isHeld else { continue }
        let candidate = Election.Candidate(address: ownAddress, faults: faults, position: position)
        // If an earlier answer was lost, this master already leads.
        if masters.isLeader(ownAddress) || campaigns(candidate, masters, leaderSeen), try await lease.lead() {
          // No other master writes now. Few entries can be left.
          while try await copy?.catchUp(with: journal) ?? false {}
          try await lease.keepAlive()
          let term = Term(try await store.highestTerm())
          guard lease.isHeld, let state = copy.take()?.handOver() else { continue }
          return succession(lease, files, state, journal, proxies, after: term)
        }
        try await Task.sleep(for: Self.pause)
      } catch let error as JournalError where [.segmentMissing, .damaged].contains(error.code) {
        log.notice("restoring snapshot from etcd", metadata: ["reason": "\(error.message)"])
        copy = nil
        hasNoClusterID = true
        try await pause(after: error, lastLease, files)
      } catch let error as JournalError where [.unreachable, .diskFull, .unusable].contains(error.code) {
        logError(error)
        if error.code == .unreachable { leader.value = nil }
        // The file couldn't be written, so it is opened again.
        if error.code == .unusable { copy = nil }
        try await pause(after: error, lastLease, files)
      }
    }
    await lastLease?.end()
    return nil
  }

  /// Tells the proxies and the clients which master leads.
  private func readMasters(into leader: LatestValue<MasterRecord>, behind proxies: LeaderProxies) async throws
    -> EtcdMasters
  {
    let masters = try await store.masters()
    leader.value = masters.leader.flatMap { $0.address == "\(proxies.address)" ? nil : $0 }
    if let first = leader.value { writeClientAddresses(proxies.address, first) }
    return masters
  }

  /// Replaces the local copy with the snapshot in etcd if it is empty, or if a backup was restored.
  private func prepare(_ files: FileLease, for journal: EtcdLog, of cluster: ClusterID, isEmpty: Bool)
    async throws
  {
    let isRestored = try await StoreRestore.follow(in: store, under: files, of: cluster, options.data)
    if isEmpty || isRestored { try await JournalCopy.replace(files, with: journal, of: cluster) }
  }

  private func journal(of cluster: ClusterID) -> EtcdLog {
    EtcdLog(store, cluster: cluster.value) { [log] in
      log.error("etcd request failed", metadata: ["reason": "\($0)"])
    }
  }

  private func campaigns(
    _ master: Election.Candidate,
    _ masters: EtcdMasters,
    _ leaderSeen: ContinuousClock.Instant
  ) -> Bool {
    let standbys = masters.standbys.map { Election.Candidate($0) }
    let isLate = .now - leaderSeen > successorHeadStart
    return masters.leader == nil
      && Election.campaigns(master, among: standbys, successor: masters.successor, isLate: isLate)
  }

  /// Tells the other masters that this one can't follow the journal, and waits before the next try.
  private func pause(after error: JournalError, _ lease: EtcdLease?, _ files: FileLease) async throws {
    if error.code != .unreachable {
      try? await lease?.publish(MasterFaults.hasSpace(in: files.directory) ? .journal : [.journal, .disk])
    }
    try await Task.sleep(for: Self.outagePause)
  }

  private func checkAddress() throws(Refusal) {
    if options.address.isAnywhere {
      throw Refusal(
        .invalid,
        field: "address",
        "masters on other machines can't connect to the wildcard address \(options.address)",
        hint: "use an address of this machine that they can reach, such as 10.0.0.5:7070"
      )
    }
  }

  private func registerStandby(_ proxies: LeaderProxies, _ files: FileLease) async throws -> EtcdLease {
    try await endFormerLease(files)
    return try await EtcdLease.registerStandby(at: "\(proxies.address)", http: "\(proxies.http)", in: store) {
      persist(lease: $0, in: files)
    }
  }

  private func succession(
    _ lease: EtcdLease,
    _ files: FileLease,
    _ state: consuming RestoredState,
    _ journal: EtcdLog,
    _ proxies: LeaderProxies,
    after term: Term
  ) -> Standby.Succession {
    let replica = EtcdJournal(journal, under: lease, position: state.position)
    return Standby.Succession(
      lease: lease,
      files: files,
      followed: TransferBox(state),
      replica: replica,
      term: term,
      proxies: proxies
    )
  }

  /// Logs an error when it first occurs, and repeats the line every 30 s while it persists. Only the codes are
  /// compared, because the texts name another member of etcd each time.
  private func logError(_ error: JournalError) {
    let isWorthReporting = lastLoggedError.withLock { lastReported in
      if let lastReported, lastReported.code == error.code, .now - lastReported.at < Self.reminder {
        return false
      }
      lastReported = (error.code, .now)
      return true
    }
    if isWorthReporting { log.error("standby failed, retrying", metadata: ["reason": "\(error)"]) }
  }

  /// Ends the last etcd lease that was noted in these files. This process holds the lock on them, so the lease
  /// is its own or that of a dead master.
  ///
  /// The lease may still hold the key of the leader, because etcd extends all leases after an outage.
  /// - Throws: `JournalError` if etcd doesn't answer.
  private func endFormerLease(_ files: FileLease) async throws {
    let text = try? String(contentsOfFile: leasePath(files), encoding: .utf8)
    guard let id = text.flatMap({ Int64($0) }) else { return }
    do {
      try await EtcdLease.end(id, in: store)
    } catch let error as JournalError where error.code != .unreachable {
      log.warning("former lease not ended, waiting until it expires", metadata: ["reason": "\(error)"])
    }
  }

  /// Stores the ID of the lease for the next start. If that fails, the lease expires by itself.
  private func persist(lease id: Int64, in files: FileLease) {
    try? "\(id)".write(toFile: leasePath(files), atomically: true, encoding: .utf8)
  }

  private func leasePath(_ files: FileLease) -> String { files.directory + "/lease" }

  /// Writes the masters' addresses for clients on this machine if there is no such file yet. The leader may
  /// run on another machine.
  private func writeClientAddresses(_ ownAddress: Address, _ leader: MasterRecord) {
    guard !FileManager.default.fileExists(atPath: options.data + "/address"),
      let leader = try? Address(parsing: leader.address)
    else { return }
    publish([ownAddress, leader], in: options.data) {
      log.warning("address file not written", metadata: ["reason": "\($0)"])
    }
  }

  private func emptied(_ cluster: ClusterID) -> JournalError {
    JournalError(
      .segmentMissing,
      "the store in etcd is empty, but \(options.data) belongs to cluster \(cluster); nothing was changed",
      hint: "correct --store; if etcd has lost its data, run `reeve store save FILE --data \(options.data)` "
        + "without --store, and then `reeve store restore FILE --data \(options.data)` with it"
    )
  }

  /// Returns the ID of the cluster in the store, or adds this cluster's to an empty store. Waits while etcd
  /// doesn't answer.
  private func cluster(of directory: String) async throws -> ClusterID {
    let marker = StoreLayout(options.data).copies
    let storedID = try ClusterID.read(in: directory) ?? ClusterID.read(in: marker)
    while true {
      do {
        // A store that has lost the data of this cluster doesn't get its ID again. Otherwise terms would
        // start again, and the nodes would ignore the masters.
        if let storedID, try await store.cluster() == nil { throw emptied(storedID) }
        let id = try await store.cluster(
          orElse: storedID?.value ?? .random(in: 1 ... .max),
          token: token.digest
        )
        for directory in [marker, directory] { try ClusterID(value: id).adopt(in: directory) }
        return ClusterID(value: id)
      } catch let error as JournalError
        where [.unreachable, .diskFull].contains(error.code) && isEnding.value != true
      {
        logError(error)
        try await Task.sleep(for: Self.outagePause)
      }
    }
  }
}
