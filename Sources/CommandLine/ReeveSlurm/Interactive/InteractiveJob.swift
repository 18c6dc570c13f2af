import Foundation
import GRPCCore
import ReeveAPI
import ReeveClient
import ReeveConsole
import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

/// The job of `srun` or `salloc`. It ends with this process.
struct InteractiveJob: ForegroundJob {
  enum Kind { case step, allocation }

  private var spec: Reeve_Api_V1_JobSpec
  private let kind: Kind
  private let isQuiet: Bool
  private let cluster: SlurmCluster
  private let watchdog: JobWatchdog
  private let hasStarted = LatestValue<Bool>()
  private let wasInterrupted = LatestValue<Bool>()

  /// How long a job can wait for its start without a notice.
  private static let silentQueueTime = Duration.seconds(2)
  /// How long a signal waits for the start, because the command runs before the master knows it.
  private static let startReportDelayMax = Duration.seconds(5)

  let id = JobID("")
  let hasOutputFiles = false
  let forwardedSignals = [SIGUSR1, SIGUSR2, SIGALRM, SIGQUIT]
  var taskName: String { spec.tasks[0].taskID }
  var hasTerminal: Bool { spec.terminal }

  init(
    _ request: SlurmRequest,
    command: [String],
    called name: String,
    kind: Kind,
    isQuiet: Bool,
    on cluster: SlurmCluster
  ) async throws {
    spec = try await request.job(command: command.map(Placeholders.escaping), called: name, on: cluster)
    // Another attempt would repeat output that the caller has read already.
    spec.tasks[0].onNodeLoss = .fail
    self.kind = kind
    self.isQuiet = isQuiet
    self.cluster = cluster
    watchdog = try JobWatchdog()
  }

  /// - Returns: the exit status.
  func run(inTerminal: Bool, readsInput: Bool) async throws -> Int32 {
    let input = readsInput && !inTerminal ? try StandardInput.head() : StandardInput.InputHead()
    var job = self
    job.spec.terminal = inTerminal
    if input.isWhole {
      job.spec.tasks[0].stdin = Data(input.bytes)
    } else {
      job.spec.tasks[0].streamStdin = true
    }
    return try await RunSession(job, input, keepsJob: false, try await cluster.client()).perform()
  }

  func submit() async throws -> (id: JobID, output: JobUpdates?) {
    let job = try await cluster.submit(spec)
    watchdog.watch(job.jobID)
    return (JobID(job.jobID), nil)
  }

  func reportStart(of id: JobID) async throws {
    let queueNotice = Task {
      try await Task.sleep(for: Self.silentQueueTime)
      if kind == .allocation { notice("Pending job allocation \(id)") }
      notice("job \(id) queued and waiting for resources")
    }
    let hasRun = try await awaitStart(of: id)
    queueNotice.cancel()
    guard hasRun else { return }
    hasStarted.value = true
    if case .success = await queueNotice.result { notice("job \(id) has been allocated resources") }
    if kind == .allocation { notice("Granted job allocation \(id)") }
  }

  /// `false`: the job has ended without a start.
  private func awaitStart(of id: JobID) async throws -> Bool {
    try await cluster.client().stream { services, onResponse -> Bool? in
      try await services.tasks.watchTasks(.with { $0.jobID = id.text }, options: services.options) {
        response in
        for try await batch in response.messages {
          onResponse()
          if batch.tasks.contains(where: \.hasRun) { return true }
        }
        return false
      }
    }
  }

  private func startsSoon(_ id: JobID) async -> Bool {
    if hasStarted.value == true { return true }
    let start = Task { try await awaitStart(of: id) }
    Task {
      try? await Task.sleep(for: Self.startReportDelayMax)
      start.cancel()
    }
    return (try? await start.value) ?? false
  }

  /// The first Ctrl-C goes to the command, and the second one cancels the job.
  func forward(_ signal: Int32, to id: JobID) async -> Bool {
    let isFirstInterrupt = signal == SIGINT && kind == .step && !hasTerminal && wasInterrupted.value == nil
    if forwardedSignals.contains(signal) {
      guard await startsSoon(id) else { return false }
    } else {
      guard isFirstInterrupt, hasStarted.value == true else { return false }
    }
    if isFirstInterrupt {
      wasInterrupted.value = true
      notice("interrupt (one more to abort)")
    }
    let request = Reeve_Api_V1_SignalTasksRequest.with {
      $0.selectors = [.with { $0.jobID = id.text }]
      $0.signal = "\(signal)"
      $0.target = kind == .step ? .steps : .command
    }
    do { _ = try await cluster.call { try await $0.tasks.signalTasks(request, options: $0.options) } } catch {
      SlurmError(describing: error).report()
    }
    return true
  }

  func reportEnd(of task: Reeve_Api_V1_Task) {
    watchdog.dismiss()
    let problem: String? =
      switch task.reason {
      case .unspecified: nil
      case .exitCode: kind == .step ? "Exited with exit code \(task.exitCode)" : nil
      case .signal: String(cString: strsignal(-task.status))
      default: [task.failure.code, task.details.message].filter { !$0.isEmpty }.joined(separator: ": ")
      }
    if let problem { SlurmProgram.notice("error: job \(task.jobID): \(problem)") }
    if kind == .allocation, task.hasRun { notice("Relinquishing job allocation \(task.jobID)") }
  }

  private func notice(_ text: String) { if !isQuiet { SlurmProgram.notice(text) } }
}
