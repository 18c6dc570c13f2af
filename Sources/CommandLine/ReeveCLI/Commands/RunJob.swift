import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

/// The job of `reeve run`.
struct RunJob: ForegroundJob {
  let job: JobSpec
  let isKept: Bool
  let client: ClusterClient

  /// How long a job can wait for its start without a notice.
  private static let silentQueueTime = Duration.seconds(1)

  var id: JobID { job.id }
  var taskName: String { job.taskNames[0] }
  var hasTerminal: Bool { job.templates[0].hasTerminal }
  var hasOutputFiles: Bool { job.templates[0].outputFiles != .none }
  var forwardedSignals: [Int32] { [] }

  func forward(_ signal: Int32, to id: JobID) -> Bool { false }

  func submit() async throws -> (id: JobID, output: JobUpdates?) {
    let submitted = try await client.start(job, outputOf: taskName)
    submitted.warnings.report()
    if isKept {
      Interruption.explain("the job continues", hint: "follow it with `reeve logs -f \(submitted.id)`")
    }
    return (submitted.id, submitted.updates)
  }

  /// Tells people at a terminal that the job is queued, if it doesn't start soon.
  func reportStart(of id: JobID) {
    guard StandardError.isTerminal else { return }
    Task {
      try? await Task.sleep(for: Self.silentQueueTime)
      let task = try? await client.task(TaskSelector(job: id, task: job.taskNames[0]), details: false)
      guard let task, let notice = RunNotice.queue(task) else { return }
      StandardError.write("reeve: \(notice)\n")
    }
  }

  /// Names the nodes whose copies of an input differ, or whose part of a directory may be missing.
  private func reportDataWarnings(of id: JobID) async {
    guard !job.templates[0].inputs.allSatisfy({ DataName.isUpload($0) || DataName.isObject($0) }),
      let warnings = try? await client.job(id.text).dataWarnings
    else { return }
    for text in warnings { StandardError.notice("job \(id): \(text)") }
  }

  func reportEnd(of task: Reeve_Api_V1_Task) async {
    await reportDataWarnings(of: JobID(task.jobID))
    let hint = task.details.failureHint
    if task.reason == .exitCode, !hint.isEmpty {
      StandardError.write("reeve: exit code \(task.exitCode)\nhint: \(hint)\n")
    }
    guard ![.unspecified, .exitCode].contains(task.reason) else { return }
    let file = RunNotice.failedProgram(of: task).flatMap { programFile($0) }
    StandardError.write("reeve: \(RunNotice.end(of: task, file: file))\n")
  }

  /// Looks for a program in the directory of the task. `nil`: no file has that name here.
  private func programFile(_ program: String) -> RunNotice.ProgramFile? {
    var path = program
    if !program.hasPrefix("/") {
      guard let directory = job.templates[0].directory else { return nil }
      path = "\(directory)/\(program)"
    }
    var info = stat()
    guard stat(path, &info) == 0, info.st_mode & S_IFMT == S_IFREG else { return nil }
    return access(path, X_OK) == 0 ? .executable : .notExecutable
  }
}
