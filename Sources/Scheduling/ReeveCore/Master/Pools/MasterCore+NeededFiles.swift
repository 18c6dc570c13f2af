import ReeveModel

// Files that keep an idle machine running, because they would be lost with it.
extension MasterCore {
  /// The time after its start in which an attempt may still fetch its checkpoint from another node.
  private static let restoreTime = TimeSpan.seconds(360)

  /// Says for each idle node of a pool why it must stay, and asks it to copy its files.
  mutating func noteNeededFiles(
    on nodes: inout [ObservedNode],
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    let table = cluster.state.pools.table
    var times: [String: TimeSpan] = [:]
    for record in table.records {
      for machine in table.machines(of: record.pool.name) where machine.hasNode {
        times[machine.node] = min(record.pool.keepOutputs ?? settings.keepFinished, settings.keepFinished)
      }
    }
    // An interrupted node can't wait until it is idle.
    let idle = nodes.indices.filter {
      (nodes[$0].attempts.isEmpty || nodes[$0].status.health.interruption != nil)
        && times[nodes[$0].status.name] != nil
    }
    let keepers = nodes.filter { $0.staysInCluster && times[$0.status.name] == nil }.map(\.status)
    membership.observer.saves.review(idle.map { nodes[$0].status }, keepers: Set(keepers.map(\.number)))
    guard !idle.isEmpty else { return }
    let inputs = state.inputSets()
    let checkpoints = checkpointsOfWaitingTasks(at: now.wall)
    for i in idle {
      let status = nodes[i].status
      let isConfirmed = membership.observer.saves.isConfirmed(status.number)
      // A lost node may never confirm. Only the files that the journal knows of keep its machine.
      if settings.hasStorage, isConfirmed || status.state != .lost {
        if !isConfirmed { nodes[i].keptBecause = saveToStorage(nodes[i], at: now.boot, into: &effects) }
        continue
      }
      let time = times[status.name] ?? .zero
      if !isConfirmed, let reason = neededData(on: status, keptFor: time, inputs, at: now.wall) {
        nodes[i].keptBecause = reason + save(nodes[i], to: keepers, at: now.boot, into: &effects)
      } else if let job = failedJob(withCheckpointsOn: status.number, keptFor: time, at: now.wall) {
        nodes[i].keptBecause = "has checkpoints of failed tasks of job \(quotedID(of: job))"
      } else if let job = checkpoints[status.number] {
        nodes[i].keptBecause = "may have checkpoints of job \(quotedID(of: job))"
      }
    }
  }

  /// Asks a node to copy all its files to the object storage.
  /// - Returns: the reason why the node must stay meanwhile.
  private mutating func saveToStorage(
    _ node: ObservedNode,
    at now: Instant,
    into effects: inout [MasterEffect]
  )
    -> String
  {
    if node.mayBeAsked, let request = membership.observer.saves.ask(node.status, keeper: nil, at: now) {
      effects.append(.saveFiles(request))
    }
    let problem = membership.observer.saves.problem(of: node.status.number)
    return problem.isEmpty
      ? "hasn't confirmed yet that its files are in the object storage"
      : "has files that aren't in the object storage: \(problem)"
  }

  /// Asks a node to copy its data to the first keeper that has twice the space for it.
  /// - Returns: the end of the reason why the node must stay meanwhile.
  private mutating func save(
    _ node: ObservedNode,
    to keepers: [NodeStatus],
    at now: Instant,
    into effects: inout [MasterEffect]
  ) -> String {
    let status = node.status
    let keeper = keepers.first { $0.state == .up && status.ownBytes <= ($0.usage?.diskFree ?? .max) / 2 }
    if node.mayBeAsked, let keeper,
      let request = membership.observer.saves.ask(status, keeper: keeper, at: now)
    {
      effects.append(.saveFiles(request))
    }
    guard let keeperNode = membership.observer.saves.keeper(of: status.number) else { return "" }
    let name = cluster.state.registry[keeperNode].name
    let problem = membership.observer.saves.problem(of: status.number)
    return problem.isEmpty
      ? ", and is copying them to node \(name.quoted)"
      : ", and can't copy them to node \(name.quoted): \(problem)"
  }

  private func quotedID(of job: JobNumber) -> String { state.fullName(ofJob: job).quoted }

  /// Describes the outputs or uploads on a node that are still needed. `nil`: none are.
  private func neededData(
    on node: NodeStatus,
    keptFor time: TimeSpan,
    _ inputs: Set<String>?,
    at now: WallTime
  )
    -> String?
  {
    let outputs = cluster.state.pools.files[node.number]?.outputs ?? []
    if let job = outputs.filter({ needsFiles($0, keptFor: time, inputs, at: now) }).min() {
      return "has outputs of job \(quotedID(of: job))"
    }
    // The figures of a node don't say which files it has.
    guard inputs?.contains(where: DataName.isUploadSet) ?? true, node.state != .up || node.ownBytes > 0 else {
      return nil
    }
    return "may have uploaded files that unfinished tasks need"
  }

  /// The first job whose failed tasks have left checkpoints on a node that a retry may still need.
  private func failedJob(withCheckpointsOn node: NodeNumber, keptFor time: TimeSpan, at now: WallTime)
    -> JobNumber?
  {
    cluster.state.pools.files[node]?.checkpoints.filter { job in
      let counts = cluster.state.jobs.counts(of: job)
      return counts[.failed] + counts.unfinished > 0 && needsFiles(job, keptFor: time, [], at: now)
    }.min()
  }

  /// Whether a job is unfinished, has ended within a time, or is among the inputs. `nil`: any job may be.
  private func needsFiles(_ job: JobNumber, keptFor time: TimeSpan, _ inputs: Set<String>?, at now: WallTime)
    -> Bool
  {
    let endedAt = cluster.state.jobs.lastUse(of: job)
    return endedAt == .none || endedAt.microseconds + time.microseconds > now.microseconds
      || cluster.state.jobs.isInput(job, among: inputs)
  }

  /// The nodes from which unfinished tasks may continue, each with the first job of these tasks.
  ///
  /// A checkpoint is on the node that saved it. If that node isn't up or is interrupted, each possible
  /// holder of a copy stays.
  private func checkpointsOfWaitingTasks(at now: WallTime) -> [NodeNumber: JobNumber] {
    var jobsByNode: [NodeNumber: JobNumber] = [:]
    lazy var keepers = cluster.fileKeepers
    for (task, retryState) in cluster.state.retryStates {
      let job = cluster.state.jobs.job(of: task)
      let template = cluster.state.jobs[job].template(at: cluster.state.jobs[job].taskIndex(task))
      guard cluster.state.templates[template.index].checkpoint != nil else { continue }
      if let attempt = cluster.state.active[task], attempt.hasStarted, cluster.state.awaited[task] == nil,
        TimeSpan.zero.adding(from: attempt.started, to: now) > Self.restoreTime
      {
        continue
      }
      var nodes = retryState.pastAttempts.map(\.node).filter { $0 != NodeNumber(0) }
      if nodes.contains(where: {
        !cluster.state.registry.has($0) || !cluster.isUp($0) || cluster.interruption(of: $0) != nil
      }) {
        nodes += rankedNodes(for: task, among: keepers)
      }
      for node in nodes { jobsByNode[node] = min(job, jobsByNode[node] ?? job) }
    }
    return jobsByNode
  }

  /// Notes that a user has deleted the files of jobs.
  mutating func releaseFiles(of deletedJobs: [JobNumber], into effects: inout [MasterEffect]) {
    let jobs = cluster.state.pools.files.jobs.intersection(deletedJobs)
    if !jobs.isEmpty { commit(.poolChanged(.filesReleased(jobs.sorted())), into: &effects) }
  }

  /// Forgets the files that agents delete by now, so that the list doesn't grow forever.
  mutating func releaseExpiredFiles(at now: WallTime, into effects: inout [MasterEffect]) {
    let inputs = state.inputSets()
    let jobs = cluster.state.pools.files.jobs.filter {
      !needsFiles($0, keptFor: settings.keepFinished, inputs, at: now)
    }
    if !jobs.isEmpty { commit(.poolChanged(.filesReleased(jobs.sorted())), into: &effects) }
  }
}

extension ObservedNode {
  /// A node with short tasks often seems idle. Each request would cut one of its batches short.
  fileprivate var mayBeAsked: Bool { !wasUsed || status.health.interruption != nil }

  /// Whether the node is of no pool and in service, so that it can keep the data of others.
  fileprivate var staysInCluster: Bool {
    status.state != .lost && status.health.isHealthy && !isDrained
      && !status.attributes.contains { $0.name == MachinePool.attribute }
  }
}
