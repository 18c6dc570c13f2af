import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire

/// Rejects programs that another user could replace. Only trusted users can change the result later.
private func checkPrograms(of options: AgentOptions, log: Logger) throws(Refusal) {
  FileTrust.restrictSearchPath(log: log)
  try FileTrust.check(program: options.supervisor, field: "--supervisor")
  for path in Set(options.drivers.discover().map { $0.command[0] } + [options.drivers.builtIn]).sorted() {
    try FileTrust.check(program: path, field: "")
  }
}

/// Runs a node's agent until SIGTERM. Its tasks continue, unless the node is interrupted.
@concurrent package func runAgent(_ options: AgentOptions) async throws {
  let node = options.membership.node
  let log = Logger(label: "reeve.agent.\(node)")
  try checkPrograms(of: options, log: log)
  let clock = BootClock()
  let startupEvents = StartupEventBuffer()
  let (supervisor, supervisorState) = try options.connectSupervisor(log: log) { startupEvents.handle($0) }
  raiseFileLimit()
  let loop = CoreLoop<AgentCore>(clock: clock)
  let post: @Sendable (AgentEvent) -> Void = { loop.post($0) }
  let opened = try OpenedNode(options, supervisor, supervisorState, log: log, post: post)
  let store = opened.data.store
  let sandboxes = opened.sandboxes
  let live = opened.live
  let drivers = opened.drivers
  drivers.monitor.start()
  defer { drivers.stop() }
  let processes = opened.executor(supervisor, options, log: log) { loop.post($0) }
  let runtime = AgentRuntime(
    options.membership,
    tasks: processes,
    fence: opened.fence,
    acceptor: opened.acceptor,
    writes: opened.writes,
    hooks: opened.hooks,
    windows: opened.windows,
    log: log,
    post: post
  )
  let cleaner = FileCleaner(sandboxes, store, options, node: runtime.node, log: log, post: post)
  let disk = processes.disk
  let listener = options.listener(for: opened, cleaner, disk, log: log, post: post)
  let watch = HealthMonitor(options.health, node: node, directory: options.data, disk, log: log, post: post)
  let sandboxWatch = DiskUsageMonitor(processes: processes, cleaner: cleaner, post: post)
  let socketDirectories = [options.data, drivers.caller.files.sockets]
  try await serve(
    listener,
    reachedAt: options.reach,
    until: { await live.interruptions.awaitEnd(of: live.running) },
    finally: { await opened.writes.close() }
  ) { ownAddress in
    options.membership.address.value = NodeAddress(node, at: ownAddress)
    var core = options.makeCore(at: ownAddress, of: opened, clock.now())
    opened.hooks?.recover(&core, supervisorState)
    loop.start("agent core", core: core) { for effect in $0 { runtime.perform(effect) } }
    live.interruptions.recover()
    let recoveredEnds = opened.writes.withoutDoubtedResults(supervisorState.ended)
    processes.handle(recoveredEnds.map { .ended($0) } + supervisorState.failed.map { .failed($0) })
    startupEvents.open { processes.handle($0) }
    let logins = TaskLogins(membership: options.membership, callers: live.requestHandler.callers)
    for directory in socketDirectories { logins.serve(in: directory, log: log) }
    await live.interruptions.poll()
    await watch.start()
    sandboxWatch.start()
    await drivers.monitor.awaitFirstResults()
    await withDiscardingTaskGroup { group in
      monitorNode(opened, watch, sandboxWatch, post, in: &group)
      group.addTask { await cleaner.runUntilCancelled() }
      group.addTask { await sandboxes.saver?.runUntilCancelled(from: sandboxes, store) }
      group.addTask(executorPreference: FileThreads.shared) {
        await live.copier.runUntilCancelled(beside: cleaner)
      }
      group.addTask { await live.runUntilCancelled(in: socketDirectories, log: log) }
      group.addTask { await options.sessionClient(of: runtime, log: log).runUntilCancelled() }
    }
  }
  watch.stop()
  loop.stop()
  processes.close()
}

/// The files and attempts that an agent finds in the node's directory and at the supervisor.
private struct OpenedNode {
  let life: (incarnation: UInt64, start: UInt32)
  let recovered: Recovered
  let gpuFilter: GPUFilter?
  let attributes: [TaskTemplate.Variable]
  let accounts: TaskAccounts
  let fence: FencingRecord
  let windows: WindowRecord
  let sandboxes: Sandboxes
  let data: TaskData
  let live: RunningTasks
  let drivers: NodeDrivers
  let steps: StepServers
  let exec: NodeExecService
  let writes: WriteSyncer
  let hooks: HookRunner?
  let acceptor = ConnectionAcceptor()

  init(
    _ options: AgentOptions,
    _ supervisor: Supervisor,
    _ supervisorState: SupervisorState,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) throws {
    accounts = options.rights.accounts(in: options.data)
    let archive = try AttemptArchive(directory: options.data) { WallTime(Date()) }
    recovered = Recovered(supervisorState, archive)
    gpuFilter = options.gpuFilter(with: supervisorState.controls)
    attributes = try options.attributes(with: supervisorState.controls, gpuFilter, log: log)
    let store = try DataStore(directory: options.data)
    fence = try FencingRecord(directory: options.data)
    windows = WindowRecord(directory: options.data, log: log)
    let keeping: any FileKeeping = try FileSaver(options, fence: fence, log: log) ?? CopyQueue()
    sandboxes = try Sandboxes(
      directory: options.data,
      archive: archive,
      keeping: keeping,
      accounts: accounts,
      running: recovered.slots,
      log: log
    )
    data = try TaskData(store, of: options, recovered, supervisorState, keeping, log: log, post: post)
    life = try countStart(options.data + "/incarnation")
    live = try RunningTasks(
      recovered.tags,
      options,
      supervisor,
      SupervisorWatch(supervisor, supervisorState, log: log, post: post),
      data,
      sandboxes,
      try TaskInputs(supervisor, supervisorState, in: options.data),
      KeeperCopier(options, disk: life.incarnation, sandboxes, store, fence: fence, log: log),
      fence: fence,
      log: log,
      post: post
    )
    drivers = try NodeDrivers(
      options,
      accounts,
      supervisorState,
      incarnation: life.incarnation,
      log: log,
      post: post
    )
    hooks = HookRunner(options, accounts, log: log, post: post)
    steps = StepServers(in: options.data, supervisorState)
    let entering = supervisorState.isOutdated ? nil : supervisor
    exec = NodeExecService(supervisor: entering, live: live, drivers: drivers, directory: options.data)
    let results = supervisorState.ended.map { AttemptID($0.attempt) }
    writes = try WriteSyncer(directory: options.data, results: results, log: log, post: post)
    try writes.open()
  }
}

extension OpenedNode {
  fileprivate func executor(
    _ supervisor: Supervisor,
    _ options: AgentOptions,
    log: Logger,
    post: @escaping @Sendable ([AgentEvent]) -> Void
  ) -> ProcessExecutor {
    ProcessExecutor(supervisor, options, sandboxes, data, live, drivers, steps, gpuFilter, log, post: post)
  }
}

extension TaskData {
  /// Opens the data of earlier and future tasks.
  fileprivate convenience init(
    _ store: DataStore,
    of options: AgentOptions,
    _ recovered: Recovered,
    _ supervisorState: SupervisorState,
    _ keeping: any FileKeeping,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) throws {
    try self.init(
      store,
      shared: try SharedData(options),
      directory: options.data,
      of: Set(recovered.tags.keys).union(supervisorState.ended.map { AttemptID($0.attempt) }),
      s3: options.s3,
      membership: options.membership,
      keeping: keeping,
      log: log,
      post: post
    )
  }
}

/// Monitors the node's data, health and sandboxes until the agent ends.
private func monitorNode(
  _ node: OpenedNode,
  _ health: HealthMonitor,
  _ sandboxes: DiskUsageMonitor,
  _ post: @escaping @Sendable (AgentEvent) -> Void,
  in group: inout DiscardingTaskGroup
) {
  node.data.shared.startScans(isIdle: { [live = node.live] in live.running.isEmpty }, post: post)
  group.addTask { await health.runUntilCancelled() }
  group.addTask { await sandboxes.runUntilCancelled() }
}

extension AgentOptions {
  /// Creates the listener of the agent's services.
  fileprivate func listener(
    for node: OpenedNode,
    _ cleaner: FileCleaner,
    _ disk: NodeDisk,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) -> Listener {
    let files = NodeFilesService(
      sandboxes: node.sandboxes,
      data: node.data,
      live: node.live,
      cleaner: cleaner,
      disk: disk,
      post: post
    )
    return makeListener(
      at: reach.address,
      as: membership.certificate,
      services: [
        files, node.exec, NodeDataSetsService(shares: node.data.shared.shares, accounts: node.accounts),
      ]
        + (node.live.secondCopies.map { [CheckpointService(secondCopies: $0)] } ?? []),
      check: PeerCheck(agentVariables: log),
      acceptor: node.acceptor
    )
  }

  fileprivate func sessionClient(of runtime: AgentRuntime<ProcessExecutor>, log: Logger) -> NodeSessionClient<
    ProcessExecutor
  > {
    NodeSessionClient(runtime: runtime, log: log, followsRoute: reach.followsRoute, onWelcome: onReady)
  }

  /// Creates the agent's core with the state that an earlier agent has left.
  fileprivate func makeCore(at ownAddress: Address, of node: OpenedNode, _ now: Now) -> AgentCore {
    var settings = AgentSettings(
      searchesStorage: true,
      cacheBytes: cacheBytes,
      drivers: node.drivers.settings,
      objectInputs: objectInputs
    )
    settings.searchesDataSets = true
    settings.workEnd = interruptions.plannedEnd.map {
      now.boot + .microseconds($0.drain.microseconds - now.machineWall.microseconds)
    }
    var core = AgentCore(
      name: membership.node,
      address: NodeAddress(membership.node, at: ownAddress).description,
      incarnation: node.life.incarnation,
      start: node.life.start,
      total: membership.resources,
      attributes: node.attributes,
      units: membership.units,
      obeyed: node.fence.obeyed,
      windows: node.windows.read(),
      running: node.recovered.running,
      ends: [],
      data: node.data.store.held,
      images: node.drivers.images.stored,
      settings: settings,
      at: now
    )
    core.trackWrites(from: node.writes.first, at: now)
    return core
  }
}

/// Serves until `end` or `body` returns. By default, `end` waits for SIGTERM.
///
/// The argument of `body` is the address for other processes. `finally` runs after `body` was cancelled.
@concurrent func serve(
  _ listener: Listener,
  reachedAt reach: AgentReach,
  until end: @escaping @concurrent @Sendable () async -> Void = waitForTermination,
  finally: @concurrent @Sendable () async -> Void = {},
  _ body: @escaping @concurrent @Sendable (Address) async throws -> Void
) async throws {
  try await withThrowingTaskGroup(of: Void.self) { group in
    let port = try await start(listener, in: &group)
    group.addTask { await end() }
    group.addTask { try await body(reach.advertised ?? Address(host: reach.address.host, port: port)) }
    defer { group.cancelAll() }
    try await group.next()
    listener.beginGracefulShutdown()
    group.cancelAll()
    await finally()
    leaveSoon()
  }
}

/// The attempts that the supervisor still knows from an earlier agent.
private struct Recovered {
  var running: [RecoveredAttempt] = []
  var slots: [AttemptID: Slot] = [:]
  var tags: [AttemptID: AttemptMetadata] = [:]

  init(_ state: SupervisorState, _ archive: AttemptArchive) {
    for process in state.running {
      let attempt = AttemptID(process.attempt)
      guard var tag = AttemptMetadata(bytes: process.tag) else { continue }
      tag.pid = process.pid
      tags[attempt] = tag
      slots[attempt] = Slot(path: process.slot)
      running.append(
        RecoveredAttempt(
          start: TaskStart(
            attempt: attempt,
            task: tag.task,
            node: tag.node,
            started: WallTime(microseconds: Int64(clamping: process.startedMicros))
          ),
          memberRank: tag.memberRank,
          resources: tag.resources,
          memoryMax: tag.memoryMax,
          units: tag.units,
          isExclusive: tag.isExclusive,
          antiAffinity: tag.antiAffinity,
          timeLimit: tag.timeLimit,
          grace: tag.grace,
          warning: tag.warning,
          checkpoint: tag.checkpoint,
          kill: FailureReason(rawValue: process.reason) ?? .none,
          image: tag.image
        )
      )
    }
    // An earlier agent has emptied a slot before another attempt got it. So only the last attempt may have
    // left something there. Untouched slots need no clean-up.
    var last: [String: ProcessEnd] = [:]
    for end in state.ended where end.startedMicros >= last[end.slot]?.startedMicros ?? 0 {
      last[end.slot] = end
    }
    for process in state.running { last[process.slot] = nil }
    for end in last.values {
      let attempt = AttemptID(end.attempt)
      guard let tag = AttemptMetadata(bytes: end.tag), end.touchedSlot || tag.hasFiles,
        // An earlier agent may have moved the files before the result was acknowledged.
        archive.workDirectory(task: tag.name, attempt: attempt) == nil
      else { continue }
      slots[attempt] = Slot(path: end.slot)
    }
  }
}

/// Reads or creates the node's incarnation, and counts the starts of its agent. Both are on disk when the
/// function returns.
private func countStart(_ path: String) throws -> (incarnation: UInt64, start: UInt32) {
  let lines = (try? String(contentsOfFile: path, encoding: .utf8))?.split(separator: "\n") ?? []
  let incarnation = lines.first.flatMap { UInt64($0, radix: 16) } ?? .random(in: 1 ... .max)
  let start = (lines.dropFirst().first.flatMap { UInt32($0) } ?? 0) + 1
  try writeWhole("\(String(incarnation, radix: 16))\n\(start)\n", to: path)
  return (incarnation, start)
}
