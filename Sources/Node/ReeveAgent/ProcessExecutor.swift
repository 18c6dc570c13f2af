import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire
import Synchronization

/// Runs tasks as processes under the supervisor, each in its own slot.
final class ProcessExecutor: Executor {
  let options: AgentOptions
  let supervisor: Supervisor
  let sandboxes: Sandboxes
  let data: TaskData
  let live: RunningTasks
  let drivers: NodeDrivers
  let steps: StepServers
  let disk: NodeDisk
  let environment: TaskEnvironment
  private let gpuFilter: GPUFilter?
  private let hasBash = access("/bin/bash", X_OK) == 0
  /// Attempts that wait for secrets, uploads or a checkpoint. If one is killed meanwhile, the value is the reason.
  let restoring = Mutex<[AttemptID: FailureReason]>([:])
  /// The tasks that fetch secrets and check inputs in shared directories.
  let preparations = Mutex<[AttemptID: Task<Void, Never>]>([:])
  let post: @Sendable ([AgentEvent]) -> Void
  private let log: Logger

  /// The time after which the supervisor enforces a time limit. It acts only if there is no agent,
  /// which otherwise does so earlier.
  private static func supervisorLimit(of tag: AttemptMetadata) -> (after: Duration, reason: UInt8)? {
    guard let limit = tag.timeLimit else { return nil }
    let lastSave: TimeSpan =
      tag.checkpoint.map { ($0.warning?.before ?? .zero) + CheckpointSchedule.lastSaveMax } ?? .zero
    let end: TimeSpan = limit + lastSave
    return (.microseconds(end.microseconds) + .seconds(1), FailureReason.timedOut.rawValue)
  }

  init(
    _ supervisor: Supervisor,
    _ options: AgentOptions,
    _ sandboxes: Sandboxes,
    _ data: TaskData,
    _ runningTasks: RunningTasks,
    _ drivers: NodeDrivers,
    _ steps: StepServers,
    _ gpuFilter: GPUFilter?,
    _ log: Logger,
    post: @escaping @Sendable ([AgentEvent]) -> Void
  ) {
    self.options = options
    self.supervisor = supervisor
    self.sandboxes = sandboxes
    self.data = data
    self.live = runningTasks
    self.drivers = drivers
    self.steps = steps
    self.gpuFilter = gpuFilter
    disk = NodeDisk(options, sandboxes, data, runningTasks, drivers, log)
    environment = TaskEnvironment(
      node: options.membership.node,
      in: options.data,
      socket: TaskSocket.path(in: options.data),
      units: options.membership.units,
      cpuMillis: options.membership.resources.cpuMillis,
      partitions: options.membership.attributes.filter { $0.name == AttributeConstraint.partitionAttribute }
        .map(\.value),
      filtersGPUs: gpuFilter != nil
    )
    self.log = log
    self.post = post
  }

  func close() {
    live.supervision.expectDisconnect()
    live.gpuSampler?.close()
    supervisor.close()
  }

  /// The attempts that were sent to the supervisor, and haven't ended.
  ///
  /// While files are unpacked, an uploaded standard input is in the sandbox, and must not count as disk use.
  var started: [AttemptID: AttemptMetadata] {
    let starting = restoring.withLock { $0 }
    return live.running.all.filter { starting[$0.key] == nil }
  }

  func spawn(_ spawns: [AgentEffect.Spawn], on node: NodeNumber) {
    supervisor.spawn(
      spawns.compactMap { spawn in
        if prepareInBackground(spawn, on: node) { return nil }
        do {
          guard let request = try prepare(spawn, on: node) else { return nil }
          guard spawn.needsFiles else { return request }
          fillSandbox(of: spawn, on: node, for: request)
        } catch {
          abandon(spawn, on: node, .couldNotStart, "\(error)", isRefusal: error is TaskAccounts.Unusable)
        }
        return nil
      }
    )
  }

  /// Prepares the sandbox of an attempt. `secrets` are variables, as `NAME=value`.
  /// - Returns: `nil` if inputs are missing. The core then prepares the attempt again.
  /// - Throws: The reason why the attempt can't be started.
  func prepare(
    _ spawn: AgentEffect.Spawn,
    on node: NodeNumber,
    secrets: [String] = [],
    contact: GangContact? = nil
  ) throws
    -> SpawnRequest?
  {
    let account = try sandboxes.accounts.account(of: spawn.shared.user)
    disk.recordOwner(of: spawn, runAs: account)
    let hasFiles = TaskData.concerns(spawn.template) || spawn.template.checkpoint != nil
    let slot = try sandboxes.acquireSlot(for: spawn.attempt, of: account, isOwn: hasFiles && account != nil)
    let work = "\(options.data)/\(slot.path)/work"
    guard try data.prepare(spawn, in: work) else {
      // The sandbox is still empty.
      sandboxes.giveBack(spawn.attempt, [], name: spawn.keptAs, hasFailed: true)
      return nil
    }
    if hasFiles { try account?.takeOwnership(work) }
    var request = request(for: spawn, on: node, in: slot, as: account)
    if spawn.template.hasTerminal {
      try drivers.relay.addTerminal(
        to: &request,
        in: "\(options.data)/\(slot.temporary)",
        driver: spawn.image?.driver
      )
    }
    request.environment = request.environment.overridden(by: secrets)
    let stepMounts = try steps.apply(to: &request, of: spawn, contact)
    if let imageUse = spawn.image, let container = spawn.template.container {
      try ContainerLaunch(
        spawn: spawn,
        container: container,
        imageUse: imageUse,
        sandbox: work,
        temporary: "\(options.data)/\(slot.temporary)",
        shares: options.shares,
        stepMounts: stepMounts,
        drivers: drivers
      )
      .apply(to: &request)
    }
    try request.validate()
    request.input = try live.inputs.prepare(spawn.template.standardInput, for: spawn.attempt, of: account)
    return request
  }

  func kill(_ attempt: AttemptID, _ reason: FailureReason, grace: TimeSpan) {
    let isRestoring = restoring.withLock { restoring in
      guard restoring[attempt] != nil else { return false }
      restoring[attempt] = reason
      return true
    }
    guard !isRestoring else {
      preparations.withLock { $0[attempt] }?.cancel()
      return live.checkpoints.abandon(attempt)
    }
    data.stop(attempt, reason, grace: grace)
    live.requestHandler.warn(attempt, reason, grace: grace)
    supervisor.kill([
      SupervisorKill(
        attempt: attempt.rawValue,
        reason: reason.rawValue,
        grace: .microseconds(grace.microseconds)
      )
    ])
  }

  func resize(_ attempt: AttemptID, to resources: Resources, timeLimit: TimeSpan?) {
    guard let new = live.resize(attempt, to: resources, timeLimit: timeLimit, limits: options.limits) else {
      return
    }
    let limit = Self.supervisorLimit(of: new.metadata)
    supervisor.change(attempt.rawValue, new.limits, timeLimit: limit, tag: new.metadata.bytes)
    live.resizing.noteSize(of: attempt)
  }

  func answer(_ ticket: UInt64, _ result: Result<Resources, Refusal>) { live.resizing.answer(ticket, result) }

  func save(_ attempt: AttemptID) {
    guard let tag = live.running[attempt], let rule = tag.ownCheckpoint,
      let queue = live.checkpoints.queue(of: attempt)
    else { return post([.checkpointMade(attempt)]) }
    queue.async { [self] in
      let waiting = live.requestHandler.savers(of: attempt)
      let problem = save(attempt, tag, rule, process: tag.pid)
      for waiter in waiting { waiter.post(problem) }
      post([.checkpointMade(attempt)])
    }
  }

  /// Saves the checkpoint directory with the rights of the attempt.
  /// - Returns: The reason why that failed. Empty: it succeeded.
  @discardableResult func save(
    _ attempt: AttemptID,
    _ tag: AttemptMetadata,
    _ rule: CheckpointRule,
    process: Int32? = nil
  )
    -> String
  {
    do {
      var limits = options.limits.limits(of: tag.resources)
      if !tag.hasMemoryLimit { limits.memory = 0 }
      let directory = "\(sandboxes.workDirectory(of: attempt, name: tag.name))/\(rule.directory)"
      return withArchive(of: try sandboxes.accounts.account(startedWith: tag), limits) { archive in
        var archive = archive
        archive.taskProcess = process
        return live.checkpoints.save(attempt, directory: directory, with: archive)
      }
    } catch { return "\(error)" }
  }

  func warn(_ attempt: AttemptID, _ number: Int32) {
    supervisor.signal(attempt.rawValue, UInt8(clamping: number))
  }

  func signal(_ attempt: AttemptID, _ signal: TaskSignal) {
    supervisor.signal(attempt.rawValue, signal.number, target: signal.target.rawValue)
  }

  func notify(_ messages: [TaskMessage]) {
    for message in messages {
      do { try sandboxes.notify(message) } catch {
        log.warning(
          "message to task lost",
          metadata: ["attempt": "\(message.attempt)", "reason": "\(error)"]
        )
      }
    }
  }

  func forget(_ attempts: [AttemptID]) {
    supervisor.forget(attempts.map(\.rawValue))
    live.supervision.forgot(attempts)
    data.forget(attempts)
    live.checkpoints.forget(attempts)
    drivers.attempts.forget(attempts)
    steps.forget(attempts)
  }

  func fetch(_ item: DataItem, from address: String, for user: String) {
    data.fetch(item, from: address, for: user)
  }
  func stopFetch(_ name: DataName) { data.stopFetch(name) }

  func findShared(_ names: [DataName], for spawn: AgentEffect.Spawn) {
    Task(name: "find shared") {
      post([.sharedFound(spawn.attempt, await data.shared.find(names, for: spawn))])
    }
  }

  func findObjects(_ names: [DataName], for attempt: AttemptID) { data.objects.find(names, for: attempt) }
  func searchStorage(for names: [DataName]) { data.fetcher.search(names) }

  func drop(_ names: [DataName]) { data.store.drop(names) }

  func perform(_ effect: DriverEffect) { drivers.images.perform(effect) }

  func handOver() { live.interruptions.finishHandOver() }

  private func request(for spawn: AgentEffect.Spawn, on node: NodeNumber, in slot: Slot, as account: Account?)
    -> SpawnRequest
  {
    let template = spawn.template
    var placeholders = spawn.placeholders
    placeholders.node = options.membership.node
    let directory = template.directory.map(placeholders.expand)
    let directoryOnNode = directory.map { template.container?.mounts.pathOnNode(of: $0) ?? $0 }
    var files = template.outputFiles.map(placeholders.expand)
    // A restarted script for Slurm keeps its earlier output, unless it has chosen a mode.
    let isRestarted = spawn.outputs.contains { $0.name == SlurmVariable.restartCount.rawValue }
    if isRestarted, files != .none, template[slurm: .openMode] == nil { files.appends = true }
    var tag = AttemptMetadata(
      task: spawn.task,
      node: node,
      resources: template.resources,
      // Without limits, a task doesn't need to grow.
      memoryMax: options.limits == .none ? nil : template.memoryMax,
      units: spawn.units,
      isExclusive: template.placement.isExclusive,
      antiAffinity: template.placement.antiAffinity,
      timeLimit: template.timeLimit,
      grace: template.grace,
      warning: template.warning,
      hasData: TaskData.concerns(template),
      checkpoint: spawn.shared.checkpoint,
      outputFiles: files.relative(to: directoryOnNode),
      name: spawn.keptAs
    )
    tag.user = account?.name ?? ""
    tag.userID = account?.user ?? geteuid()
    tag.directory = directoryOnNode
    tag.image = spawn.image
    tag.memberRank = spawn.member?.rank
    tag.hasStepServer = spawn.needsStepServer
    tag.locality = spawn.locality
    tag.hasMemoryLimit = template.memoryLimit != nil
    if !tag.isExclusive { tag.processors = live.pin(spawn.attempt, template.resources) }
    live.running.insert(tag, for: spawn.attempt)
    var request = SpawnRequest(
      attempt: spawn.attempt.rawValue,
      slot: slot.path,
      directory: directory ?? "",
      arguments: TextCommand.resolve(
        placeholders.expand(all: template.command + spawn.arguments),
        hasBash: hasBash && template.container == nil
      ),
      environment: environment.variables(of: spawn, placeholders, in: slot, as: account),
      tag: tag.bytes,
      limits: options.limits.limits(of: template, output: UInt64(clamping: options.keptOutput)),
      timeLimit: Self.supervisorLimit(of: tag)
    )
    request.grace = .microseconds(template.grace.microseconds)
    request.limits.userProcesses = UInt64(options.userProcesses)
    request.limits.processors = tag.processors
    request.limits.deniedDevices = gpuFilter?.deniedDevices(allowing: spawn.units.gpuIDs) ?? []
    request.rights = ProcessRights(account: account, hasOwnTmp: options.rights.hasOwnTmp)
    // The task must see the paths that it was given.
    let paths = [directoryOnNode, files.stdout, files.stderr, request.arguments.first].compactMap(\.self)
    request.rights.hasOwnSharedMemory = !(paths + options.shares.map(\.directory)).contains(
      where: \.isInSharedMemory
    )
    request.outputFiles = files
    request.umask = template.umask
    return request
  }
}

extension String {
  /// Whether this path is `/dev/shm` or leads through it.
  var isInSharedMemory: Bool { hasPrefix("/") && pathParts.starts(with: ["dev", "shm"]) }
}
