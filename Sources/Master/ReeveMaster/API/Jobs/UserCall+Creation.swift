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

  func createJob(_ request: Reeve_Api_V1_CreateJobRequest) async throws(Refusal) -> Reeve_Api_V1_Job {
    guard request.hasSpec == request.jobFile.isEmpty else {
      throw request.hasSpec
        ? .mutuallyExclusive("job_file", and: "spec") : .missing("spec", hint: "set spec or job_file")
    }
    let key = try creationKey(jobID: request.jobID, requestID: request.requestID)
    if request.hasSpec, request.hasSubmitter { throw .mutuallyExclusive("submitter", and: "spec") }
    let submitter = request.hasSubmitter ? try SubmitterContext(request.submitter) : nil
    let uploads = try DataName.uploads(request.submitter.uploads, field: "submitter.uploads")
    let source: JobSource =
      request.hasSpec
      ? .message(request.spec, field: "spec") : .file(request.jobFile, submitter: submitter, uploads: uploads)
    let spec = try await submit(source, id: request.jobID, key: key, addition: "")
    return Reeve_Api_V1_Job(try await job(spec.id.text))
  }

  func addTasks(_ request: Reeve_Api_V1_AddTasksRequest) async throws(Refusal)
    -> Reeve_Api_V1_AddTasksResponse
  {
    _ = try await job(request.jobID)
    var message = Reeve_Api_V1_JobSpec()
    (message.tasks, message.hold, message.allowPending) = (request.tasks, request.hold, request.allowPending)
    if request.hasDefaults { message.defaults = request.defaults }
    if request.jobFile.isEmpty {
      guard !request.tasks.isEmpty else { throw .missing("tasks", hint: "set tasks or job_file") }
    } else if message != Reeve_Api_V1_JobSpec() {
      throw .mutuallyExclusive("job_file", and: "tasks, defaults, hold or allow_pending")
    }
    let addition =
      request.requestID.isEmpty ? String(UInt64.random(in: 0 ... .max), radix: 36) : request.requestID
    try JobID(addition).validate(field: "request_id")
    let source: JobSource = request.jobFile.isEmpty ? .message(message, field: "") : .file(request.jobFile)
    let spec = try await submit(source, id: request.jobID, key: "", addition: addition)
    var response = Reeve_Api_V1_AddTasksResponse()
    response.job = Reeve_Api_V1_Job(try await job(request.jobID))
    response.taskIds = spec.taskNames.strings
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
    let (id, key) = (message.jobID, try creationKey(jobID: message.jobID, requestID: message.requestID))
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
    (spec.id, spec.key) = (JobID(id), key)
    let submission = try await submit(spec) { refusal in
      refusal.field.hasPrefix("tasks") ? refusal.withSpecField : refusal.withSpecField.below("spec")
    }
    return Reeve_Api_V1_Job(try await job(submission.text))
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
      ("request_id", !message.requestID.isEmpty),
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

  /// - Returns: the submitted job, with its ID.
  private func submit(_ source: JobSource, id: String, key: String, addition: String) async throws(Refusal)
    -> JobSpec
  {
    let isLarge =
      switch source {
      case .message(let spec, _): spec.tasks.count > Self.smallTasksMax
      case .file(let text, _, _): text.utf8.count > Self.smallFileBytesMax
      }
    let pass = isLarge ? await cluster.admitLargeJob() : nil
    defer { pass?.release() }
    let read: @Sendable () -> Result<JobSpec, Refusal> = {
      Result { () throws(Refusal) in try source.read(id: id, addition: addition) }
    }
    var spec = try (isLarge ? await onThread(read) : read()).get()
    spec.key = key
    spec.id = try await submit(spec, locate: source.locate)
    return spec
  }

  /// Submits a job. `locate` converts errors that name a part of its contents.
  private func submit(_ spec: JobSpec, locate: (Refusal) -> Refusal) async throws(Refusal) -> JobID {
    do throws(Refusal) { return try await submit(spec).value.get().id } catch {
      switch error.field {
      case "id" where spec.id.text.isEmpty && error.code == .conflict, "addition", "key":
        throw .reusedRequestID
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
private enum JobSource: Sendable {
  /// `field` is the path of the message in the request.
  case message(Reeve_Api_V1_JobSpec, field: String)
  case file(String, submitter: SubmitterContext? = nil, uploads: [String] = [])

  func read(id: String, addition: String) throws(Refusal) -> JobSpec {
    switch self {
    case .message(let message, let field):
      var job: JobSpec
      do throws(Refusal) { job = try JobSpecBuilder(message, addition: addition).finish() } catch {
        throw error.below(field)
      }
      job.id = JobID(id)
      return job
    case .file(let text, let submitter, let uploads):
      do throws(Refusal) {
        var job = try readJobFile(
          Array(text.utf8),
          id: id.isEmpty ? nil : JobID(id),
          addition: addition,
          user: "",
          submitter: submitter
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
