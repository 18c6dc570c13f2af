import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import Logging
import ReeveCore
import ReeveEtcd
import ReeveGateway
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// Runs a master until SIGTERM.
///
/// It waits as a standby while another master leads. Then it restores the state, listens, and writes its
/// address to the data directory.
@concurrent package func runMaster(_ options: MasterOptions) async throws {
  try options.web.check(options.http)
  raiseFileLimit()
  let log = Logger(label: "reeve.master")
  FileTrust.restrictSearchPath(log: log)
  let ending = MasterEnding()
  let stopHandling = handleSignals(terminatingSignals) { ending.begin() }
  defer { stopHandling() }
  try FileManager.default.createDirectory(
    atPath: options.data,
    withIntermediateDirectories: true,
    attributes: [.posixPermissions: 0o700]
  )
  try StoreLayout(options.data).check(usesEtcd: options.store != nil)
  try StoreLayout(options.data).checkToken()
  let token = try Token.readOrCreate(StoreLayout(options.data).token)
  let logins = try LoginIssuer(token)
  LocalLogins(issuer: logins, data: options.data, access: options.localAccess).serve(log: log)
  let metrics = MasterMetrics()
  try await metrics.start(options)
  guard let succession = try await waitForLeadership(options, token, ending, log) else { return }
  try await lead(succession, options, token, logins, metrics, ending, log)
}

/// Whether the process must end, both for code that polls and for code that waits.
private struct MasterEnding {
  let isNear = LatestValue<Bool>()
  /// Whether the master serves as the leader, and so must close its journal first.
  private let mustResign = LatestValue<Bool>()
  private let signal = AsyncStream.makeStream(of: Never.self)

  func begin() {
    isNear.value = true
    signal.continuation.finish()
    // A replay or a snapshot can take minutes. Their files survive this exit, as they survive a crash.
    leaveSoon { mustResign.value == true }
  }

  /// Waits for the signal. The caller must then resign, and end the process.
  func waitAsLeader() async {
    mustResign.value = true
    for await _ in signal.stream {}
  }
}

/// Waits until this master leads.
/// - Returns: `nil` if the process must end.
@concurrent private func waitForLeadership(
  _ options: MasterOptions,
  _ token: Token,
  _ ending: MasterEnding,
  _ log: Logger
) async throws -> Standby.Succession? {
  if let store = options.store {
    return try await EtcdStandby(
      store: EtcdStore(store),
      options: options,
      token: token,
      log: log,
      isEnding: ending.isNear
    ).succeed()
  }
  let directory = options.data + "/master"
  if !Standby.isForAnother(FileLease.holder(of: directory), than: "\(options.address)", in: directory),
    let lease = try FileLease.acquire(directory)
  {
    return Standby.Succession(
      lease: lease,
      files: lease,
      followed: TransferBox(nil),
      replica: nil,
      proxies: nil
    )
  }
  return try await Standby(directory: directory, options: options, log: log, isEnding: ending.isNear)
    .succeed()
}

@concurrent private func lead(
  _ succession: Standby.Succession,
  _ options: MasterOptions,
  _ token: Token,
  _ logins: LoginIssuer,
  _ metrics: MasterMetrics,
  _ ending: MasterEnding,
  _ log: Logger
) async throws {
  let lease = succession.lease
  let replica = succession.replica
  let keeper = LeaseKeeper(lease, data: options.data, log: log)
  try StoreMigration(under: succession.files, in: StoreLayout(options.data)).prepare(log: log)
  let files = try MasterFiles(
    under: succession.files,
    after: succession.followed.take(),
    replica: replica,
    isCopy: replica != nil
  ) { log.warning("journal problem", metadata: ["reason": "\($0)"]) }
  files.importBackup(of: StoreLayout(options.data), log: log)
  let runtime = try MasterRuntime(files, options, token: token, logins: logins, log: log)
  let compactor = Compactor(files.compaction, after: files.restored, minimum: options.snapshotBytes, log: log)
  let writer = try runtime.start(files, compactor, options.core, under: lease, after: succession.term)
  startMaintenance(of: runtime, compactor, under: lease, options, log: log)
  keeper.follow { replica?.isAppending ?? writer.isWriting ? nil : runtime.measureProgress(with: writer) }
  // The standby's proxies release the ports here.
  await succession.proxies?.close()
  let address = succession.proxies?.address ?? options.address
  let scrub = Scrub(of: runtime, writer, compactor, data: options.data)
  let health = HealthWatch(runtime: runtime, compactor: compactor, scrub: scrub, lease: lease as? EtcdLease)
  let masters = MasterGroup(lease: lease, position: { compactor.position }, faults: { scrub.faults() })
  let cluster = LeaderAPI(runtime: runtime, masterGroup: masters)
  let entrances = LeaderEntrances(cluster, options)
  try await withThrowingTaskGroup(of: Void.self) { group in
    let port = try await start(entrances.listener(at: address), in: &group)
    group.addTask { await runtime.nodes.run(runtime) }
    group.addTask { await entrances.history.run(runtime, etcd: lease as? EtcdLease, data: options.data) }
    let ownAddress = Address(host: address.host, port: port)
    metrics.becomeLeader(of: entrances.gateway.metrics)
    let http = try await entrances.gateway.open(
      at: (succession.proxies.map { [$0.http] } ?? []) + options.httpAddresses(beside: ownAddress),
      in: &group,
      log
    )
    // If HTTP listens on all interfaces, others can reach it at the host name of `ownAddress`.
    let page = http.isAnywhere ? Address(host: ownAddress.host, port: http.port) : http
    keeper.listens(at: ownAddress, http: page, announcingIn: runtime.masterList)
    cluster.masterGroup.listens(at: "\(ownAddress)", http: "\(page)")
    runtime.listeningGroup.value = (ownAddress, cluster.masterGroup)
    log.info("listening", metadata: ["address": "\(ownAddress)", "http": "\(http)"])
    group.addTask { await health.run() }
    group.addTask { await entrances.messageSender(page: page).run() }
    group.addTask { await ending.waitAsLeader() }
    defer { group.cancelAll() }
    try await group.next()
    await onThread { scrub.finish() }
    entrances.health.stop()
    runtime.stop()
    await onThread { resign(lease, keeper, writer, entrances.gate.audit) }
    // An impaired master repairs itself as a standby.
    if health.hasHandedOver.value == true, !options.isSupervised, ending.isNear.value != true {
      restartProgram()
    }
    // The process exits without cancelling the listener, because other masters wait for its end. Cancelling
    // also crashes if a stream opens at that moment (grpc-swift-nio-transport 2.9, "Deinited NIOAsyncWriter
    // without calling finish()").
    await leave(after: .milliseconds(10))
  }
}

private func startMaintenance(
  of runtime: MasterRuntime,
  _ compactor: Compactor,
  under lease: any Lease,
  _ options: MasterOptions,
  log: Logger
) {
  let store = (lease as? EtcdLease)?.store
  let backups = DailyBackups(of: compactor.compaction.directory, store, options, log: log)
  Task.detached(executorPreference: FileThreads.shared, priority: .low) { await backups.run() }
  runtime.compareStorage(in: options.data)
  runtime.maintainStorage(keptFor: options.keepFinished)
  Task.detached { await runtime.maintainUploads() }
  runtime.maintainArchive(keptFor: options.keepHistory)
}

/// Closes the journal and gives up the lease. It blocks the calling thread.
private func resign(_ lease: any Lease, _ keeper: LeaseKeeper, _ writer: JournalWriter, _ audit: AuditLog) {
  let isClosed = writer.close()
  keeper.stop()
  audit.flush(isLast: true)
  // If a write is still under way, the lease must expire by itself. Otherwise two masters could write.
  if isClosed { lease.release() }
}

extension MasterOptions {
  fileprivate var core: MasterCore.Settings {
    var settings = MasterCore.Settings()
    settings.knowsDataSets = true
    settings.rackSize = rackSize
    settings.nodeTimeout = nodeTimeout
    settings.answerTimeMax = answerTimeMax
    settings.lossesMax = nodeLosses
    settings.keepFinished = keepFinished
    if let archiveAfter { settings.finishedMax.jobs = archiveAfter }
    settings.hasStorage = storage != nil
    return settings
  }
}

extension Gateway {
  /// Serves HTTP on the first free address until the group ends. Later errors don't end the master.
  /// - Returns: The address.
  fileprivate func open(
    at addresses: [Address],
    in group: inout ThrowingTaskGroup<Void, any Error>,
    _ log: Logger
  ) async throws -> Address {
    try await firstFree(of: addresses) { address in
      let opened = Promise<Result<Address, any Error>>()
      // Users wait for HTTP answers, and they take little time compared with a million tasks.
      group.addTask(priority: .high) {
        do { try await serve(at: address) { opened.fulfill(.success($0)) } } catch {
          opened.fulfill(.failure(error))
          log.error("web server failed", metadata: ["address": "\(address)", "reason": "\(error)"])
        }
        for await _ in AsyncStream<Never>.makeStream().stream {}
      }
      return try await opened.value.get()
    }
  }
}
