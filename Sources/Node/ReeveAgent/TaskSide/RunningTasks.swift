import Foundation
import Logging
import ReeveCloud
import ReeveCore
import ReeveNode
import ReeveModel
import ReeveRuntime

/// The services of a node for its running tasks.
struct RunningTasks: Sendable {
  let running: LockedDictionary<AttemptID, AttemptMetadata>
  let usageSampler: UsageSampler
  /// `nil`: GPUs aren't measured.
  let gpuSampler: GPUSampler?
  let checkpoints: TaskCheckpoints
  /// The copies on other nodes. `nil`: all nodes share one store for checkpoints.
  let secondCopies: SecondCopies?
  let copier: KeeperCopier
  let requestHandler: TaskRequestHandler
  let resizing: ResizeRequests
  let supervision: SupervisorWatch
  let interruptions: InterruptionWatch
  let inputs: TaskInputs
  /// `nil`: memory isn't limited.
  let limiter: MemoryLimiter?
  /// `nil`: tasks aren't pinned to processors.
  let pins: ProcessorPins?

  /// - Parameters:
  ///   - running: Attempts that an earlier agent started.
  ///   - options: The agent's options.
  ///   - supervisor: The supervisor of the tasks.
  ///   - supervision: The watch over this supervisor.
  ///   - data: Publishes files of running tasks.
  ///   - sandboxes: The sandboxes of the tasks.
  ///   - inputs: The standard input of the tasks.
  ///   - copier: Copies their logs and results to other nodes.
  ///   - fence: Contains the ID of the cluster.
  ///   - log: The agent's log.
  ///   - post: Posts an event to the core.
  /// - Throws: An error if the directory for checkpoints doesn't exist.
  init(
    _ running: [AttemptID: AttemptMetadata],
    _ options: AgentOptions,
    _ supervisor: Supervisor,
    _ supervision: SupervisorWatch,
    _ data: TaskData,
    _ sandboxes: Sandboxes,
    _ inputs: TaskInputs,
    _ copier: KeeperCopier,
    fence: FencingRecord,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) throws {
    let pins = ProcessorPins(options)
    self.pins = pins
    self.running = LockedDictionary(running.mapValues { $0.recovering(pins) })
    self.supervision = supervision
    limiter = MemoryLimiter(options, byKernel: supervision.limitsMemory, supervisor, self.running, log: log)
    self.inputs = inputs
    self.copier = copier
    let tags = self.running
    let driverFiles = try DriverDirectory(in: options.data)
    usageSampler = UsageSampler(
      supervisor,
      directory: options.data,
      driverUsage: { tags[$0]?.image == nil ? nil : DriverUsage(of: $0, in: driverFiles) },
      post: post
    )
    gpuSampler = GPUSampler(options, tags, log: log)
    let (store, copies) = try options.checkpointStore(owners: sandboxes.owners, fence: fence, log: log)
    secondCopies = copies.map { SecondCopies(on: $0) }
    checkpoints = TaskCheckpoints(
      store,
      copiedTo: secondCopies,
      directory: options.data,
      running: running.filter { $0.value.ownCheckpoint != nil },
      signal: { attempt, number in supervisor.signal(attempt.rawValue, UInt8(clamping: number)) },
      log: log
    )
    interruptions = InterruptionWatch(
      options,
      supervision,
      checkpoints,
      copies,
      sandboxes.saver,
      copier,
      log: log,
      post: post
    )
    resizing = ResizeRequests(
      membership: options.membership,
      running: self.running,
      usageSampler: usageSampler,
      post: post
    )
    requestHandler = TaskRequestHandler(
      running: self.running,
      resizing: resizing,
      secondCopies: secondCopies,
      data: data,
      sandboxes: sandboxes,
      post: post
    )
  }

  /// Measures usage, serves requests of tasks and deletes old checkpoints, until the agent ends.
  /// - Parameters:
  ///   - directories: The directories that get a socket for tasks.
  ///   - log: The agent's log.
  func runUntilCancelled(in directories: [String], log: Logger) async {
    for directory in directories { TaskSocket(requestHandler: requestHandler).serve(in: directory, log: log) }
    await withDiscardingTaskGroup { group in
      group.addTask { await usageSampler.runUntilCancelled { !running.isEmpty } }
      group.addTask { await supervision.runUntilCancelled(running) }
      group.addTask { await resizing.runUntilCancelled() }
      group.addTask { await interruptions.runUntilCancelled() }
      group.addTask(executorPreference: FileThreads.shared) { await limiter?.runUntilCancelled() }
      group.addTask(executorPreference: FileThreads.shared) { await secondCopies?.nodes.sweep() }
    }
  }

  /// The current usage of an attempt. `nil`: it hasn't been measured yet.
  subscript(attempt: AttemptID) -> AttemptUse? {
    var usage = usageSampler[attempt]
    if let image = running[attempt]?.image {
      usage = usage ?? AttemptUse(attempt: attempt, total: TaskEnd.Usage(), live: LiveUse())
      usage?.image = image
    }
    usage?.live.checkpoint = checkpoints[attempt]
    usage?.gpuUse = gpuSampler?[attempt]
    usage?.resources = running[attempt]?.resources
    usage?.live.progress = requestHandler.progress(of: attempt)
    return usage
  }
}

extension AgentOptions {
  /// Opens the store for checkpoints. A shared directory must exist, because it is missing if its file system
  /// isn't mounted.
  fileprivate func checkpointStore(
    owners: FileOwners,
    fence: FencingRecord,
    log: Logger
  ) throws -> (any CheckpointStore, CheckpointCopies?) {
    let incoming = TaskCheckpoints.copies(in: data)
    if let url = checkpoints ?? storage, DataName.isObject(url) {
      return (
        CheckpointBucket(s3: s3, root: try S3Location(url), fence: fence, scratch: incoming, log: log), nil
      )
    }
    if let checkpoints { return (try CheckpointDirectory(checkpoints), nil) }
    let localDirectory = "\(data)/checkpoints"
    try FileManager.default.createDirectory(
      atPath: localDirectory,
      withIntermediateDirectories: true,
      attributes: [.posixPermissions: 0o700]
    )
    let store = try CheckpointDirectory(localDirectory)
    return (
      store,
      CheckpointCopies(
        store,
        owners: owners,
        incoming: incoming,
        membership: membership,
        fence: fence,
        log: log
      )
    )
  }
}
