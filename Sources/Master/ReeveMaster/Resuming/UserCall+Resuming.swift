import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveReplication
import ReeveRuntime
import SwiftProtobuf

// Submits jobs that reuse the results of earlier ones.
extension UserCall {
  typealias ResumeReport = Reeve_Api_V1_ResumeReport

  /// The reasons must fit into one message.
  private static let reasonsMax = 10_000

  /// Compares both jobs, links the reused outputs into the new data set, and only then submits the job.
  /// - Returns: no submission after a dry run.
  func submit(_ requested: JobSpec, resuming options: Reeve_Api_V1_ResumeOptions) async throws(Refusal)
    -> (submission: Submission?, report: ResumeReport)
  {
    var spec = try permit.admit(requested)
    try spec.validate()
    // If an answer was lost, the ID already names the new job.
    if !options.dryRun, let known = await cluster.copies(.key(spec.key)).first {
      if spec.id.text.isEmpty, !known.spec.id.isNumber { spec.id = known.spec.id }
      return (try await submit(spec).value.get(), ResumeReport(known.spec))
    }
    let old = try await resumableJob(options.jobID, for: spec)
    if spec.id.text.isEmpty, !old.spec.id.isNumber { spec.id = old.spec.id }
    let jobWithSameID = await cluster.copies(.job(spec.qualifiedID)).first
    if jobWithSameID != nil, spec.id != old.spec.id { _ = try await endedJob(spec.id.text, of: spec.user) }
    let (plan, survey) = try await plan(spec, resuming: old, rerun: options.rerun)
    spec.files = plan.files
    var report = ResumeReport(spec)
    report.warnings = plan.warnings
    guard !options.dryRun else {
      report.reasons = plan.explanations(limit: Self.reasonsMax).map { explanation in
        .with { ($0.taskID, $0.reason) = explanation }
      }
      return (nil, report)
    }
    let fileID = spec.id.fileID(serial: UInt64.random(in: 1 << 40..<1 << 60))
    spec.files.id = fileID
    do throws(Refusal) {
      spec.files.keptIDs = try await survey.link(plan.attempts, into: fileID)
      let submission = try await runtime.submit(spec, by: permit).value.get()
      if let jobWithSameID {
        report.renamedJobID = await cluster.copies(.number(jobWithSameID.number)).first?.spec.id.text ?? ""
      }
      return (submission, report)
    } catch {
      _ = try? await runtime.deleteFiles(named: [fileID])
      throw error
    }
  }

  private func plan(_ spec: JobSpec, resuming old: JobCopy, rerun: [String]) async throws(Refusal) -> (
    ResumePlan, FileSurvey
  ) {
    let (draft, inputs) = try await onThread {
      Result { () throws(Refusal) in try ResumePlan(spec, resuming: old, rerun: rerun) }.map {
        ($0, $0.foreignInputs)
      }
    }.get()
    var jobs: [JobID: [JobCopy]] = [:]
    for id in Set(spec.externalDependencies.map(\.job) + inputs.map { JobID($0.set) }) {
      jobs[id] = try await allParts(of: id.qualified(by: spec.user))
      // `nightly.17` is a task of the job `nightly`.
      if jobs[id]?.isEmpty == true, let indexed = TaskSelector.indexed(id.text),
        !inputs.contains(where: { $0.set == id.text })
      {
        jobs[id] = try await allParts(of: JobID(indexed.name).qualified(by: spec.user))
      }
    }
    var storedNames: [DataName: DataName] = [:]
    var origins: [String: [String: [AttemptID]]] = [:]
    for name in inputs {
      guard let job = jobs[JobID(name.set)]?.first else {
        // The set is a shared directory, unless the files of another user's job have its name.
        let other = await runtime.queryCore(runtime.copies) { .copiesWanted($0, .job(JobID(name.set))) }.value
          .first
        if let other, other.spec.fileID.text == name.set {
          try caller.authorize(.readJob, on: other.spec.id, of: other.user)
        }
        storedNames[name] = name
        continue
      }
      try caller.authorize(.readJob, on: job.spec.id, of: job.user)
      if origins[name.set] == nil { origins[name.set] = await fileOrigins(in: jobs[JobID(name.set)] ?? []) }
      // With several writers, the reader runs again.
      guard let attempts = origins[name.set]?[name.path], attempts.count == 1 else { continue }
      storedNames[name] = try DataName(set: job.spec.fileID.text, path: name.path).bound(to: attempts[0])
    }
    let survey = try await FileSurvey(of: old.spec, inputs: Array(storedNames.values), in: runtime)
    var evidence = survey.evidence
    evidence.digests = storedNames.compactMapValues { survey.digests[$0] }
    evidence.jobs = jobs
    evidence.result = { [history = runtime.history] in history.result(of: $0) }
    if spec.templates.contains(where: \.hasImage), case .nodes(let nodes) = await runtime.answer(.images) {
      evidence.images = nodes.flatMap { $0.status.images ?? [] }
    }
    return await onThread { [evidence] in
      var plan = draft
      plan.check(evidence)
      return (plan, survey)
    }
  }

  /// Empty: the job doesn't exist.
  private func allParts(of id: JobID) async throws(Refusal) -> [JobCopy] {
    var parts = await cluster.copies(.job(id, limit: 1))
    guard let head = parts.first, head.spec.isOpen else { return parts }
    var pages = PartPages(of: try await job(id.text), call: self)
    while let page = try await pages.next() { parts += page.filter { $0.number != head.number } }
    return parts
  }

  /// The attempts that have written each path for the completed tasks of a job.
  private func fileOrigins(in parts: [JobCopy]) async -> [String: [AttemptID]] {
    await onThread { [history = runtime.history] in
      var origins: [String: [AttemptID]] = [:]
      for part in parts {
        for i in 0..<part.layout.count where part.states[i] == .succeeded {
          let task = part.spec.files.origin(of: i) ?? TaskNumber(part.firstTask.rawValue + UInt64(i))
          for file in history.result(of: task)?.detail?.outputs.files ?? [] {
            origins[file.path, default: []].append(file.origin)
          }
        }
      }
      return origins
    }
  }

  private func resumableJob(_ id: String, for spec: JobSpec) async throws(Refusal) -> JobCopy {
    guard !id.isEmpty else { throw .missing("resume.job_id") }
    guard !spec.isOpen, spec.addition.isEmpty else {
      throw Refusal(
        .invalid,
        field: "resume",
        "an open job can't resume another job",
        hint: "leave out --open and --job"
      )
    }
    let old = try await endedJob(id, of: spec.user)
    let keptUntil = try await job(id).keptUntil
    guard !old.spec.files.isDeleted, keptUntil > WallTime.machine else {
      throw Refusal(
        .conflict,
        field: "resume.job_id",
        "the files of job \(id.quoted) \(old.spec.files.isDeleted ? "were deleted" : "have expired")",
        hint: "submit the job without --resume, and with another --id"
      )
    }
    return old
  }

  /// Finds a job that may give its results or its ID to a new job of this user.
  private func endedJob(_ id: String, of user: String) async throws(Refusal) -> JobCopy {
    func refusal(_ code: Refusal.Code, _ problem: String, hint: String) -> Refusal {
      Refusal(code, field: "resume.job_id", "job \(id.quoted) \(problem)", hint: hint)
    }
    guard let job = await cluster.copies(.job(JobID(id))).first else {
      throw refusal(.notFound, "not found", hint: "list all jobs with `reeve ps --all`")
    }
    let newJob = "submit the job without --resume, and with another --id"
    guard job.user == user else {
      throw refusal(.denied, "belongs to \(job.user.quoted), and you are \(user.quoted)", hint: newJob)
    }
    guard !job.spec.isOpen else {
      throw refusal(.conflict, "was created as an open job, so it can't be resumed", hint: newJob)
    }
    guard job.ended != .none else {
      throw refusal(
        .conflict,
        "hasn't ended",
        hint: "wait for it with `reeve wait \(id)`, or stop it with `reeve cancel \(id)`"
      )
    }
    return job
  }
}

extension Reeve_Api_V1_ResumeReport {
  fileprivate init(_ spec: JobSpec) {
    self.init()
    reusedTaskCount = Int64(spec.files.reusedCount)
    runTaskCount = Int64(spec.count) - reusedTaskCount
  }
}
