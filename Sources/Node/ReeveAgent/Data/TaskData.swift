import Dispatch
import Foundation
import Logging
import ReeveCloud
import ReeveCore
import ReeveNode
import ReeveModel
import ReeveRuntime
import Synchronization

/// Links inputs into sandboxes, and publishes outputs from there.
///
/// A manifest lists the files of each attempt. It is kept until the master has stored the result, so that a
/// restarted agent finds it.
final class TaskData: Sendable {
  let store: DataStore
  let shared: SharedData
  /// The attempts that were told to stop, and the time at which the reading of their outputs ends.
  private let stoppingAttempts = LockedDictionary<
    AttemptID, (reason: FailureReason, at: ContinuousClock.Instant)
  >()
  /// Outputs that tasks have set for their dependents.
  let outputs: PendingOutputs
  let objects: ObjectFetcher
  private let manifests: Manifests
  let fetcher: DataFetcher
  private let transfers = Mutex<[DataName: Task<Void, Never>]>([:])
  private let post: @Sendable (AgentEvent) -> Void

  /// - Parameters:
  ///   - store: The data on this node.
  ///   - shared: The node's shares.
  ///   - directory: The node's directory.
  ///   - attempts: The attempts that the supervisor knows.
  ///   - s3: The client for inputs in S3.
  ///   - membership: The node's identity, for calls to other agents and to masters.
  ///   - keeping: Gives published data a second place.
  ///   - log: The agent's log.
  ///   - post: Posts an event to the core.
  /// - Throws: An error of the file system.
  init(
    _ store: DataStore,
    shared: SharedData,
    directory: String,
    of attempts: Set<AttemptID>,
    s3: S3Client,
    membership: AgentMembership,
    keeping: any FileKeeping,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) throws {
    self.store = store
    self.shared = shared
    manifests = Manifests(try AttemptFiles(directory: "\(directory)/store/tasks", keeping: attempts))
    outputs = PendingOutputs(
      try AttemptFiles(directory: "\(directory)/store/outputs", keeping: attempts),
      of: attempts
    )
    objects = ObjectFetcher(s3: s3, store: store, log: log, post: post)
    fetcher = DataFetcher(store: store, membership: membership, keeping: keeping, log: log, post: post)
    self.post = post
  }

  static func concerns(_ template: TaskTemplate) -> Bool {
    !template.inputs.isEmpty || !template.outputs.isEmpty
  }

  func fetch(_ item: DataItem, from address: String, for user: String) {
    transfers.withLock {
      $0[item.name] = Task(name: "fetch", executorPreference: FileThreads.shared) {
        await self.transfer(item, from: address, for: user)
      }
    }
  }

  @concurrent private func transfer(_ item: DataItem, from address: String, for user: String) async {
    let event =
      item.name.isObject ? await objects.fetch(item) : await fetcher.fetch(item, from: address, for: user)
    transfers.withLock { $0[item.name] = nil }
    post(event)
  }

  func stopFetch(_ name: DataName) { transfers.withLock { $0[name] }?.cancel() }

  /// Links the inputs into a sandbox, and writes the manifest.
  /// - Returns: Whether the task can start. `false`: an input is missing or has changed, and the core was
  ///   informed.
  /// - Throws: An error if a file can't be written.
  func prepare(_ spawn: AgentEffect.Spawn, in sandbox: String) throws -> Bool {
    guard Self.concerns(spawn.template) else { return true }
    let found = spawn.dataSetSearch.found ?? SharedInputs()
    var paths: [DataName: String] = [:]
    for name in found.local.keys {
      paths[name] = shared.shares[name.set].map { "\($0.directory.path)/\(name.path)" }
    }
    switch Result(catching: { () throws(DataError) in
      try store.link(spawn.inputs, shared: paths, into: sandbox)
    }) {
    case .success(let inputs):
      let outputs = try spawn.outputPatterns()
      let digest = store.digest(
        of: spawn.inputs.filter { $0.isForeign(to: spawn.fileID) && !$0.isSharedVersion }
      )
      try manifests.write(
        Manifest(
          set: spawn.fileID.text,
          inputs: inputs,
          outputs: outputs,
          inputDigest: digest &+ found.digest,
          shared: found.local
        ),
        of: spawn.attempt
      )
      return true
    case .failure(let error):
      guard error.kind != .system else { throw error }
      post(.dataLost(store.dropChanged(spawn.inputs)))
      post(.inputsLost(spawn))
      return false
    }
  }

  /// Removes the inputs from a sandbox, and publishes its outputs.
  ///
  /// `report` gets the published files.
  /// - Returns: The reason why a command's success doesn't count. `nil`: there is no problem.
  func collect(
    _ attempt: AttemptID,
    in sandbox: String,
    publishing: Bool,
    report: ([WrittenFile]) -> Void = { _ in }
  ) -> String? {
    guard let manifest = manifests.read(attempt) else {
      return publishing ? "The task's outputs are unknown, because its manifest is missing." : nil
    }
    let changed = store.markChanged(among: manifest.inputs, in: sandbox)
    // Changed inputs stay, so that a restarted agent comes to the same result.
    let staying = Set(changed)
    store.unlink(manifest.inputs.filter { !staying.contains($0) }, from: sandbox)
    if let first = changed.first {
      post(.dataLost(store.dropChanged(changed.map(\.name))))
      guard publishing else { return nil }
      return
        "The input \(first.name.path.quoted) was changed while the task ran. Tasks share their inputs, so "
        + "copy a file before you write to it."
    }
    if publishing, let problem = problem(withShared: manifest.shared) { return problem }
    guard publishing, !manifest.outputs.isEmpty else { return nil }
    do throws(DataError) {
      let storedData = try store.publish(
        manifest.outputs,
        from: sandbox,
        set: manifest.set,
        origin: attempt,
        limit: limit(of: attempt)
      )
      try announce(storedData)
      report(storedData.map { WrittenFile($0.item) })
      return nil
    } catch {
      return "The command succeeded, but its output couldn't be published: \(error)."
    }
  }

  /// A task reads the originals of shared files. If one has changed, the task may have read two versions.
  private func problem(withShared stamps: [DataName: UInt64]) -> String? {
    guard !stamps.isEmpty else { return nil }
    do {
      let name = try ReservedThreads.wait { [shared] in
        try await shared.firstChanged(among: stamps, within: .seconds(60))
      }
      return name.map {
        "The input \($0) was changed or removed while the task ran, so its result doesn't count."
      }
    } catch { return "The command succeeded, but its inputs can't be checked for changes: \(error)." }
  }

  /// Ends the reading of an attempt's outputs after its grace period, or at once if it is cancelled.
  func stop(_ attempt: AttemptID, _ reason: FailureReason, grace: TimeSpan) {
    stoppingAttempts.insert(
      (reason, .now + .microseconds(reason == .cancelled ? 0 : grace.microseconds)),
      for: attempt
    )
  }

  /// The reason why the outputs of an attempt are no longer read. `nil`: they are.
  func stopReason(of attempt: AttemptID) -> FailureReason? {
    stoppingAttempts[attempt].flatMap { $0.at <= .now ? $0.reason : nil }
  }

  private func limit(of attempt: AttemptID) -> ReadingLimit {
    ReadingLimit { [self] in stopReason(of: attempt) != nil }
  }

  /// The inodes of the files that were linked into the sandbox of an attempt.
  func inputInodes(of attempt: AttemptID) -> Set<UInt64> {
    Set(manifests.read(attempt)?.inputs.map(\.inode) ?? [])
  }

  func manifest(of attempt: AttemptID) -> Manifest? { manifests.read(attempt) }

  /// Makes published files durable, and then known.
  private func announce(_ published: [HeldData]) throws(DataError) {
    try store.sync(published.map(\.item.name))
    fetcher.keeping.add(published.map(\.item.name))
    post(.stored(published))
  }

  /// Removes the archives that have been unpacked in a sandbox.
  func unlinkUploads(of attempt: AttemptID, from sandbox: String) {
    let links = manifests.read(attempt)?.inputs ?? []
    store.unlink(links.filter(\.name.isUpload), from: sandbox)
  }

  /// Moves files of a running task into the store. Other tasks can read them when the master has recorded them.
  /// - Throws: The reason why that failed. No file is published then.
  func publish(
    _ paths: [String],
    of attempt: AttemptID,
    in sandbox: String,
    set: JobID
  ) async throws(Refusal) -> [WrittenFile] {
    var patterns: [String] = []
    for path in paths { patterns.append(try DataName(parsing: path, of: set, field: "publish").path) }
    let reply = Promise<Result<[WrittenFile], Refusal>>()
    FileThreads.newQueue().async { [self, patterns] in
      do throws(DataError) {
        let storedData = try store.publish(
          patterns,
          from: sandbox,
          set: set.text,
          origin: attempt,
          limit: limit(of: attempt)
        )
        try announce(storedData)
        reply.fulfill(.success(storedData.map { WrittenFile($0.item, isDeclared: false) }))
      } catch { reply.fulfill(.failure(Refusal(.invalid, field: "publish", "\(error)"))) }
    }
    return try await reply.value.get()
  }

  func forget(_ attempts: [AttemptID]) {
    manifests.remove(attempts)
    if !stoppingAttempts.isEmpty { for attempt in attempts { stoppingAttempts.remove(attempt) } }
    outputs.forget(attempts)
  }
}
