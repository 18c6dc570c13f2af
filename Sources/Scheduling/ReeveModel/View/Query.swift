/// A request for data about the cluster, which changes nothing.
package enum Query: Hashable, Sendable {
  case jobs(JobFilter)
  case tasks(TaskFilter)
  case spans(SpanQuery)
  /// Queued tasks in scheduling order.
  case queue(limit: Int)
  case nodes
  /// The nodes with their images.
  case images
  /// The nodes with their running tasks.
  case nodeLoads
  /// The nodes of all shared directories.
  case sharingNodes
  case racks
  case policy
  /// Explains the state of a task.
  case explain(TaskSelector)
  /// Explains the task of a `WaitingJob`.
  case explainTask(TaskNumber)
  /// Jobs with pending tasks. `nil`: all of them.
  case waitingJobs(JobID?, limit: Int, onlyStuck: Bool)
  case frameworks
  /// Offers that aren't answered yet.
  case offers
  case roles
  case users
  /// One user, even an unknown one, or the defaults.
  case user(String)
  /// A page of schedules from a key on, each with the jobs of its last `runs` runs.
  case schedules(from: JobSchedule.Key, limit: Int, runs: Int)
  /// A summary of the cluster.
  case overview
  /// Which of these jobs still need their files. With `withInputs`, their data counts, too.
  case fileNeeds([JobID], withInputs: Bool)
  case pools
  case channels
  case messages(OutboundMessage.Filter)
  /// The sums of all attempts, or only of the ended ones.
  case usage(includesRunning: Bool)

  package struct JobFilter: Hashable, Sendable {
    package var job: JobID?
    package var user: String?
    /// A state as shown to users. `nil`: all.
    package var state: String?
    package var label: TaskTemplate.Variable?
    /// The times of submission.
    package var period = WallTime(microseconds: .min)..<WallTime(microseconds: .max)
    /// Only jobs in which a task has ended for one of these reasons. Empty: all.
    package var reasons: FailureReasons = []
    /// Only jobs with running tasks, the largest first, on one page.
    package var isBySize = false
    /// Whether to include jobs that ended more than an hour ago.
    package var all: Bool
    package var limit: Int
    /// Only jobs with a smaller number: the `next` of the previous page. 0: start with the newest.
    package var before: UInt64

    package init(
      job: JobID? = nil,
      user: String? = nil,
      state: String? = nil,
      label: TaskTemplate.Variable? = nil,
      all: Bool = false,
      limit: Int = 1_000,
      before: UInt64 = 0
    ) {
      self.job = job
      self.user = user
      self.state = state
      self.label = label
      self.all = all
      self.limit = limit
      self.before = before
    }
  }

  package struct TaskFilter: Hashable, Sendable {
    package var selector: TaskSelector
    /// Only tasks with an attempt on this node. `nil`: all.
    package var node: String?
    /// Only tasks with a greater number: the `next` of the previous page. 0: start with the first.
    package var after: UInt64
    package var limit: Int
    package var details: Bool
    /// Only the first tasks that are running or starting. The answer has no further pages.
    package var onlyActive = false

    package init(
      selector: TaskSelector,
      node: String? = nil,
      after: UInt64 = 0,
      limit: Int = 1_000,
      details: Bool = false
    ) {
      self.selector = selector
      self.node = node
      self.after = after
      self.limit = limit
      self.details = details
    }
  }
}

package enum Answer: Hashable, Sendable {
  /// `next` is the cursor of the next page. 0: this is the last page.
  case jobs([JobProgress], next: UInt64)
  /// Ended tasks still lack their results. A page may be short or empty even if it isn't the last.
  case tasks([TaskView], next: UInt64)
  case spans(SpanPage)
  case nodes([NodeView])
  case racks([RackView])
  case policy(PolicySetting)
  case explained(Explanation)
  case waitingJobs([WaitingJob], omitted: Int)
  case frameworks([FrameworkView])
  case offers([OfferView])
  case roles([RoleView])
  case users([UserView])
  case schedules([ScheduleView])
  case overview(ClusterOverview)
  case fileNeeds(FileNeeds)
  case share(DataSetAnswer)
  case pools(PoolsView)
  case channels([MessageChannel])
  case messages([OutboundMessage])
  case usage(UsageLedger)
  case refused(Refusal)
}

/// A job with pending tasks.
package struct WaitingJob: Hashable, Sendable {
  package var job: JobProgress
  /// The task that best explains the wait.
  package var task: TaskNumber
  /// Whether the task can never start, unless the nodes or the limit of its role change.
  package var isStuck: Bool

  package init(_ job: JobProgress, task: TaskNumber, isStuck: Bool) {
    self.job = job
    self.task = task
    self.isStuck = isStuck
  }
}
