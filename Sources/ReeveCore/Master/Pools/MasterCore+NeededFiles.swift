import ReeveModel

// Files that keep an idle machine running, because they would be lost with it.
extension MasterCore {
  /// The time after its start in which an attempt may still fetch its checkpoint from another node.
  private static let restoreTime = TimeSpan.seconds(360)

  /// Says for each idle node of a pool why it must stay.
  func noteNeededFiles(on nodes: inout [ObservedNode], at now: WallTime) {
    let table = cluster.state.pools.table
    var times: [String: TimeSpan] = [:]
    for record in table.records {
      for machine in table.machines(of: record.pool.name) where machine.hasNode {
        times[machine.node] = min(record.pool.keepOutputs ?? settings.keepFinished, settings.keepFinished)
      }
    }
    let idle = nodes.indices.filter { nodes[$0].attempts.isEmpty && times[nodes[$0].status.name] != nil }
    guard !idle.isEmpty else { return }
    let (inputs, checkpoints) = (inputSets(), checkpointsOfWaitingTasks(at: now))
    let needsUploads = inputs?.contains(where: DataName.isUploadSet) ?? true
    for i in idle {
      let status = nodes[i].status
      if let reason = endedFiles(on: status.number, keptFor: times[status.name] ?? .zero, inputs, at: now) {
        nodes[i].keptBecause = reason
      } else if let job = checkpoints[status.number] {
        nodes[i].keptBecause = "may have checkpoints of job \(quotedID(of: job))"
      } else if needsUploads, status.state != .up || status.data.bytes > status.data.cachedBytes {
        // The figures of a node don't say which files it has.
        nodes[i].keptBecause = "may have uploaded files that unfinished tasks need"
      }
    }
  }

  private func quotedID(of job: JobNumber) -> String { cluster.state.jobs[job].spec.id.text.quoted }

  /// Describes the first job that needs files which its ended tasks have left on a node. `nil`: none does.
  private func endedFiles(
    on node: NodeNumber,
    keptFor time: TimeSpan,
    _ inputs: Set<String>?,
    at now: WallTime
  ) -> String? {
    guard let files = cluster.state.pools.files[node] else { return nil }
    if let job = files.outputs.filter({ needsFiles($0, keptFor: time, inputs, at: now) }).min() {
      return "has outputs of job \(quotedID(of: job))"
    }
    let failed = files.checkpoints.filter { job in
      let counts = cluster.state.jobs.counts(of: job)
      return counts[.failed] + counts.unfinished > 0 && needsFiles(job, keptFor: time, [], at: now)
    }
    return failed.min().map { "has checkpoints of failed tasks of job \(quotedID(of: $0))" }
  }

  /// Whether a job is unfinished, has ended within a time, or is among the inputs. `nil`: any job may be.
  private func needsFiles(_ job: JobNumber, keptFor time: TimeSpan, _ inputs: Set<String>?, at now: WallTime)
    -> Bool
  {
    let ended = cluster.state.jobs.ended(job)
    return ended == .none || ended.microseconds + time.microseconds > now.microseconds
      || (inputs?.contains(cluster.state.jobs[job].spec.id.text) ?? true)
  }

  /// The nodes from which unfinished tasks may continue, each with the first job of these tasks.
  ///
  /// A checkpoint is on the node that saved it. If that node isn't up or is interrupted, each possible holder of a copy stays.
  private func checkpointsOfWaitingTasks(at now: WallTime) -> [NodeNumber: JobNumber] {
    var found: [NodeNumber: JobNumber] = [:]
    for (task, retryState) in cluster.state.retryStates {
      let job = cluster.state.jobs.job(of: task)
      let template = cluster.state.jobs[job].template(at: cluster.state.jobs[job].place(task))
      guard cluster.state.templates[template.index].checkpoint != nil else { continue }
      if let attempt = cluster.state.active[task], attempt.hasStarted, cluster.state.awaited[task] == nil,
        TimeSpan.zero.adding(from: attempt.started, to: now) > Self.restoreTime
      {
        continue
      }
      var nodes = retryState.past.map(\.node).filter { $0 != NodeNumber(0) }
      if nodes.contains(where: {
        !cluster.state.registry.has($0) || !cluster.isUp($0) || cluster.interruption(of: $0) != nil
      }) {
        nodes += rankedNodes(for: task)
      }
      for node in nodes { found[node] = min(job, found[node] ?? job) }
    }
    return found
  }

  /// Notes that a user has deleted the files of jobs.
  mutating func releaseFiles(of what: [TaskSelector], into effects: inout [MasterEffect]) {
    let jobs = cluster.state.pools.files.jobs.intersection(
      what.compactMap { cluster.state.jobs[JobID($0.job)] }
    )
    if !jobs.isEmpty { commit(.poolChanged(.filesReleased(jobs.sorted())), into: &effects) }
  }

  /// Forgets the files that agents delete by now, so that the list doesn't grow forever.
  mutating func releaseExpiredFiles(at now: WallTime, into effects: inout [MasterEffect]) {
    let inputs = inputSets()
    let jobs = cluster.state.pools.files.jobs.filter {
      !needsFiles($0, keptFor: settings.keepFinished, inputs, at: now)
    }
    if !jobs.isEmpty { commit(.poolChanged(.filesReleased(jobs.sorted())), into: &effects) }
  }
}
