package import ReeveModel

extension ClusterState {
  /// Maximum size of a snapshot's parts.
  package struct PartSize: Sendable {
    /// Rows per part. They take a few MiB.
    package var tasks = 65_536
    /// Bytes after which a part with jobs ends. A large job can exceed this, because each job is one record.
    package var bytes = 4 << 20
    package init() {}
  }

  /// Passes the parts of a snapshot of this state to `body`. Only one part is in memory at a time.
  /// - Parameters:
  ///   - wall: time of the last journal entry in this state.
  ///   - size: maximum size of the parts.
  ///   - body: receives the parts in order.
  package func forEachPart(
    at wall: WallTime,
    size: PartSize = PartSize(),
    _ body: (SnapshotPart) throws -> Void
  ) rethrows {
    var head = head(at: wall)
    head.limits = limits.snapshot
    head.credentials = credentials.sorted()
    head.blockedNames = credentials.blockedNames.sorted()
    head.nextJob = jobs.next
    head.nextTask = jobs.nextTask
    head.removed = jobs.removed
    head.nextTemplate = nextTemplate
    head.nextFramework = frameworks.next
    head.ledger = ledger
    head.version = version
    head.unsuccessful = jobs.unsuccessful
    head.resizedTemplates = resizedTemplates.rows
    head.repeats = repeats.map { NumberedTask(task: $0.key, value: $0.value) }.sorted {
      $0.task < $1.task
    }
    try body(.head(head))
    try Self.forEachPart(of: jobs.jobs, size.bytes) { jobs in try body(.jobs(jobs.map { snapshot(of: $0) })) }
    try Self.forEachPart(of: active, size.tasks) { try body(.active($0)) }
    for (task, gang) in sortedGangs { try body(.gang(task, gang)) }
    try Self.forEachPart(of: retryStates, size.tasks) { try body(.setbacks($0)) }
    try Self.forEachPart(of: unitGrants, size.bytes, weight: { 64 + $0.units.wireBytesMax }) {
      try body(.unitGrants($0.map { $0.value }))
    }
    try Self.forEachPart(of: awaited, size.tasks) { try body(.awaited($0)) }
    try Self.forEachPart(of: frameworks.unacknowledged, size.tasks) { try body(.unacknowledged($0)) }
    try Self.forEachPart(of: outputs.blocks, size.bytes, weight: { $0.wireBytesMax }) {
      try body(.outputs(OutputRecords(blocks: $0)))
    }
    try Self.forEachPart(of: outputs.rows, size.bytes, weight: { $0.wireBytesMax }) {
      try body(.outputs(OutputRecords(rows: $0)))
    }
    for (job, versions) in pinnedVersions.sorted(by: { $0.key < $1.key }) {
      for pins in versions.parts(of: job) { try body(.dataSetPins(pins)) }
    }
    for record in inventories.records { try body(.dataSetRecord(record)) }
    try schedules.forEachPart(bytesMax: size.bytes, body)
    if pools != PoolState() { try body(.pools(pools.snapshot)) }
    for row in writes.snapshot(in: jobs) { try body(.writes([row])) }
    try receipts.forEachPart(body)
    for change in messages.snapshot { try body(.messages(change)) }
    let records = cancellations.records(in: jobs)
    for start in stride(from: 0, to: records.count, by: size.tasks) {
      try body(.cancellations(Array(records[start...].prefix(size.tasks))))
    }
  }

  private func head(at wall: WallTime) -> SnapshotHead {
    SnapshotHead(
      term: term,
      nextAttempt: nextAttempt,
      lastGeneration: lastGeneration,
      policy: policy,
      runTimes: runTimes,
      racks: registry.rackList.map {
        RackOwnership(
          rack: $0,
          name: registry[$0].name,
          incarnation: registry[$0].incarnation,
          generation: registry[$0].generation,
          isSetByOperator: registry[$0].isSetByOperator
        )
      },
      nodes: registry.nodes.enumerated().map { i, node in
        SnapshotNode(
          node: RegisteredNode(
            number: NodeNumber(UInt32(i) + 1),
            name: node.name,
            lowestGeneration: node.lowestGeneration,
            isVirtual: node.isVirtual
          ),
          rack: node.rack,
          isLost: node.isLost,
          lostBefore: node.lostBefore,
          movedBefore: node.movedBefore,
          resetBefore: node.resetBefore,
          incarnation: node.incarnation,
          isReturning: node.isReturning,
          isForgotten: node.isForgotten,
          drain: registry.drains[NodeNumber(UInt32(i) + 1)],
          windows: registry.allWindows(of: NodeNumber(UInt32(i) + 1)),
          isKept: node.isKept
        )
      },
      frameworks: frameworks.rows.numbers.dropFirst().map { snapshot(of: FrameworkNumber(UInt32($0))) },
      roles: frameworks.roles.values.sorted { $0.name < $1.name },
      jobCount: jobs.jobs.count,
      taskCount: jobs.taskCount,
      activeCount: active.count,
      lastJobID: jobs.ids.last,
      wall: wall
    )
  }

  private static func forEachPart(
    of jobs: ChunkedArray<Job>,
    _ bytesMax: Int,
    _ body: (Slice<ChunkedArray<Job>>) throws -> Void
  ) rethrows {
    var start = 0
    var bytes = 0
    for i in jobs.indices {
      bytes += jobs[i].spec.wireBytesMax + jobs[i].states.bytes.count
      guard bytes >= bytesMax else { continue }
      try body(jobs[start...i])
      start = i + 1
      bytes = 0
    }
    if start < jobs.count { try body(jobs[start...]) }
  }

  private static func forEachPart<Value>(
    of table: [TaskNumber: Value],
    _ weightMax: Int,
    weight: (Value) -> Int = { _ in 1 },
    _ body: ([NumberedTask<Value>]) throws -> Void
  ) rethrows {
    let rows = table.map { NumberedTask(task: $0.key, value: $0.value) }.sorted { $0.task < $1.task }
    try forEachPart(of: rows, weightMax, weight: { weight($0.value) }, body)
  }

  private static func forEachPart<Row>(
    of rows: [Row],
    _ weightMax: Int,
    weight: (Row) -> Int,
    _ body: ([Row]) throws -> Void
  ) rethrows {
    var start = 0
    var sum = 0
    for i in rows.indices {
      sum += weight(rows[i])
      guard sum >= weightMax || i == rows.count - 1 else { continue }
      try body(Array(rows[start...i]))
      start = i + 1
      sum = 0
    }
  }

  func snapshot(of number: FrameworkNumber) -> SnapshotFramework {
    let row = frameworks[number]
    let framework = SubscribedFramework(
      number: number,
      job: row.job,
      jobID: jobs[row.job].spec.id,
      info: row.info,
      submitted: jobs[row.job].submitted
    )
    return SnapshotFramework(framework: framework, end: row.end)
  }

  func snapshot(of job: Job) -> SnapshotJob {
    var saved = SnapshotJob(
      job: SubmittedJob(
        number: job.number,
        firstTask: job.firstTask,
        firstTemplate: job.firstTemplate,
        submitted: job.submitted,
        spec: job.spec,
        externalTargets: job.externalTargets,
        constraints: job.constraints,
        needsTimeLeft: job.needsTimeLeft,
        term: job.term,
        serial: job.serial
      ),
      ended: job.latestEndTime,
      closed: jobs.open(job.number)?.closed ?? .none,
      closedFor: jobs.open(job.number)?.closedFor ?? .none,
      states: job.states,
      priorities: job.priorities.runs,
      unstartedEnds: job.unstartedEnds.runs,
      resized: job.resized.runs,
      hasRetriedEndedTasks: job.hasRetriedEndedTasks,
      attemptAfterEnd: job.attemptAfterEnd,
      lastEnd: job.lastEnd,
      reasons: job.reasons,
      usage: job.usage,
      requeues: job.requeues,
      locality: job.locality
    )
    saved.job.position = job.position
    saved.archivedAdditions = jobs.archivedAdditions(of: job.number)
    return saved
  }
}
