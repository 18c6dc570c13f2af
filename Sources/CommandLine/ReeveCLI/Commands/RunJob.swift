import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

/// The job of `reeve run`.
struct RunJob: ForegroundJob {
  let job: JobSpec
  /// The directory of this machine that the task starts in, or gets a copy of. `nil`: there is none.
  let localDirectory: String?
  let isKept: Bool
  let client: ClusterClient

  /// How long a job can wait for its start without a notice.
  private static let silentQueueTime = Duration.seconds(1)
  private static let longQueueTime = Duration.seconds(30)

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
    Task {
      try await Task.sleep(for: Self.silentQueueTime)
      let task = try await client.task(TaskSelector(job: id, task: taskName), details: false)
      guard let notice = RunNotice.queue(task) else { return }
      if StandardError.isTerminal { StandardError.write("reeve: \(notice)\n") }
      try await reportReason(of: id)
    }
  }

  /// Says why the task waits, if that lasts long, or may never end by itself.
  private func reportReason(of id: JobID) async throws {
    var pause = Self.silentQueueTime
    while true {
      let explanation = try await client.explain(taskName, in: id.text)
      guard RunNotice.queue(explanation.task) != nil else { return }
      if [.failing, .held].contains(explanation.code) || pause >= Self.longQueueTime {
        return StandardError.write("reeve: job \(id) waits: \(explanation.message)\n")
      }
      try await Task.sleep(for: pause)
      pause *= 2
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
    let file = task.status == 0 ? nil : task.details.command.first.flatMap { programFile($0) }
    if let notice = RunNotice.end(of: task, file: file) { StandardError.write("reeve: \(notice)\n") }
  }

  /// Looks for a program on this machine. `nil`: no file has that name here.
  private func programFile(_ program: String) -> RunNotice.ProgramFile? {
    guard let directory = program.hasPrefix("/") ? "" : localDirectory else { return nil }
    let path = "\(directory)/\(program)"
    var info = stat()
    guard stat(path, &info) == 0, info.st_mode & S_IFMT == S_IFREG else { return nil }
    guard access(path, X_OK) == 0 else { return .notExecutable }
    guard let file = fopen(path, "re") else { return .executable }
    defer { fclose(file) }
    // The kernel reads no more of the first line.
    var head = [UInt8](repeating: 0, count: 256)
    let count = fread(&head, 1, head.count, file)
    let line = head.prefix(count).prefix { $0 != UInt8(ascii: "\n") }
    return line.starts(with: "#!".utf8) && line.last == UInt8(ascii: "\r") ? .windowsScript : .executable
  }
}
