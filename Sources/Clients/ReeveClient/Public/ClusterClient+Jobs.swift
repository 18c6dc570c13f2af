import Foundation
import GRPCCore
public import ReeveAPI
import ReeveModel
import SwiftProtobuf
import Synchronization

extension ClusterClient {
  /// The number of tasks per message. Larger jobs are sent as a stream.
  private static let chunkTasks = 1_000
  /// The streams that `run` keeps open. Each counts against the user's limit of calls.
  private static let idleStreamsMax = 16

  /// Submits a job, and returns when it is on disk. A repeated call after an outage creates no second job.
  ///
  /// As with `reeve submit`, tasks take over `PATH` and similar variables. They start in your current directory,
  /// unless they have a `directory`, uploads, inputs, outputs or a checkpoint.
  /// - Parameters:
  ///   - spec: The tasks and their settings.
  ///   - id: The ID of the job. Empty: Reeve assigns a number.
  ///   - directory: A directory to send with `upload`. Each task starts in a copy of it. `nil`: none.
  /// - Returns: The new job.
  /// - Throws: `invalid` with the wrong field, or `conflict` if you have used the ID before.
  @concurrent public func submit(
    _ spec: Reeve_Api_V1_JobSpec,
    id: String = "",
    upload directory: String? = nil
  ) async throws
    -> Reeve_Api_V1_Job
  {
    var prepared = spec
    var defaults = spec.defaults
    if let directory {
      guard defaults.directory.isEmpty else {
        let hint = "leave out the directory: tasks start in the copy"
        throw ClusterError(Refusal(.invalid, field: "upload", "defaults.directory is also set", hint: hint))
      }
      defaults.uploads += try await upload(directory)
    }
    prepare(&prepared.tasks, &defaults)
    prepared.defaults = defaults
    let spec = prepared
    guard spec.tasks.count > Self.chunkTasks else {
      return try await call {
        let request = Reeve_Api_V1_CreateJobRequest.with {
          $0.spec = spec
          $0.jobID = id
        }
        return try await $0.jobs.createJob(request, options: $0.options)
      }
    }
    return try await call { services in
      try await services.jobs.createJobFromStream(options: services.options) { writer in
        var first = Reeve_Api_V1_CreateJobFromStreamRequest()
        first.spec = spec
        first.jobID = id
        first.spec.tasks = []
        try await writer.write(first)
        for start in stride(from: 0, to: spec.tasks.count, by: Self.chunkTasks) {
          try await writer.write(.with { $0.tasks = Array(spec.tasks[start...].prefix(Self.chunkTasks)) })
        }
        try await writer.write(.with { $0.last = true })
      }
    }
  }

  /// Submits a job like `submit`, and waits until it has ended. If you cancel the calling task, the job continues.
  ///
  /// Use it for many short jobs. It reuses an open stream, which is faster than `submit` and `wait`.
  /// - Returns: The ended job. Check its `state`, because a failed job isn't an error.
  /// - Throws: `invalid` with the wrong field, or `conflict` if you have used the ID before.
  @concurrent public func run(_ spec: Reeve_Api_V1_JobSpec, id: String = "") async throws -> Reeve_Api_V1_Job
  {
    guard spec.tasks.count <= Self.chunkTasks else { return try await wait(for: submit(spec, id: id).jobID) }
    var spec = spec
    var defaults = spec.defaults
    prepare(&spec.tasks, &defaults)
    spec.defaults = defaults
    // The stream carries many jobs, so its header can't identify this one.
    let request = Reeve_Api_V1_CreateJobRequest.with {
      $0.spec = spec
      $0.jobID = id
      $0.requestID = UUID().uuidString
    }
    return try await stream { [self] services, onResponse in
      let idleStream = idleStreams.withLock { streams in
        streams.removeAll { $0.channel !== services.channel }
        return streams.popLast()
      }
      let jobs = idleStream ?? JobStream(services)
      let start = ContinuousClock.now
      // An outage is over if a master has kept the stream open. One that can't accept jobs ends it at once.
      defer { if jobs.isAccepted, ContinuousClock.now - start > .seconds(10) { onResponse() } }
      guard let job = try await jobs.run(request) else { return nil }
      idleStreams.withLock { if $0.count < Self.idleStreamsMax { $0.append(jobs) } }
      return job
    }
  }

  /// Submits the text of a job file in YAML or JSON, like `reeve submit -f`.
  ///
  /// `options` has values for its `params`, and settings for all its tasks.
  /// The other parameters and the errors are those of `submit(_:id:upload:)`.
  /// - Throws: `syntax`, `unknown-key` or `invalid` with the place in the text, or `conflict` for a used ID.
  @concurrent public func submit(
    jobFile: String,
    options: Reeve_Api_V1_JobFileOptions = .init(),
    id: String = "",
    upload directory: String? = nil
  )
    async throws -> Reeve_Api_V1_Job
  {
    let uploads: [String] = if let directory { try await upload(directory, jobFile: jobFile) } else { [] }
    let request = Reeve_Api_V1_CreateJobRequest.with {
      $0.submitter.uploads = uploads
      $0.fileOptions = options
      $0.jobFile = jobFile
      $0.jobID = id
      $0.submitter.directory = FileManager.default.currentDirectoryPath
      $0.submitter.env = inherited
    }
    return try await call { try await $0.jobs.createJob(request, options: $0.options) }
  }

  /// Adds tasks to an open job, with the same defaults as `submit`.
  /// - Returns: The IDs of the added tasks and arrays.
  /// - Throws: `not-found` for an unknown job, `conflict` if it is closed, `denied` if it isn't yours, or `invalid`
  ///   with the wrong field.
  @discardableResult
  @concurrent public func add(_ tasks: [Reeve_Api_V1_TaskSpec], to job: String) async throws -> [String] {
    var tasks = tasks
    var defaults = Reeve_Api_V1_TaskSpec()
    prepare(&tasks, &defaults)
    let request = Reeve_Api_V1_AddTasksRequest.with {
      $0.jobID = job
      $0.tasks = tasks
      $0.defaults = defaults
    }
    return try await call { try await $0.jobs.addTasks(request, options: $0.options).taskIds }
  }

  /// Returns a job with its current task counts.
  /// - Throws: `not-found` for an unknown job.
  @concurrent public func job(_ id: String) async throws -> Reeve_Api_V1_Job {
    try await call { try await $0.jobs.getJob(.with { $0.jobID = id }, options: $0.options) }
  }

  /// Returns the failed tasks of a job, grouped by their cause.
  /// - Throws: `notFound` if the job doesn't exist.
  @concurrent public func failures(of job: String) async throws -> Reeve_Api_V1_JobFailures {
    try await call { try await $0.jobs.getJobFailures(.with { $0.jobID = job }, options: $0.options) }
  }

  /// Returns all pages of the jobs that match a filter, by default the newest first.
  /// - Parameters:
  ///   - filter: The jobs to list, and their order.
  ///   - onWarning: Learns that jobs may be missing. `nil`: warnings go to standard error.
  /// - Returns: The jobs.
  /// - Throws: `invalid` with the wrong field of the filter.
  @concurrent public func jobs(
    _ filter: Reeve_Api_V1_ListJobsRequest = .init(),
    onWarning: (@Sendable (String) -> Void)? = nil
  ) async throws -> [Reeve_Api_V1_Job] {
    try await allPages { token, services in
      var request = filter
      request.pageToken = token
      let page = try await services.jobs.listJobs(request, options: services.options)
      if token.isEmpty { self.report(page.warnings, to: onWarning) }
      return (page.jobs, page.nextPageToken)
    }
  }

  /// Waits until a job has ended. Cancel the calling task to stop waiting.
  /// - Parameters:
  ///   - job: The ID of the job.
  ///   - onProgress: Gets the job now and after changes, about ten times per second at most.
  /// - Returns: The ended job. Check its `state`, because a failed job isn't an error.
  /// - Throws: `not-found` for an unknown job, and the errors of `onProgress`.
  @discardableResult
  @concurrent public func wait(
    for job: String,
    onProgress: @escaping @Sendable (Reeve_Api_V1_Job) async throws -> Void = { _ in }
  ) async throws -> Reeve_Api_V1_Job {
    try await stream { services, onResponse in
      try await services.jobs.watchJob(.with { $0.jobID = job }, options: services.options) { response in
        var endedJob: Reeve_Api_V1_Job?
        for try await job in response.messages {
          onResponse()
          try await onProgress(job)
          endedJob = job.hasEndTime ? job : nil
        }
        return endedJob
      }
    }
  }

  /// Cancels all tasks that haven't ended. Running tasks may still run when this returns.
  /// - Throws: `not-found` for an unknown job, or `denied` if you may not change it.
  @discardableResult @concurrent public func cancel(_ job: String) async throws -> Reeve_Api_V1_Job {
    try await call { try await $0.jobs.cancelJob(.with { $0.jobID = job }, options: $0.options) }
  }

  /// Runs the failed tasks again, and the tasks that never ran because of them.
  ///
  /// `change` gives the failed tasks other resources. It is rejected if a task would then fit on no node.
  /// - Throws: `not-found` for an unknown job, or `denied` if you may not change it.
  @discardableResult
  @concurrent public func retry(
    _ job: String,
    includeCancelled: Bool = false,
    includeCompleted: Bool = false,
    change: Reeve_Api_V1_ResourceChange = Reeve_Api_V1_ResourceChange()
  ) async throws
    -> Reeve_Api_V1_Job
  {
    let request = Reeve_Api_V1_RetryJobRequest.with {
      $0.jobID = job
      $0.includeCancelled = includeCancelled
      $0.includeCompleted = includeCompleted
      $0.change = change
    }
    return try await call { try await $0.jobs.retryJob(request, options: $0.options) }
  }

  /// Keeps the waiting tasks from starting until `release`.
  /// - Throws: `not-found` for an unknown job, or `denied` if you may not change it.
  @discardableResult @concurrent public func hold(_ job: String) async throws -> Reeve_Api_V1_Job {
    try await call { try await $0.jobs.holdJob(.with { $0.jobID = job }, options: $0.options) }
  }

  /// Lets the held tasks start.
  /// - Throws: `not-found` for an unknown job, or `denied` if you may not change it.
  @discardableResult @concurrent public func release(_ job: String) async throws -> Reeve_Api_V1_Job {
    try await call { try await $0.jobs.releaseJob(.with { $0.jobID = job }, options: $0.options) }
  }

  /// Changes the priority of all tasks that haven't ended. Larger is more urgent.
  /// - Throws: `not-found` for an unknown job, or `denied` if you may not change it.
  @discardableResult
  @concurrent public func setPriority(_ priority: Int32, of job: String) async throws -> Reeve_Api_V1_Job {
    let request = Reeve_Api_V1_UpdateJobRequest.with {
      $0.jobID = job
      $0.priority = priority
    }
    return try await call { try await $0.jobs.updateJob(request, options: $0.options) }
  }

  /// Closes an open job, so that it ends with its last task.
  /// - Throws: `not-found` for an unknown job, or `denied` if you may not change it.
  @discardableResult @concurrent public func close(job: String) async throws -> Reeve_Api_V1_Job {
    try await call { try await $0.jobs.closeJob(.with { $0.jobID = job }, options: $0.options) }
  }

  /// Deletes the output, files and data of an ended job. With `forget`, the job also leaves all lists.
  /// - Throws: `conflict` if the job hasn't ended or other tasks need its data, `not-found` if it is unknown or has
  ///   no files, or `denied` if you may not change it.
  @discardableResult @concurrent public func delete(_ job: String, forget: Bool = false) async throws
    -> Reeve_Api_V1_Job
  {
    try await call {
      try await $0.jobs.deleteJob(
        .with {
          $0.jobID = job
          $0.forget = forget
        },
        options: $0.options
      )
    }
  }

  /// Requests pages until the last. `page` gets a token, and returns the items and the next token.
  @concurrent package func allPages<Item: Sendable>(
    _ page: @escaping @Sendable (String, Services) async throws -> ([Item], String)
  ) async throws -> [Item] {
    var allItems = [Item]()
    var token = ""
    repeat {
      let (items, next) = try await call { [token] in try await page(token, $0) }
      allItems += items
      token = next
    } while !token.isEmpty
    return allItems
  }

  /// Adds the variables and the directory of this process.
  func prepare(_ tasks: inout [Reeve_Api_V1_TaskSpec], _ defaults: inout Reeve_Api_V1_TaskSpec) {
    func usesSandbox(_ task: Reeve_Api_V1_TaskSpec) -> Bool {
      !task.uploads.isEmpty || !task.inputs.isEmpty || !task.outputs.isEmpty || task.hasCheckpoint
    }
    defaults.inheritedEnv.merge(inherited) { explicitValue, _ in explicitValue }
    if !defaults.hasUmask, let umask = currentUmask() { defaults.umask = Int32(umask) }
    guard !defaults.hasDirectory, !usesSandbox(defaults) else { return }
    defaults.directory = FileManager.default.currentDirectoryPath
    for index in tasks.indices where !tasks[index].hasDirectory {
      if usesSandbox(tasks[index]) { tasks[index].directory = "" }
      // This tells the node that the working directory of an image takes precedence.
      if tasks[index].hasImage || defaults.hasImage { tasks[index].inheritedEnv["PWD"] = defaults.directory }
    }
  }
}
