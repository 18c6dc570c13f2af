package import ReeveModel

// Inputs: a launch starts when all of them are in the node's store.
extension AgentCore {
  /// Starts a launch that has its resources, now or when its inputs have arrived.
  mutating func prepare(_ spawn: consuming AgentEffect.Spawn, at now: Now) {
    if let unresolvedOutput = spawn.outputs.first(where: {
      !$0.problem.isEmpty && settings.needsValues && (settings.needsInputs || $0.name != InputBinding.key)
    }) {
      // A retry or another node wouldn't help.
      return abandon(spawn, .dependencyFailed, unresolvedOutput.problem, at: now)
    }
    if let container = spawn.shared.template.container, spawn.image == nil, settings.needsInputs {
      return prepareContainer(container, of: spawn, at: now)
    }
    guard settings.needsInputs, !spawn.shared.template.inputs.isEmpty else {
      return turn.spawns.append(spawn)
    }
    // Nothing is pinned yet.
    spawn.inputs = []
    files.inputWaits.begin(spawn.attempt, at: now.boot)
    if !files.pacer.defers(spawn, staged: files.staging.inputCounts, at: now.boot) { stage(spawn, at: now) }
  }

  private mutating func stage(_ launch: AgentEffect.Spawn, at now: Now) {
    var spawn = launch
    var inputCount = spawn.template.inputs.count
    defer { files.pacer.charge(inputs: inputCount, to: launch.shared.user, at: now.boot) }
    do throws(Refusal) {
      spawn.inputs = try spawn.inputNames()
      inputCount = spawn.inputs.count + (spawn.objects?.count ?? 0)
    } catch {
      return abandon(spawn, .dataMissing, error.message, at: now)
    }
    if spawn.inputs.contains(where: \.isObject) {
      guard let objects = spawn.objects else {
        let names = spawn.inputs.filter(\.isObject)
        spawn.inputs = []
        return findObjects(names, for: spawn, at: now)
      }
      spawn.inputs = spawn.inputs.filter { !$0.isObject } + objects.keys.sorted()
    }
    guard expandSharedInputs(of: &spawn) else { return }
    inputCount = max(inputCount, spawn.inputs.count + spawn.sharedFileCount)
    if spawn.inputsSoughtAt == nil { spawn.inputsSoughtAt = files.cache.useClock }
    let missingInputs = files.cache.pin(spawn.inputs)
    if missingInputs.isEmpty {
      spawnPrepared(spawn)
    } else {
      files.staging.add(spawn, missing: missingInputs, at: now.boot)
    }
  }

  /// Prepares a launch after its prolog or after the loss of inputs, unless a kill command has arrived meanwhile.
  mutating func prepareAgain(_ spawn: AgentEffect.Spawn, at now: Now) {
    endLinking(spawn.attempt)
    guard let row = attempts[spawn.attempt], !files.staging.has(spawn.attempt) else { return }
    guard row.kill == .none else { return abandon(spawn, row.kill, "", at: now) }
    prepare(spawn, at: now)
  }

  /// Starts a launch. A few inputs need no more pins, because they are linked before any file is deleted.
  private mutating func spawnPrepared(_ spawn: AgentEffect.Spawn) {
    var spawn = spawn
    var counts = files.cache.countStart(
      with: spawn.inputs,
      sharedBytes: spawn.dataSetSearch.found?.localBytes,
      soughtAt: spawn.inputsSoughtAt ?? 0
    )
    // A launch is prepared again if an input was lost. Its earlier transfers still count.
    counts.remoteBytes += spawn.locality?.remoteBytes ?? 0
    spawn.locality = counts
    files.inputWaits.end(spawn.attempt)
    turn.spawns.append(spawn)
    if spawn.hasManyInputs { files.pacer.beginLinking(spawn) } else { unpin(spawn) }
  }

  mutating func endLinking(_ attempt: AttemptID) {
    if let spawn = files.pacer.endLinking(attempt) { unpin(spawn) }
  }

  private mutating func unpin(_ spawn: AgentEffect.Spawn) { turn.dropped += files.cache.unpin(spawn.inputs) }

  mutating func apply(_ commands: NodeDataCommands, at now: Now) {
    turn.dropped += files.cache.supersede(commands.superseded)
    for location in commands.located { files.staging.located(location) }
    for spawn in files.staging.takeLaunches(boundBy: commands.bound) {
      unpin(spawn)
      prepare(spawn, at: now)
    }
  }

  /// Adds a file that has been fetched and verified.
  mutating func fetched(_ item: DataItem) {
    files.cache.fetched(item.size)
    stored(HeldData(item, isCopy: true), from: files.staging.source(of: item.name))
  }

  /// Adds a file of the store, and starts the launches that have waited for it.
  mutating func stored(_ heldData: HeldData, from source: InputSource = .node) {
    files.cache.add(heldData, from: source)
    for _ in files.staging.waiting(for: heldData.item.name) { files.cache.pin(heldData.item.name) }
    for spawn in files.staging.arrived(heldData.item.name) { spawnPrepared(spawn) }
  }

  mutating func lost(_ names: [DataName], at now: Instant) {
    for name in names { files.cache.drop(name) }
    files.staging.lose(Set(names), at: now)
  }

  /// Starts fetches, and ends the launches whose inputs can't be fetched.
  mutating func fetchInputs(at now: Now) {
    for abandoned in files.staging.expireTimers(at: now.boot, givingUpAfter: settings.dataWait) {
      unpin(abandoned.spawn)
      // The nodes with a shared file may have changed since the master named them.
      var spawn = abandoned.spawn
      if abandoned.reason == .dataUnavailable, spawn.dataSetSearch.restart() {
        prepare(spawn, at: now)
        continue
      }
      abandon(abandoned.spawn, abandoned.reason, abandoned.message, missing: abandoned.missingInputs, at: now)
      startWaiting(at: now)
    }
    while let spawn = files.pacer.takeNext(staged: files.staging.inputCounts, at: now.boot) {
      stage(spawn, at: now)
      startWaiting(at: now)
    }
    for (item, address, user) in files.staging.takeReady(limit: settings.fetchesMax) {
      turn.dropped += files.cache.makeRoom(for: item.size)
      turn.fetches.append(.fetch(item, from: address, user: user))
    }
  }

  /// Searches the object storage for the wanted files that no node seems to have.
  func searchStorage(for missingNames: [DataName], at now: Instant, into effects: inout [AgentEffect]) {
    guard settings.searchesStorage else { return }
    let names = missingNames.filter { !$0.isSharedVersion && files.staging.isUnanswered($0, at: now) }
    if !names.isEmpty { effects.append(.searchStorage(names)) }
  }

  /// Ends a launch that holds resources and hasn't started.
  mutating func abandon(
    _ spawn: AgentEffect.Spawn,
    _ reason: FailureReason,
    _ message: String,
    missing: [DataName] = [],
    at now: Now
  ) {
    files.inputWaits.end(spawn.attempt)
    var end = TaskEnd(
      attempt: spawn.attempt,
      task: spawn.task,
      node: identity.node ?? NodeNumber(0),
      reason: reason,
      started: now.wall,
      ended: now.wall,
      detail: TaskEnd.Detail(message: message)
    )
    end.detail?.missingInputs = missing
    // The core never sees the command, so the cause is on the node.
    end.detail?.isRefusal = reason == .couldNotStart
    if awaitsEpilog(end, at: now.boot) { return }
    _ = attempts.end(spawn.attempt)
    outbox.end(end, at: now.boot)
  }

  /// Withdraws a launch that waits for its prolog, its inputs or its image.
  /// - Returns: whether there was such a launch.
  mutating func unprepare(_ attempt: AttemptID) -> Bool {
    let waiting =
      files.staging.remove(attempt) ?? files.pacer.remove(attempt) ?? files.imageStaging.remove(attempt)
    if let spawn = waiting ?? files.searchingSpawns.removeValue(forKey: attempt) {
      unpin(spawn)
    } else {
      guard case .prolog? = hooks?[attempt] else { return false }
    }
    files.inputWaits.end(attempt)
    withdraw(attempt)
    return true
  }

  /// Withdraws all such launches. Their fetches continue, so that the files are here when the launches return.
  mutating func unprepareAll() {
    let waiting = files.staging.attempts + files.pacer.attempts + files.imageStaging.attempts
    for attempt in waiting + files.searchingSpawns.keys.sorted() { _ = unprepare(attempt) }
    for attempt in hooks?.unstarted ?? [] { withdraw(attempt) }
  }
}

extension AgentEffect.Spawn {
  /// The names of the inputs, with all placeholders replaced.
  package func inputNames() throws(Refusal) -> [DataName] {
    let names = try placeholders.names(ofInputs: template.inputs, in: fileID)
    return lateOrigins.isEmpty ? names : names.map { $0.bound(to: lateOrigins[$0] ?? $0.origin) }
  }

  /// The paths of the outputs in the sandbox. They can contain the wildcards `*`, `?` and `[…]`.
  package func outputPatterns() throws(Refusal) -> [String] {
    let placeholders = placeholders
    var paths: [String] = []
    paths.reserveCapacity(template.outputs.count)
    for text in template.outputs {
      // A colon in an inserted value names no data set.
      let path = DeclaredPath.file(placeholders.expand(PathPattern.ownPath(of: text) ?? text))
      try DataName.validate(path: path, field: "outputs")
      paths.append(path)
    }
    return paths
  }
}
