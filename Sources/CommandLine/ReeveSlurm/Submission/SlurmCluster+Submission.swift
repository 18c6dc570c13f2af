import GRPCCore
import ReeveAPI
import ReeveClient
import ReeveJobFile
import ReeveModel
import ReeveOutput
import SwiftProtobuf

extension SlurmCluster {
  /// Returns when the job is on disk. All tries have the same request ID, so they create one job.
  func submit(_ spec: Reeve_Api_V1_JobSpec) async throws -> Reeve_Api_V1_Job {
    do {
      let job = try await call { try await $0.jobs.createJob(.with { $0.spec = spec }, options: $0.options) }
      for text in job.optionWarnings { SlurmProgram.notice("warning: \(text)") }
      return job
    } catch let refusal as Refusal {
      throw SlurmError(submission: refusal)
    }
  }

  /// Prints the forecast of the job. It has no number, so the line has 0 in its place.
  func printForecast(of job: JobSpec, command: [String]) async throws {
    let request = Reeve_Api_V1_CreateJobRequest.with { $0.spec = Reeve_Api_V1_JobSpec(job, command: command) }
    let forecast: Reeve_Api_V1_Forecast
    do {
      forecast = try await call { try await $0.jobs.forecastNewJob(request, options: $0.options) }
    } catch let refusal as Refusal { throw SlurmError(submission: refusal) }
    let task = job.templates[0]
    let style = try SlurmStyle(.scontrol)
    let partition = task[slurm: .partition]
    let start = style.time(forecast.start.likelyTime.wall.microseconds)
    let cpus = (task.resources.cpuMillis + 999) / 1_000 * Int64(task.nodes)
    let nodes = forecast.nodes.isEmpty ? "(null)" : HostList.compress(forecast.nodes)
    SlurmProgram.notice(
      "Job 0 to start at \(start) using \(cpus) processors on nodes \(nodes) in partition "
        + (partition ?? SlurmVariable.defaultPartition)
    )
    if !forecast.start.hasLikelyTime {
      forecast.sentences(at: WallTime(microseconds: style.now)).forEach(SlurmProgram.notice)
    }
  }
}

extension SlurmError {
  /// Ends Reeve's explanation with Slurm's reason.
  init(submission reason: String, after explanation: String) {
    let failure =
      SlurmProgram.name == "sbatch" ? "Batch job submission failed" : "Unable to allocate resources"
    self.init("\(explanation)\n\(failure): \(reason)")
  }

  init(submission refusal: Refusal) {
    let reason =
      switch refusal.code {
      case .unavailable: Self.timeout
      case _ where refusal.field == "partition": "Invalid partition name specified"
      case _ where refusal.field == "--account" || refusal.field.hasSuffix("role"):
        "Invalid account or account/partition combination specified"
      case .exceedsLargestNode, .noMatchingNode: "Requested node configuration is not available"
      case .unknownDependency: "Job dependency problem"
      case .denied: "Access/permission denied"
      default: "Invalid job specification"
      }
    // Only `reeve submit` has this option.
    var hint = refusal.hint.split(separator: ";").filter { !$0.contains("--allow-pending") }
    if refusal.code == .exceedsLargestNode, refusal.field.contains("gpu") {
      hint.append(" for the GPUs of several nodes, use --nodes")
    }
    self.init(submission: reason, after: "\(refusal.message)\n\(hint.joined(separator: ";"))")
  }
}

extension Reeve_Api_V1_JobSpec {
  /// Converts the settings that Slurm's options can make.
  init(_ job: JobSpec, command: [String]) {
    self.init()
    name = job.name
    role = job.role
    hold = job.isHeld
    singleton = job.isSingleton
    comment = job.notes.comment
    submitDirectory = job.notes.submitDirectory
    scriptPath = job.notes.scriptPath
    if !job.notes.notify.isEmpty { notify = Reeve_Api_V1_NotifySpec(job.notes.notify) }
    var task = Reeve_Api_V1_TaskSpec(job.templates[0])
    task.taskID = "task"
    task.command = command
    if let array = job.arrays.first {
      task.array.indices = array.runs.map { "\($0.first)-\($0.last):\($0.step)" }.joined(separator: ",")
      task.array.maxParallel = Int32(clamping: array.parallel)
    }
    task.dependencies = job.externalDependencies.map { .init(on: $0.task, of: $0.job.text, $0.kind) }
    tasks = [task]
  }
}

extension Reeve_Api_V1_TaskSpec {
  fileprivate init(_ task: TaskTemplate) {
    self.init()
    cpus = Double(task.resources.cpuMillis) / 1_000
    diskBytes = task.resources.disk
    if let bytes = task.memoryLimit { memoryBytes = bytes }
    for unit in task.placement.units { customResources[unit.name] = unit.count }
    nodes = Int32(task.nodes)
    sameRack = task.sameRack
    exclusive = task.placement.isExclusive
    constraints = task.constraints.map { rule in
      .with {
        $0.attribute = rule.attribute
        $0.values = rule.values
        $0.negated = rule.isNegated
      }
    }
    priority = task.priority
    gracePeriod = Self.duration(task.grace)
    onNodeLoss = task.onNodeLoss == .fail ? .fail : .requeue
    if let span = task.timeLimit { timeLimit = Self.duration(span) }
    if let time = task.beginTime { beginTime.seconds = time.microseconds / 1_000_000 }
    if let signal = task.warning {
      warning = .with {
        $0.signal = signal.signalName
        $0.leadTime = Self.duration(signal.before)
      }
    }
    for variable in task.environment { env[variable.name] = variable.value }
    for variable in task.inheritedEnvironment { inheritedEnv[variable.name] = variable.value }
    if let bits = task.umask { umask = Int32(bits) }
    directory = task.directory ?? ""
    appendOutput = task.outputFiles.appends
    if let path = task.outputFiles.stdout { stdoutPath = path }
    if let path = task.outputFiles.stderr { stderrPath = path }
  }

  private static func duration(_ span: TimeSpan) -> Google_Protobuf_Duration {
    Google_Protobuf_Duration(rounding: .microseconds(span.microseconds))
  }
}
