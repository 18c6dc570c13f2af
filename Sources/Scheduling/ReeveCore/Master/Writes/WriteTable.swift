import ReeveModel

/// The ended tasks whose files aren't synced yet, and those that a power cut has hit.
///
/// The master keeps this table, because a node can't list its tasks durably without a sync for each.
struct WriteTable: Equatable, Sendable {
  private(set) var unsynced: [NodeNumber: [EpochTasks]] = [:]
  /// The epochs of each node's last power cut. Their results can still arrive from a former rack.
  private(set) var lost: [NodeNumber: ClosedRange<WriteEpoch>] = [:]
  /// The tasks that a power cut has hit, until a user retries them.
  private(set) var marked = NodesOfTasks()

  /// Whether a node's report changes the table.
  func isChanged(by writes: NodeWrites, of node: NodeNumber) -> Bool {
    if writes.lost != nil, writes.lost != lost[node] { return true }
    return unsynced[node]?.contains { !writes.unsynced.contains($0.epoch) } ?? false
  }

  mutating func add(_ end: TaskEnd, at taskIndex: Int, in jobs: JobTable) {
    let task = TaskRange(first: end.task, count: 1)
    if lost[end.node]?.contains(end.epoch) == true { return marked.set(end.node, of: [task], in: jobs) }
    // No range may span two jobs.
    Self.add(task, in: end.epoch, joining: taskIndex > 0, to: &unsynced[end.node, default: []])
  }

  private static func add(_ task: TaskRange, in epoch: WriteEpoch, joining: Bool, to rows: inout [EpochTasks])
  {
    guard let i = rows.lastIndex(where: { $0.epoch == epoch }) else {
      return rows.append(EpochTasks(epoch: epoch, tasks: [task]))
    }
    rows[i].tasks.append(task, joining: joining)
  }

  /// Gives the reused tasks of a new job the epochs and marks of the tasks that ran, because they share their files.
  mutating func addReusedTasks(of job: JobNumber, in jobs: JobTable) {
    guard !jobs[job].spec.files.reused.isEmpty else { return }
    let reused = ReusedTasks(of: jobs[job])
    for (node, rows) in unsynced {
      unsynced[node] = rows.map { EpochTasks(epoch: $0.epoch, tasks: $0.tasks + reused.copies(of: $0.tasks)) }
    }
    for source in jobs.relatives(of: job) {
      for run in marked.runs(in: 0..<jobs[source].count, of: source) {
        mark(reused.copies(of: [jobs[source].run(run.taskIndices)]), on: run.node, in: jobs)
      }
    }
  }

  /// Marks the tasks of lost epochs, and forgets those of synced ones. `nil`: the node is gone for good.
  mutating func settle(_ writes: NodeWrites?, of node: NodeNumber, in jobs: JobTable) {
    if let epochs = writes?.lost { lost[node] = epochs }
    var remainingEpochs: [EpochTasks] = []
    for row in unsynced[node] ?? [] {
      if writes?.lost?.contains(row.epoch) == true {
        marked.set(node, of: row.tasks, in: jobs)
      } else if writes?.unsynced.contains(row.epoch) == true {
        remainingEpochs.append(row)
      }
    }
    unsynced[node] = remainingEpochs.isEmpty ? nil : remainingEpochs
  }

  /// Forgets the results of tasks that begin a new series.
  mutating func reopen(_ tasks: [TaskRange], in jobs: JobTable) {
    let tasks = tasks.distinct
    marked.set(nil, of: markedTasks(among: tasks, in: jobs), in: jobs)
    for (node, rows) in unsynced {
      var remainingEpochs: [EpochTasks] = []
      for row in rows {
        let remainingTasks = row.tasks.subtracting(tasks)
        if !remainingTasks.isEmpty {
          remainingEpochs.append(EpochTasks(epoch: row.epoch, tasks: remainingTasks))
        }
      }
      unsynced[node] = remainingEpochs.isEmpty ? nil : remainingEpochs
    }
  }

  func markedTasks(among tasks: [TaskRange], in jobs: JobTable) -> [TaskRange] {
    guard !marked.isEmpty else { return [] }
    return tasks.flatMap { run in
      let job = jobs.job(of: run.first)
      return marked.runs(in: jobs[job].taskIndices(run), of: job).map { jobs[job].run($0.taskIndices) }
    }
  }

  // MARK: Snapshots

  func snapshot(in jobs: JobTable) -> [SnapshotWrites] {
    var tasks: [NodeNumber: [TaskRange]] = [:]
    for job in marked.jobs {
      for run in marked.runs(in: 0..<jobs[job].count, of: job) {
        tasks[run.node, default: []].append(jobs[job].run(run.taskIndices))
      }
    }
    return Set(unsynced.keys).union(lost.keys).sorted().map {
      SnapshotWrites(node: $0, unsynced: unsynced[$0] ?? [], lost: lost[$0], marked: tasks[$0] ?? [])
    }
  }

  mutating func restore(_ savedWrites: SnapshotWrites, in jobs: JobTable) {
    unsynced[savedWrites.node] = savedWrites.unsynced.isEmpty ? nil : savedWrites.unsynced
    lost[savedWrites.node] = savedWrites.lost
    mark(savedWrites.marked, on: savedWrites.node, in: jobs)
  }

  mutating func mark(_ tasks: [TaskRange], on node: NodeNumber, in jobs: JobTable) {
    marked.set(node, of: tasks, in: jobs)
  }
}
