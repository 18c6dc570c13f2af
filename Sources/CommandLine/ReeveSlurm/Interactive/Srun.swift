import ReeveRuntime
import Foundation
import ReeveAPI
import ReeveClient
import ReeveConsole
import ReeveJobFile
import ReeveModel
import SwiftProtobuf

/// Runs a step: in the enclosing job, in the job of `--jobid`, or in a new one.
///
/// Only `reeve-step` starts the processes. This command brings it to the job's first node.
enum Srun: SlurmCommand {
  /// The options that a new job leaves to its step.
  enum StepOption: String, GetoptOption {
    case jobID = "jobid="
    case input = "input|i="
    case output = "output|o="
    case error = "error|e="
    case openMode = "open-mode="
    case label = "label|l"
    case unbuffered = "unbuffered|u"
    case mpi = "mpi="
    case distribution = "distribution|m="
    case relative = "relative|r="
    case cpuBind = "cpu-bind|cpu_bind="
    case gpuBind = "gpu-bind="
    case killOnBadExit = "kill-on-bad-exit|K?"
    case wait = "wait|W="
    case preserveEnv = "preserve-env|E"
    case quiet = "quiet|Q"
    case disableStatus = "disable-status|X"
    case quitOnInterrupt = "quit-on-interrupt"
    case testOnly = "test-only"
    case pty, overlap, exact, whole
  }

  typealias Option = AllocationOption<StepOption>
  static let usage = "[OPTIONS] COMMAND [ARGUMENT...]"
  static let startsProgram = true

  static func delegate(_ words: [String]) throws {
    let mayLeaveJob = words.contains { $0.hasPrefix("--jobi") }
    if EnclosingJob.commands != nil && !mayLeaveJob || words == ["--mpi=list"] { try becomeStep(words) }
  }

  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32 {
    guard !arguments.has(.specific(.testOnly)) else {
      let job = try await request(of: arguments).job(called: "srun", on: cluster)
      try await cluster.printForecast(
        of: job,
        command: ["srun"] + arguments.operands.map(Placeholders.escaping)
      )
      return 0
    }
    guard let program = arguments.operands.first else {
      throw SlurmError(verbatim: "srun: fatal: No command given to execute.")
    }
    let command = ["--"] + arguments.operands
    let step = arguments.words { $0 != .specific(.jobID) } + command
    let id = arguments[.specific(.jobID)]
    if EnclosingJob.commands != nil, id == nil || id == EnclosingJob.variable("SLURM_JOB_ID") {
      try becomeStep(step)
    }
    let hasTerminal = arguments.has(.specific(.pty)) && isatty(STDIN_FILENO) == 1
    // Other values name a file, or no input.
    let readsInput = arguments[.specific(.input)].map { $0 == "all" || Int($0) != nil } ?? true
    if let id {
      var start = try await runningTask(id, on: cluster)
      start.command = ["srun"] + step
      return try await RemoteCommand(
        try await cluster.client(),
        hasTerminal: hasTerminal,
        readsInput: readsInput
      )
      .perform(start)
    }
    let job = try await InteractiveJob(
      request(of: arguments),
      command: ["srun"] + arguments.words { !$0.describesJob } + command,
      called: String(program.split(separator: "/").last ?? ""),
      kind: .step,
      isQuiet: arguments.has(.specific(.quiet)),
      on: cluster
    )
    return try await job.run(inTerminal: hasTerminal, readsInput: readsInput)
  }

  private static func request(of arguments: GetoptArguments<Option>) throws -> SlurmRequest {
    var request = SlurmRequest()
    // For `srun`, these names mean something else, or nothing.
    try request.read(
      variablesWithPrefix: "SLURM_",
      except: [.array, .error, .export, .input, .openMode, .output, .wait]
    )
    try request.read(words: arguments.words(where: \.describesJob))
    return request
  }

  private static func runningTask(_ text: String, on cluster: SlurmCluster) async throws
    -> Reeve_Api_V1_ExecStart
  {
    let problem = "Unable to confirm allocation for job \(text)"
    guard let id = SlurmJobID(text) else { throw SlurmError("\(problem): Invalid job id specified") }
    var selection = SlurmSelection()
    selection.ids = [id]
    let jobs = try await selection.jobs(in: try await cluster.client())
    guard let job = jobs.first else { throw SlurmError("\(problem): Invalid job id specified") }
    guard jobs.count == 1 else {
      throw SlurmError("\(problem): it is an array; name one element, such as \(job.id)")
    }
    guard job.state == .running else { throw SlurmError("\(problem): Job is not running") }
    return .with {
      $0.jobID = job.record.jobID
      $0.taskID = job.selector.taskID
    }
  }

  private static func becomeStep(_ words: [String]) throws -> Never {
    let beside = Executable.directory
    let programs = (EnclosingJob.commands.map { ["\($0)/srun"] } ?? []) + ["\(beside)/reeve-step"]
    // The threads of Swift block signals, and this process ignores SIGPIPE. The ranks would inherit both.
    signal(SIGPIPE, SIG_DFL)
    var none = sigset_t()
    sigemptyset(&none)
    pthread_sigmask(SIG_SETMASK, &none, nil)
    for program in programs { execv(program, (["srun"] + words).map { strdup($0) } + [nil]) }
    throw SlurmError("can't start \(beside)/reeve-step; install all programs of Reeve in one directory")
  }
}
