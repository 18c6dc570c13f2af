/// Neighbouring tasks of one entry with the same state and request. A running task has a span of its own.
///
/// Long lists use spans, because the core needs the same time for one task as for thousands.
package struct TaskSpan: Hashable, Sendable {
  /// The values that the tasks share with other spans of their entry.
  package struct Entry: Hashable, Sendable {
    package var job = JobID("")
    package var serial: UInt64 = 0
    package var jobName = "", user = "", role = "", comment = "", name = "", directory = "", partition = ""
    package var account = "", qos = ""
    package var submitted = WallTime.none, beginTime = WallTime.none
    /// Whether the job has other entries, or can get them.
    package var isPartial = false
    package var parallel: UInt32 = 0
    package var nodes = 1
    package var resources = Resources.zero
    package var gpuMillis: Int64 = 0
    package var timeLimit: TimeSpan?
    package var details: Details?

    package init() {}
  }

  package struct Details: Hashable, Sendable {
    package var scriptPath = "", stdinPath = ""
    package var outputFiles = OutputFiles.none
    package var dependencies: [ExternalDependency] = []
    package var constraints: [AttributeConstraint] = []
    package var isSingleton = false, isExclusive = false, mayRunAgain = true
    /// In MiB. 0: the memory isn't requested per CPU.
    package var memoryPerCPU: Int64 = 0
    package var processes: Int64 = 1, processCPUs: Int64 = 1

    package init() {}
  }

  package var entry: Entry
  /// The positions in the whole job.
  package var positions = 0..<0
  package var arrayIndex: UInt32 = 0
  /// 0: the entry isn't an array.
  package var arrayStep: UInt32 = 0
  /// The own number of the first task. 0: it has none.
  package var serial: UInt64 = 0
  package var state = TaskState.blocked
  package var pendingReason = PendingReason.none
  package var isStopping = false
  package var priority: Int32 = 0
  package var restarts = 0
  /// The nodes of a running task, separated by commas.
  package var nodes = ""
  package var started = WallTime.none
  /// The end of tasks that never ran.
  package var unstartedEnd: UnstartedEnd?
  /// The number under which the history has the first result. `nil`: the tasks have none.
  package var firstResult: TaskNumber?

  package init(_ entry: Entry) { self.entry = entry }
}

/// Requests one page of spans. See `StreamRecordsRequest` in the public API.
package struct SpanQuery: Hashable, Sendable {
  /// Numbers with their indices, which ascend by their starts. No indices: all tasks. `nil`: all jobs.
  package var keys: ArraySlice<TaskSelector.Indexed>?
  package var users: Set<String> = [], names: Set<String> = []
  /// `nil`: no ended tasks.
  package var since: WallTime?
  package var until = WallTime(microseconds: .max)
  package var hasDetails = false
  /// The page starts at this position, in the job of the first key, or else in the job with this number.
  package var position = 0
  package var job = JobNumber(0)

  package init() {}

  /// `ended` is `.none` for an unfinished job.
  /// `name` is `nil` if the job's tasks may have their own names.
  package func admits(user: String, name: String?, submitted: WallTime, ended: WallTime) -> Bool {
    (ended == .none || since.map { $0 <= ended } == true) && submitted < until
      && (users.isEmpty || users.contains(user))
      && (names.isEmpty || name.map { names.contains($0.lowercased()) } != false)
  }
}

package struct SpanPage: Hashable, Sendable {
  package var spans: [TaskSpan] = []
  /// The matching jobs and additions that need no further page.
  package var listedJobs: [JobNumber] = []
  /// The listed jobs that have further additions in the archive.
  package var partialJobs: [JobNumber] = []
  package var unknownKeys: [TaskSelector.Indexed] = []
  /// `nil`: this is the last page.
  package var next: SpanQuery?

  package init() {}
}
