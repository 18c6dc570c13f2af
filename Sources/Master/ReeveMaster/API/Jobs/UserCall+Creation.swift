import GRPCCore
import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveJobFile
import ReeveModel
import ReeveReplication
import ReeveRuntime
import SwiftProtobuf

// The methods of JobService that submit tasks.
extension UserCall {
  /// Larger requests wait for a pass, and are converted on a separate thread.
  private static let smallTasksMax = 1_000
  private static let smallFileBytesMax = 64 << 10

  /// Without `readsJob`, the result may have only its ID. This saves a query.
  func createJob(_ request: Reeve_Api_V1_CreateJobRequest, readsJob: Bool = true) async throws(Refusal)
    -> Reeve_Api_V1_Job
  {
    let source = try JobSource(request)
    let key = try creationKey(jobID: request.jobID, requestID: request.requestID)
    let resume = request.hasResume ? request.resume : nil
    return try await submit(source, id: request.jobID, key: key, addition: "", resume, readsJob: readsJob).job
  }

  /// Creates a job, and waits for its end.
  func runJob(_ request: Reeve_Api_V1_CreateJobRequest) async throws -> Reeve_Api_V1_Job {
    let created: Reeve_Api_V1_Job
    do throws(Refusal) { created = try await createJob(request, readsJob: false) } catch {
      throw PublicServices.status(of: error.shortened, isCreation: true)
    }
    // A dry run creates no job.
    guard !created.hasEndTime, !created.jobID.isEmpty else { return created }
    var job = created
    try await watch(job: created.jobID) { progress in
      if progress.ended != .none { job = Reeve_Api_V1_Job(progress) }
      return !job.hasEndTime
    }
    job.optionWarnings = created.optionWarnings
    if created.hasResumeReport { job.resumeReport = created.resumeReport }
    return job
  }

  func forecastNewJob(_ request: Reeve_Api_V1_CreateJobRequest) async throws -> Reeve_Api_V1_Forecast {
    guard !request.hasResume else { throw Refusal.mutuallyExclusive("resume", and: "a forecast") }
    let source = try JobSource(request)
    _ = try creationKey(jobID: request.jobID, requestID: request.requestID)
    return try await forecast(locate: { $0.field == "id" ? $0.at("job_id") : source.locate($0) }) {
      try source.read(id: request.jobID, addition: "")
    }
  }

  func addTasks(_ request: Reeve_Api_V1_AddTasksRequest) async throws(Refusal)
    -> Reeve_Api_V1_AddTasksResponse
  {
    _ = try await self.job(request.jobID)
    var message = Reeve_Api_V1_JobSpec()
    message.tasks = request.tasks
    message.hold = request.hold
    message.allowPending = request.allowPending
    if request.hasDefaults { message.defaults = request.defaults }
    if request.jobFile.isEmpty {
      guard !request.tasks.isEmpty else { throw .missing("tasks", hint: "set tasks or job_file") }
      if request.hasFileOptions { throw .mutuallyExclusive("file_options", and: "tasks") }
    } else if message != Reeve_Api_V1_JobSpec() {
      throw .mutuallyExclusive("job_file", and: "tasks, defaults, hold or allow_pending")
    }
    let addition =
      request.requestID.isEmpty
      ? try key(ofRequest: "") ?? String(UInt64.random(in: 0 ... .max), radix: 36) : request.requestID
    try JobID(addition).validate(field: "request_id")
    let options = try JobFileOptions(request.fileOptions)
    let source: JobSource =
      request.jobFile.isEmpty ? .message(message, field: "") : .file(request.jobFile, options)
    let (job, names) = try await submit(source, id: request.jobID, key: "", addition: addition, nil)
    var response = Reeve_Api_V1_AddTasksResponse()
    response.job = job
    response.taskIds = names.strings
    return response
  }

  func createJob(
    from requests: RPCAsyncSequence<Reeve_Api_V1_CreateJobFromStreamRequest, any Error>
  ) async throws -> Reeve_Api_V1_Job {
    let pass = await cluster.admitLargeJob()
    defer { pass?.release() }
    var messages = requests.makeAsyncIterator()
    guard var message = try await messages.next(), message.hasSpec else {
      throw Refusal.missing("spec", hint: "send the settings of the job in the first message")
    }
    let id = message.jobID
    let key = try creationKey(jobID: message.jobID, requestID: message.requestID)
    let resume = message.hasResume ? message.resume : nil
    var builder: JobSpecBuilder
    do throws(Refusal) { builder = try JobSpecBuilder(message.spec) } catch { throw error.below("spec") }
    try builder.append(message.tasks)
    while let next = try await messages.next() {
      try Self.check(next, follows: message)
      message = next
      try builder.append(message.tasks)
    }
    guard message.last else {
      throw Refusal.missing("last", hint: "set it in the last message of the stream")
    }
    var spec = await onThread { [builder] in builder.finish() }
    spec.id = JobID(id)
    spec.key = key
    let check = await onThread { [spec] in Result { () throws(Refusal) in try spec.validatePlaceholders() } }
    if case .failure(let refusal) = check { throw refusal.withSpecField }
    return try await submit(spec, resume) { refusal in
      refusal.field.hasPrefix("tasks") ? refusal.withSpecField : refusal.withSpecField.below("spec")
    }
  }

  private static func check(
    _ message: Reeve_Api_V1_CreateJobFromStreamRequest,
    follows previous: Reeve_Api_V1_CreateJobFromStreamRequest
  ) throws(Refusal) {
    guard !previous.last else {
      throw Refusal(
        .invalid,
        field: "last",
        "a message follows the last one",
        hint: "set last only once, at the end"
      )
    }
    let firstOnly = [
      ("spec", message.hasSpec), ("job_id", !message.jobID.isEmpty),
      ("request_id", !message.requestID.isEmpty), ("resume", message.hasResume),
    ]
    for (field, isSet) in firstOnly where isSet {
      throw Refusal(
        .invalid,
        field: field,
        "\(field) is only allowed in the first message",
        hint: "leave it out"
      )
    }
  }

  /// Validates both IDs of a new job.
  /// - Returns: the key of the submission. Empty: none.
  private func creationKey(jobID: String, requestID: String) throws(Refusal) -> String {
    if !jobID.isEmpty {
      try JobID(jobID).validate(field: "job_id")
      try JobID(jobID).validateChoice(field: "job_id")
    }
    return try key(ofRequest: requestID) ?? ""
  }

  /// - Returns: the job, and the names of the submitted tasks and arrays.
  private func submit(
    _ source: JobSource,
    id: String,
    key: String,
    addition: String,
    _ resume: Reeve_Api_V1_ResumeOptions?,
    readsJob: Bool = true
  ) async throws(Refusal)
    -> (job: Reeve_Api_V1_Job, names: PackedStrings)
  {
    let isLarge =
      switch source {
      case .message(let spec, _): spec.tasks.count > Self.smallTasksMax
      case .file(let text, let options, _, _):
        options.parameters.values.reduce(text.utf8.count) { $0 + $1.utf8.count } > Self.smallFileBytesMax
      }
    let pass = isLarge ? await cluster.admitLargeJob() : nil
    defer { pass?.release() }
    let read: @Sendable () -> Result<JobSpec, Refusal> = {
      Result { () throws(Refusal) in try source.read(id: id, addition: addition) }
    }
    var spec = try (isLarge ? await onThread(read) : read()).get()
    spec.key = key
    return (try await submit(spec, resume, readsJob: readsJob, locate: source.locate), spec.taskNames)
  }

  /// Submits a job. `locate` converts errors that name a part of its contents.
  private func submit(
    _ spec: JobSpec,
    _ resume: Reeve_Api_V1_ResumeOptions?,
    readsJob: Bool = true,
    locate: (Refusal) -> Refusal
  )
    async throws(Refusal) -> Reeve_Api_V1_Job
  {
    do throws(Refusal) {
      guard let resume else {
        let submission = try await submit(spec).value.get()
        var message = Reeve_Api_V1_Job.with { $0.jobID = submission.id.text }
        if readsJob { message = Reeve_Api_V1_Job(try await job(submission.id.text)) }
        message.optionWarnings = submission.warnings.map(\.text)
        return message
      }
      let (submission, report) = try await submit(spec, resuming: resume)
      var message = Reeve_Api_V1_Job.with { $0.state = .pending }
      if let submission { message = Reeve_Api_V1_Job(try await job(submission.id.text)) }
      message.resumeReport = report
      message.optionWarnings = submission?.warnings.map(\.text) ?? []
      return message
    } catch {
      switch error.field {
      case let field where field.hasPrefix("resume"): throw error
      case "addition", "key", "request_id": throw .reusedRequestID
      case "id", "job": throw (spec.addition.isEmpty ? error : error.forExistingJob).at("job_id")
      // The message names the input, but the core doesn't report its task.
      case "inputs": throw locate(error.at("tasks"))
      // These errors concern the master or the whole request.
      case "disk", "": throw error.at("")
      default: throw locate(error)
      }
    }
  }
}

extension SubmitterContext {
  fileprivate init(_ message: Reeve_Api_V1_Submitter) throws(Refusal) {
    guard message.directory.hasPrefix("/") else {
      throw Refusal(
        .invalid,
        field: "submitter.directory",
        "invalid directory \(message.directory.quoted)",
        hint: "use an absolute path"
      )
    }
    let variables = message.env.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }
    self.init(directory: message.directory, environment: variables.sorted { $0.name < $1.name })
    prefersSandbox = !message.uploads.isEmpty
    if message.hasUmask { umask = try TaskTemplate.checkedUmask(message.umask, field: "submitter.umask") }
  }
}

/// The description of a job in a request.
enum JobSource: Sendable {
  /// `field` is the path of the message in the request.
  case message(Reeve_Api_V1_JobSpec, field: String)
  case file(String, JobFileOptions, submitter: SubmitterContext? = nil, uploads: [String] = [])

  init(_ request: Reeve_Api_V1_CreateJobRequest) throws(Refusal) {
    guard request.hasSpec == request.jobFile.isEmpty else {
      throw request.hasSpec
        ? .mutuallyExclusive("job_file", and: "spec") : .missing("spec", hint: "set spec or job_file")
    }
    if request.hasSpec, request.hasSubmitter { throw .mutuallyExclusive("submitter", and: "spec") }
    if request.hasSpec, request.hasFileOptions { throw .mutuallyExclusive("file_options", and: "spec") }
    var options = try JobFileOptions(request.fileOptions)
    options.localFiles = LocalFiles(request.submitter.localFiles)
    let submitter = request.hasSubmitter ? try SubmitterContext(request.submitter) : nil
    let uploads = try DataName.uploads(request.submitter.uploads, field: "submitter.uploads")
    self =
      request.hasSpec
      ? .message(request.spec, field: "spec")
      : .file(request.jobFile, options, submitter: submitter, uploads: uploads)
  }

  func read(id: String, addition: String) throws(Refusal) -> JobSpec {
    switch self {
    case .message(let message, let field):
      var job: JobSpec
      do throws(Refusal) { job = try JobSpecBuilder(message, addition: addition).finish() } catch {
        throw error.below(field)
      }
      job.id = JobID(id)
      do throws(Refusal) { try job.validatePlaceholders() } catch { throw locate(error) }
      return job
    case .file(let text, let options, let submitter, let uploads):
      do throws(Refusal) {
        var job = try readJobFile(
          Array(text.utf8),
          id: id.isEmpty ? nil : JobID(id),
          addition: addition,
          user: "",
          submitter: submitter,
          options: options
        )
        // Each template gets its own list, so a small request could fill the master's memory.
        let bytes = job.templates.count * uploads.reduce(0) { $0 + $1.utf8.count }
        guard bytes <= JournalCapacity.payloadBytesMax else {
          throw Refusal(
            .tooLarge,
            field: "tasks",
            "\(job.templates.count) different tasks with \(uploads.count) uploads each are too large",
            hint: "split the job, or use fewer archives"
          )
        }
        for i in job.templates.indices where !uploads.isEmpty { job.templates[i].add(uploads: uploads) }
        return job
      } catch { throw locate(error) }
    }
  }

  /// Replaces the path of an error in a job by its path in the request.
  func locate(_ refusal: Refusal) -> Refusal {
    switch self {
    case .message(_, let field): refusal.withSpecField.below(field)
    case .file: refusal.below("job_file")
    }
  }
}
