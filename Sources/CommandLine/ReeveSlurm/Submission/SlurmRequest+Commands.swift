import ReeveAPI
import ReeveConsole
import ReeveJobFile
import ReeveModel

// The steps of `sbatch`, `srun` and `salloc`, with Slurm's errors. Later sources of options take precedence.
extension SlurmRequest {
  /// Slurm's default time between SIGTERM and SIGKILL.
  private static let grace = TimeSpan.seconds(30)
  /// The options that variables such as `SBATCH_ACCOUNT` set.
  private static let variableOptions: KeyValuePairs<String, SlurmOption> = [
    "ACCOUNT": .account, "ARRAY_INX": .array, "CONSTRAINT": .constraint, "CPUS_PER_GPU": .cpusPerGPU,
    "ERROR": .error, "EXCLUSIVE": .exclusive, "EXPORT": .export, "GPUS": .gpus, "GPUS_PER_NODE": .gpusPerNode,
    "GPUS_PER_TASK": .gpusPerTask, "GRES": .gres, "INPUT": .input, "JOB_NAME": .jobName,
    "MEM_PER_CPU": .memPerCPU, "MEM_PER_GPU": .memPerGPU, "MEM_PER_NODE": .mem, "NO_REQUEUE": .noRequeue,
    "OPEN_MODE": .openMode, "OUTPUT": .output, "PARTITION": .partition, "QOS": .qos,
    "RESERVATION": .reservation,
    "REQ_SWITCH": .switches,
    "REQUEUE": .requeue, "SIGNAL": .signal, "TIMELIMIT": .time, "WAIT": .wait,
  ]

  mutating func read(variablesWithPrefix prefix: String, except skipped: [SlurmOption] = []) throws {
    let arguments = try Self.variableOptions.compactMap { name, option -> SlurmArgument? in
      guard !skipped.contains(option), let value = try ProcessEnvironment.value(of: prefix + name) else {
        return nil
      }
      let isOff = option.needsValue ? value.isEmpty : value.meansOff
      return isOff ? nil : SlurmArgument(option, spelling: prefix + name, value: value)
    }
    try read(all: arguments)
  }

  mutating func read(words: [String]) throws {
    do {
      try read(all: try GetoptArguments<SlurmOption>(words).slurmArguments())
    } catch let error as GetoptError {
      throw SlurmError(error, status: SlurmError.optionStatus)
    }
  }

  /// Reads the options of one source.
  mutating func read(all arguments: [SlurmArgument]) throws(SlurmError) {
    guard Set(arguments.map(\.option)).intersection([.mem, .memPerCPU, .memPerGPU]).count < 2 else {
      throw SlurmError("--mem, --mem-per-cpu, and --mem-per-gpu are mutually exclusive.")
    }
    for argument in arguments {
      do throws(Refusal) { try read(argument) } catch {
        switch argument.option {
        case .array: throw SlurmError(submission: "Invalid job array specification", after: error.text)
        case .dependency: throw SlurmError(submission: "Job dependency problem", after: error.text)
        default:
          let name = argument.option.spellings[0]
          throw SlurmError("Invalid \(name) specification\n\(error.text)", status: SlurmError.optionStatus)
        }
      }
    }
  }

  /// Creates a job with one entry, which still lacks its command. `name` is the default of `--job-name`.
  func job(called name: String, on cluster: SlurmCluster) async throws -> JobSpec {
    var request = self
    var task = TaskTemplate()
    task.directory = self[.chdir]?.value
    task.grace = Self.grace
    let context = try SubmitterContext.ofProcess(
      variableChoice,
      besides: exports.names,
      directory: task.directory
    )
    task.directory = context.directory(of: task).map(Placeholders.escaping)
    task.inheritedEnvironment = context.environment
    task.umask = context.umask
    var job = JobSpec(id: JobID(""), name: self[.jobName]?.value ?? name)
    job.templates = [task]
    do {
      try request.allocation.complete()
      let inventory =
        request.needsInventory ? try await ClusterInventory(for: request, cluster.client()) : nil
      try request.apply(to: &job, submittedIn: context.directory ?? task.directory, inventory)
    } catch let refusal as Refusal { throw SlurmError(submission: refusal) }
    if let last = job.arrays.first?.runs.map(\.last).max(), last >= SlurmVariable.arraySizeMax {
      let problem =
        "index \(last) isn't below MaxArraySize (\(SlurmVariable.arraySizeMax)); use `reeve submit --array`"
      throw SlurmError(submission: "Invalid job array specification", after: problem)
    }
    for text in request.warnings { SlurmProgram.notice("warning: \(text)") }
    return job
  }

  func job(command: [String], called name: String, on cluster: SlurmCluster) async throws
    -> Reeve_Api_V1_JobSpec
  {
    Reeve_Api_V1_JobSpec(try await job(called: name, on: cluster), command: command)
  }
}
