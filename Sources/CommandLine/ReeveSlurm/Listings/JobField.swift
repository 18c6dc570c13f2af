import Glibc
import ReeveAPI
import ReeveJobFile
import ReeveModel

/// A value of a job, with its names in `squeue` and `sacct`. `scontrol` uses the same names.
struct JobField: Sendable {
  /// The title in `squeue`, followed by the letter for `-o` and the names for `-O`.
  let queueNames: [String]
  /// The names in `sacct`, which are also its titles.
  let accountingNames: [String]
  /// The width in `sacct`. Negative: aligned left.
  let width: Int
  let needsDetails: Bool
  let needsForecast: Bool
  /// `nil`: the job has no such value.
  let value: @Sendable (SlurmJob, SlurmStyle) -> String?

  private init(
    _ squeue: String,
    _ sacct: String = "",
    _ width: Int = 10,
    details: Bool = false,
    forecast: Bool = false,
    _ value: @escaping @Sendable (SlurmJob, SlurmStyle) -> String?
  ) {
    queueNames = squeue.split(separator: " ").map(String.init)
    accountingNames = sacct.split(separator: " ").map(String.init)
    self.width = width
    needsDetails = details
    needsForecast = forecast
    self.value = value
  }

  /// Finds a field by a letter or a name of `squeue`.
  init(named name: String) throws {
    guard let field = Self.all.first(where: { $0.queueNames.dropFirst().hasField(name) }) else {
      throw SlurmError("Invalid job format specification: \(name)")
    }
    self = field
  }

  func text(of job: SlurmJob, _ style: SlurmStyle) -> String {
    value(job, style) ?? (style.command == .sacct ? "" : "(null)")
  }

  /// The text in the line `ID.batch` of `sacct`.
  func text(ofScriptIn job: SlurmJob, _ style: SlurmStyle) -> String {
    switch accountingNames.first ?? "" {
    case "JobID", "JobIDRaw": text(of: job, style) + ".batch"
    case "JobName": "batch"
    case "State" where job.state == .timeout: SlurmState.cancelled.name
    case let name where Self.onlyOfJobs.contains(name): ""
    default: text(of: job, style)
    }
  }

  /// The fields that Slurm leaves empty in the lines of steps.
  private static let onlyOfJobs: Set = [
    "User", "UID", "Group", "GID", "Partition", "QOS", "Comment", "WorkDir", "Reason", "DerivedExitCode",
    "Priority", "Timelimit", "TimelimitRaw", "ReqMem", "ReqTRES", "Constraints", "StdIn", "StdOut", "StdErr",
  ]

  static let all = identity + progress + times + resources

  private static let identity: [Self] = [
    Self("JOBID i JobArrayID", "JobID", -12) { job, _ in job.id },
    Self("JOBID A JobID", "JobIDRaw", -12) { job, _ in String(job.number) },
    Self("ARRAY_JOB_ID F ArrayJobID") { job, _ in String(job.record.number) },
    Self("ARRAY_TASK_ID K ArrayTaskID") { job, _ in job.indexText ?? "N/A" },
    Self("NAME j Name", "JobName") { job, _ in job.name },
    Self("USER u UserName", "User", 9) { job, _ in job.record.user },
    Self("UID U UserID", "UID", 6) { job, _ in String(getpwnam(job.record.user)?.pointee.pw_uid ?? 65_534) },
    Self("GROUP g GroupName", "Group", 9) { job, _ in
      getpwnam(job.record.user).flatMap { getgrgid($0.pointee.pw_gid) }.map {
        String(cString: $0.pointee.gr_name)
      }
    },
    Self("GROUP_ID G GroupID", "GID", 6) { job, _ in
      String(getpwnam(job.record.user)?.pointee.pw_gid ?? 65_534)
    },
    Self("ACCOUNT a Account", "Account") { job, _ in job.record.slurmAccount },
    Self("PARTITION P Partition", "Partition") { job, _ in job.partitions },
    Self("QOS q QOS", "QOS") { job, _ in job.record.slurmQOS },
    Self("CLUSTER Cluster", "Cluster") { _, _ in SlurmVariable.clusterName },
    Self("RESERVATION v Reservation", "Reservation", 20) { _, _ in nil },
    Self("", "AdminComment SystemComment WCKey") { _, _ in nil },
    Self("COMMENT k Comment", "Comment", 14) { job, _ in job.record.comment.nonEmpty },
    Self("WORK_DIR Z WorkDir", "WorkDir", 20) { job, _ in job.record.directory.nonEmpty },
    Self("COMMAND o Command", details: true) { job, _ in job.record.details.scriptPath.nonEmpty ?? "(null)" },
    Self("STDIN StdIn", "StdIn", 20, details: true) { job, _ in
      job.record.hasDetails ? job.path(job.record.details.stdinPath).nonEmpty ?? "/dev/null" : nil
    },
    Self("STDOUT StdOut", "StdOut", 20, details: true) { job, _ in
      job.path(job.record.details.stdoutPath).nonEmpty
    },
    Self("STDERR StdErr", "StdErr", 20, details: true) { job, _ in
      job.path(job.record.details.stderrPath).nonEmpty
    },
  ]

  private static let progress: [Self] = [
    Self("ST t StateCompact") { job, _ in job.state.shortName },
    Self("STATE T State", "State") { job, _ in job.state.name },
    Self("REASON r Reason", "Reason", 22) { job, _ in job.reason },
    Self("EXIT_CODE exit_code", "ExitCode", 8) { job, _ in job.exitCode },
    Self("DERIVED_EC DerivedEC", "DerivedExitCode", 15) { _, _ in "0:0" },
    Self("RESTART_COUNT RestartCnt", "Restarts", 8) { job, _ in String(job.task.restartCount) },
    // In Slurm, the priority 0 means that a job is held.
    Self("PRIORITY Q PriorityLong", "Priority") { job, _ in
      String(job.isHeld ? 0 : max(1, job.task.priority))
    },
    Self("PRIORITY p Priority") { job, _ in
      job.isHeld ? "0.0000000" : "0." + String(5_000_000 + job.task.priority)
    },
    Self("NICE y Nice") { job, _ in String(-job.task.priority) },
    Self("DEPENDENCY E Dependency", details: true) { job, _ in job.dependencyText.nonEmpty },
    Self("REQUEUE Requeue", details: true) { job, _ in
      job.record.hasDetails ? (job.record.details.mayRequeue ? "1" : "0") : nil
    },
    Self("NODELIST N NodeList", "NodeList", 15) {
      $0.nodeList.nonEmpty ?? ($1.command == .sacct ? "None assigned" : "")
    },
    Self("NODELIST(REASON) R ReasonList") { job, _ in job.reason == "None" ? job.nodeList : "(\(job.reason))"
    },
    Self("EXEC_HOST B BatchHost") { job, style in
      job.nodes.first.map { job.hosts[$0] ?? $0 } ?? (style.command == .squeue ? "n/a" : nil)
    },
    Self("REQ_NODES n ReqNodes", details: true) { $0.nodeList(after: "node=", $1) },
    Self("EXC_NODES x ExcNodes", details: true) { $0.nodeList(after: "node!=", $1) },
    Self("FEATURES f Feature", "Constraints", 19, details: true) { job, _ in
      let features = job.record.details.constraints.filter { $0.hasSuffix("=yes") && !$0.contains("!=") }
      return features.map { $0.dropLast("=yes".count) }.joined(separator: "&").nonEmpty
    },
    Self("OVER_SUBSCRIBE h OverSubscribe", details: true) { job, _ in
      job.record.details.exclusive ? "NO" : "OK"
    },
    Self("SCHEDNODES Y SchedNodes", forecast: true) { job, _ in HostList.compress(job.forecast.nodes).nonEmpty
    },
  ]

  private static let times: [Self] = [
    Self("SUBMIT_TIME V SubmitTime", "Submit", 19) { $1.time($0.record.createMicros) },
    Self("ELIGIBLE_TIME EligibleTime", "Eligible", 19) {
      $1.time(max($0.record.createMicros, $0.record.beginMicros))
    },
    Self("START_TIME S StartTime", "Start", 19, forecast: true) { job, style in
      if job.forecast.startMicros > 0 { return style.time(max(job.forecast.startMicros, style.now)) }
      if job.state == .pending, job.record.beginMicros > style.now, style.command != .sacct {
        return style.time(job.record.beginMicros)
      }
      return style.time(job.task.startMicros > 0 ? job.task.startMicros : job.task.endMicros)
    },
    Self("END_TIME e EndTime", "End", 19, forecast: true) { job, style in
      let task = job.task
      let limit = job.record.timeLimitMicros
      if job.forecast.startMicros > 0, limit > 0 {
        return style.time(max(job.forecast.startMicros, style.now) + limit)
      }
      guard job.state == .running, style.command != .sacct else { return style.time(task.endMicros) }
      guard limit > 0 else { return style.command == .squeue ? "NONE" : "Unknown" }
      return style.time(task.startMicros + limit)
    },
    Self("TIME M TimeUsed", "Elapsed") { $1.duration($0.elapsed(at: $1.now)) },
    Self("", "ElapsedRaw") { String($0.elapsed(at: $1.now) / 1_000_000) },
    Self("TIME_LIMIT l TimeLimit", "Timelimit") { $0.limit($1.duration) },
    Self("", "TimelimitRaw") { job, _ in job.limit { String(($0 + 59_999_999) / 60_000_000) } },
    Self("TIME_LEFT L TimeLeft") { job, style in
      job.limit { style.duration(max(0, $0 - job.elapsed(at: style.now))) }
    },
    Self("", "TotalCPU") { $1.cpuTime($0.task.cpuMicros) },
    Self("", "CPUTime") { $1.duration($0.elapsed(at: $1.now) &* $0.cpus) },
    Self("", "CPUTimeRAW") { String($0.elapsed(at: $1.now) / 1_000_000 * $0.cpus) },
  ]

  private static let resources: [Self] = [
    Self("NODES D NumNodes", "NNodes ReqNodes", 8) { job, _ in String(job.record.nodeCount) },
    Self("CPUS C NumCPUs", "AllocCPUS NCPUS ReqCPUS") { job, _ in String(job.cpus) },
    Self("", "AllocNodes") { job, _ in String(job.nodes.count) },
    Self("MIN_CPUS c MinCpus") { job, _ in String(job.cpusPerNode) },
    Self("TASKS NumTasks", "NTasks", 8, details: true) { job, _ in
      job.record.hasDetails ? String(job.record.details.processCount) : nil
    },
    Self("CPUS_PER_TASK cpus-per-task", details: true) { job, _ in
      job.record.hasDetails ? String(job.record.details.processCpus) : nil
    },
    Self("MIN_MEMORY m MinMemory") { $1.size($0.record.memoryBytes) },
    Self("", "ReqMem") { $1.size($0.memoryBytes) },
    Self("", "MaxRSS") {
      $0.state.hasEnded && $0.task.startMicros > 0 ? $1.size($0.task.peakMemoryBytes, in: "K") : nil
    },
    // Slurm leaves these empty in the line of a job, too.
    Self("", "AveCPU AveRSS AveVMSize MaxVMSize MaxDiskRead MaxDiskWrite") { _, _ in nil },
    Self("TRES_PER_NODE b tres-per-node Gres") {
      $0.gpusPerNode > 0 ? "gres/gpu:\($0.gpusPerNode)" : $1.command == .squeue ? "N/A" : nil
    },
    Self("TRES_ALLOC tres-alloc tres", "ReqTRES") { $0.resourceList($1) },
    Self("MIN_MEMORY_CPU MinMemoryCPU", details: true) { job, style in
      job.record.details.memoryBytesPerCpu > 0 ? style.size(job.record.details.memoryBytesPerCpu) : nil
    },
    Self("ALLOC_TRES AllocTRES", "AllocTRES") { $0.task.startMicros > 0 ? $0.resourceList($1) : nil },
  ]
}

extension SlurmJob {
  fileprivate var nodeList: String { record.nodeCount == 1 ? task.nodes : HostList.compress(nodes) }
  fileprivate var gpusPerNode: Int64 { Int64(record.gpus.rounded(.up)) }
  fileprivate var memoryBytes: Int64 {
    Int64(min(Double(record.memoryBytes) * Double(record.nodeCount), 0x1p62))
  }

  fileprivate var dependencyText: String {
    guard state == .pending else { return "" }
    let all = record.details.dependencies
    let words = all.map(\.slurmText) + (record.details.singleton ? ["singleton"] : [])
    return words.map { $0 + "(unfulfilled)" }.joined(
      separator: all.contains(where: \.alternative) ? "?" : ","
    )
  }

  /// The nodes of the constraint with a prefix.
  fileprivate func nodeList(after prefix: String, _ style: SlurmStyle) -> String? {
    let lists = record.details.constraints.filter { $0.hasPrefix(prefix) }.map {
      String($0.dropFirst(prefix.count))
    }
    return HostList.compress(lists.splitAtCommas).nonEmpty ?? (style.command == .squeue ? "" : nil)
  }

  fileprivate func limit(_ text: (Int64) -> String) -> String {
    record.timeLimitMicros > 0 ? text(record.timeLimitMicros) : "UNLIMITED"
  }

  fileprivate func resourceList(_ style: SlurmStyle) -> String {
    let gpus = gpusPerNode > 0 ? "gres/gpu=\(gpusPerNode * Int64(record.nodeCount))," : ""
    return "billing=\(cpus),cpu=\(cpus),\(gpus)mem=\(style.size(memoryBytes)),node=\(record.nodeCount)"
  }
}

extension Reeve_Api_V1_Dependency {
  fileprivate var slurmText: String {
    let kind =
      switch condition {
      case .started: "after"
      case .failed, .unsuccessful: "afternotok"
      case .ended: "afterany"
      default: each ? "aftercorr" : "afterok"
      }
    return "\(kind):\(jobID.replacing(".", with: "_"))" + (taskID == "*" ? "_*" : "")
  }
}

extension Collection {
  var nonEmpty: Self? { isEmpty ? nil : self }
}

extension Sequence<String> {
  /// Whether these names of a field include one. The case matters only for single letters.
  func hasField(_ name: String) -> Bool {
    contains { name.utf8.count == 1 ? $0 == name : strcasecmp($0, name) == 0 }
  }
}
