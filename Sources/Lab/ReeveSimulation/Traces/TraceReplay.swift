import HeapModule
import ReeveCore
package import ReeveJobFile
package import ReeveModel

/// Replays the jobs of a log with the ready queue of the master.
///
/// `PoolScheduler` decides when a job starts. In a cluster, the cores of the master and the racks do.
/// The jobs run in one pool of cores, or on the nodes of racks. At the same time, ends come before
/// submissions, and a single scheduling pass follows.
package struct TraceReplay: Sendable {
  private let trace: JobTrace
  private let cores: Int
  private var policy: PolicySetting
  private let backfillMode: BackfillMode
  /// The nodes that share the cores. `nil`: a job can use any cores.
  private let nodes: NodeRooms?

  package init(
    _ trace: JobTrace,
    cores: Int,
    policy: PolicySetting,
    backfillMode: BackfillMode,
    nodes: NodeRooms? = nil
  ) {
    (self.trace, self.cores, self.policy, self.backfillMode) = (trace, cores, policy, backfillMode)
    self.nodes = nodes
    self.policy.backfills = backfillMode == .backfill
  }

  private struct ReplayedTaskEnd: Comparable {
    var at: Instant
    var task: TaskNumber
    static func < (a: ReplayedTaskEnd, b: ReplayedTaskEnd) -> Bool { (a.at, a.task) < (b.at, b.task) }
  }

  /// The start of each job, since the beginning of the log. All jobs must fit on the machine.
  package func starts() -> [TimeSpan] {
    let jobs = trace.jobs
    let arrivals = jobs.indices.sorted { (jobs[$0].submit, $0) < (jobs[$1].submit, $1) }
    var starts = Array(repeating: TimeSpan.zero, count: jobs.count)
    var queue = ReadyQueue()
    var shapes = ShapeTable()
    queue.begin(policy)
    var used: [UserNumber: Resources] = [:]
    var nodes = nodes
    let total = nodes.map { $0.node * $0.count } ?? Resources(cpuMillis: Int64(cores) * 1_000)
    var pool = PoolScheduler(total, backfillMode: backfillMode)
    func index(of task: TaskNumber) -> Int { arrivals[task.index - 1] }
    var ends = Heap<ReplayedTaskEnd>()
    var next = 0
    while let now = [ends.min?.at, next < jobs.count ? submit(jobs[arrivals[next]]) : nil].compactMap({ $0 })
      .min()
    {
      while let end = ends.min, end.at <= now {
        ends.removeMin()
        let job = jobs[index(of: end.task)]
        let planned = Instant(microseconds: end.at.microseconds - job.run.microseconds) + job.limit
        pool.end(resources(of: job), planned: planned)
        nodes?.release(end.task)
        used[job.user, default: .zero] -= resources(of: job)
      }
      while next < jobs.count, submit(jobs[arrivals[next]]) <= now {
        submit(jobs[arrivals[next]], as: next, to: &queue, &shapes)
        next += 1
      }
      queue.weigh(in: ResourceSet(total)) { user in
        UserAccount(used: ResourceSet(used[user] ?? .zero), due: policy.criteria.due(of: "\(user)"))
      }
      let started = pool.pass(over: &queue, at: now) { task in
        nodes?.place(jobs[index(of: task)], as: task) ?? true
      }
      for task in started {
        let job = jobs[index(of: task)]
        starts[index(of: task)] = TimeSpan(microseconds: now.microseconds)
        used[job.user, default: .zero] += resources(of: job)
        ends.insert(ReplayedTaskEnd(at: now + job.run, task: task))
      }
    }
    return starts
  }

  private func submit(_ job: JobTrace.LoggedJob) -> Instant { Instant(microseconds: job.submit.microseconds) }

  /// Adds a job to the queue. Tasks are numbered in the order of submission, because the queue uses their
  /// numbers.
  private func submit(
    _ job: JobTrace.LoggedJob,
    as index: Int,
    to queue: inout ReadyQueue,
    _ shapes: inout ShapeTable
  ) {
    let resources = resources(of: job)
    let task = Candidate(
      submitted: WallTime(microseconds: job.submit.microseconds),
      resources: resources,
      estimate: job.limit
    )
    let run = ReadyTaskRange(
      rank: queue.policy.rank(of: task),
      first: TaskNumber(UInt64(index) + 1),
      job: JobNumber(1)
    )
    let shape = shapes.number(of: Shape(resources))
    queue.add(run, shape: shape, resources, of: job.user, limit: job.limit)
  }

  private func resources(of job: JobTrace.LoggedJob) -> Resources {
    (nodes?.process(of: job) ?? Resources(cpuMillis: 1_000)) * job.cores
  }
}
