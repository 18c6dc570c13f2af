import GRPCCore
import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

/// The methods of JobService for schedules.
enum ScheduleMethods {
  private typealias Method = Reeve_Api_V1_JobService.Method
  private typealias Request = Reeve_Api_V1_ScheduleRequest

  static let all: [PublicMethod] = [
    .unary(Method.SetSchedule.descriptor, .submit) { (request: Reeve_Api_V1_SetScheduleRequest, call) in
      try await call.setSchedule(request)
    },
    .unary(Method.ListSchedules.descriptor, .submit) { (request: Reeve_Api_V1_ListSchedulesRequest, call) in
      try await buildPage { try await call.listSchedules(request) }
    },
    .unary(Method.GetSchedule.descriptor, .submit) { (request: Request, call) in
      try await buildPage { try await call.schedule(call.key(ofSchedule: request.name), withJob: true) }
    },
    setPaused(true, Method.PauseSchedule.descriptor), setPaused(false, Method.ResumeSchedule.descriptor),
    .unary(Method.RunSchedule.descriptor, .submit) { (request: Request, call) in
      let key = try call.key(ofSchedule: request.name, needsOwner: true)
      let serial = try await call.perform(.schedule(.run(key)), fields: ["overlap": "name"])
      return Reeve_Api_V1_Job(try await call.job(String(serial)))
    },
    .unary(Method.DeleteSchedule.descriptor, .submit) { (request: Request, call) in
      try await call.perform(.schedule(.remove(call.key(ofSchedule: request.name))))
      return Reeve_Api_V1_DeleteScheduleResponse()
    },
  ]

  private static func setPaused(_ isPaused: Bool, _ descriptor: MethodDescriptor) -> PublicMethod {
    .unary(descriptor, .submit) { (request: Request, call) in
      let key = try call.key(ofSchedule: request.name)
      try await call.perform(.schedule(.setPaused(key, isPaused)))
      return try await call.schedule(key)
    }
  }
}

extension UserCall {
  /// Resolves `NAME` or `USER@NAME`, and checks the owner. Not even operators submit jobs as another user.
  fileprivate func key(ofSchedule text: String, needsOwner: Bool = false) throws(Refusal) -> JobSchedule.Key {
    let id = JobID(text)
    do throws(Refusal) { try id.plain.validate() } catch {
      throw Refusal(.invalid, field: "name", "invalid schedule name \(text.quoted)", hint: error.hint)
    }
    let owner = id.owner ?? caller.user
    guard owner == caller.user || caller.ownsAllJobs && !needsOwner else {
      let problem = "schedule \(text.quoted) belongs to \(owner.quoted), and you are \(caller.user.quoted)"
      let refusal = Refusal(.denied, field: "name", problem, hint: "ask its owner")
      permit.record("schedule", object: text.quoted, refusal: refusal)
      throw refusal
    }
    return JobSchedule.Key(user: owner, name: id.plain.text)
  }

  fileprivate func setSchedule(_ request: Reeve_Api_V1_SetScheduleRequest) async throws
    -> Reeve_Api_V1_Schedule
  {
    let key = try key(ofSchedule: request.name, needsOwner: true)
    let source: JobSource
    do throws(Refusal) { source = try JobSource(scheduling: request.job) } catch { throw error.below("job") }
    let old = try await schedules(from: key, limit: 1, runs: 0).first { $0.schedule.key == key }
    // Even a small job file can expand to a large job.
    let pass = await cluster.admitLargeJob()
    let result = await onThread {
      Result { () throws(Refusal) in try read(request, source, as: key, over: old) }
    }
    pass?.release()
    var view = try result.get()
    if request.hasPreviewTime {
      view.schedule.handledUntil = try WallTime(request.previewTime, field: "preview_time")
      return Reeve_Api_V1_Schedule(view, for: caller, isBrief: false)
    }
    runtime.post(.callerSeen(caller))
    do throws(Refusal) { try await perform(.schedule(.set(view.schedule, view.rules))) } catch {
      throw ["", "disk", "request_id"].contains(error.field) ? error : source.locate(error).below("job")
    }
    return try await schedule(key)
  }

  private func read(
    _ request: Reeve_Api_V1_SetScheduleRequest,
    _ source: JobSource,
    as key: JobSchedule.Key,
    over old: ScheduleView?
  )
    throws(Refusal) -> ScheduleView
  {
    let cron = try CronLine(request.cron)
    let rules =
      try request.timeZone.isEmpty ? old?.rules ?? ZoneRules.utc : ZoneRules(loading: request.timeZone)
    var job: JobSpec
    do throws(Refusal) { job = try permit.admit(source.read(id: request.job.jobID, addition: "")) } catch {
      throw error.below("job")
    }
    if job.name.isEmpty { job.name = key.name }
    job.label(asRunOf: key.name)
    // They describe the files of today, and not those of a run.
    job.localFiles = LocalFiles()
    var schedule = JobSchedule(name: key.name, cron: cron, zone: rules.name, job: job)
    schedule.overlap =
      JobSchedule.Overlap(rawValue: request.overlap.rawValue) ?? old?.schedule.overlap ?? .skip
    schedule.catchUp = request.hasCatchUp ? nil : old?.schedule.catchUp
    schedule.isRestricted = !caller.ownsAllJobs
    if request.catchUp != Google_Protobuf_Duration() {
      let span = try TimeSpan(request.catchUp, field: "catch_up")
      try CredentialRecord.validate(lifetime: span, field: "catch_up")
      schedule.catchUp = span
    }
    do throws(Refusal) { try schedule.validateJob() } catch { throw source.locate(error).below("job") }
    return ScheduleView(schedule, rules)
  }

  private func schedules(from key: JobSchedule.Key, limit: Int, runs: Int) async throws -> [ScheduleView] {
    try await fetch(.schedules(from: key, limit: limit, runs: runs)) {
      if case .schedules(let views) = $0 { views } else { nil }
    }
  }

  fileprivate func schedule(_ key: JobSchedule.Key, withJob: Bool = false) async throws
    -> Reeve_Api_V1_Schedule
  {
    guard let view = try await schedules(from: key, limit: 1, runs: .max).first, view.schedule.key == key
    else { throw Refusal(unknown: key) }
    var message = await describe(view, isBrief: false)
    if withJob,
      let job = try? Reeve_Api_V1_GetJobSpecResponse([view.schedule.job], forOwner: key.user == caller.user)
    {
      message.spec = job.spec
    }
    return message
  }

  /// Adds the states of archived jobs, which the core doesn't have. Those that can't be read stay unspecified.
  private func describe(_ view: ScheduleView, isBrief: Bool) async -> Reeve_Api_V1_Schedule {
    var message = Reeve_Api_V1_Schedule(view, for: caller, isBrief: isBrief)
    for (index, run) in message.runs.enumerated() where !run.jobID.isEmpty && run.jobState == .unspecified {
      if let archived = try? await job(run.jobID) { message.runs[index].jobState = .init(archived) }
    }
    return message
  }

  fileprivate func listSchedules(_ request: Reeve_Api_V1_ListSchedulesRequest) async throws
    -> Reeve_Api_V1_ListSchedulesResponse
  {
    let size = min(try ListLimits.pageSize(request.pageSize), ListLimits.defaultPageSize)
    let tokens = PageTokens(listing: Array("schedules".utf8), cluster: runtime.cluster)
    var first = JobSchedule.Key(user: caller.ownsAllJobs ? "" : caller.user, name: "")
    if let name = try tokens.text(of: request.pageToken, at: .machine) { first = try key(ofSchedule: name) }
    let views = try await schedules(from: first, limit: size + 1, runs: 1)
    var page = Reeve_Api_V1_ListSchedulesResponse()
    for view in views { page.schedules.append(await describe(view, isBrief: true)) }
    if views.count > size {
      page.nextPageToken = tokens.token(after: page.schedules.removeLast().name, at: .machine)
    }
    return page
  }
}

extension JobSource {
  fileprivate init(scheduling request: Reeve_Api_V1_CreateJobRequest) throws(Refusal) {
    for (field, isSet) in [("request_id", !request.requestID.isEmpty), ("resume", request.hasResume)]
    where isSet {
      throw Refusal(.invalid, field: field, "a schedule's job can't have \(field)", hint: "leave it out")
    }
    var request = request
    if request.hasSpec {
      request.spec.defaults.env[JobSchedule.variable.name] = JobSchedule.variable.value
    } else {
      request.fileOptions.env[JobSchedule.variable.name] = JobSchedule.variable.value
    }
    try self.init(request)
  }
}

extension Reeve_Api_V1_Schedule {
  fileprivate init(_ view: ScheduleView, for caller: Caller, isBrief: Bool) {
    self.init()
    let schedule = view.schedule
    let rules = view.rules
    user = schedule.job.user
    cron = schedule.cron.text
    timeZone = schedule.zone
    paused = schedule.isPaused
    name = user == caller.user ? schedule.name : "\(user)@\(schedule.name)"
    overlap = Reeve_Api_V1_ScheduleOverlap(rawValue: schedule.overlap.rawValue) ?? .skip
    if let span = schedule.catchUp { catchUp = Google_Protobuf_Duration(span) }
    let times = sequence(first: schedule.handledUntil) { rules.next(schedule.cron, after: $0) }.dropFirst()
    if !paused { nextTimes = times.prefix(isBrief ? 1 : 5).map { rules.text(of: $0) } }
    for run in schedule.runs.suffix(isBrief ? 1 : Int.max).reversed() {
      var row = Reeve_Api_V1_ScheduleRun()
      row.planned = rules.text(of: run.times.lowerBound)
      row.reason = run.reason
      row.manual = run.isManual
      if run.times.lowerBound < run.times.upperBound {
        row.lastPlanned = rules.text(of: run.times.upperBound)
      }
      row.outcome = Reeve_Api_V1_RunOutcome(rawValue: run.outcome.rawValue) ?? .unspecified
      if run.outcome == .submitted { row.jobID = String(run.serial) }
      if let job = view.jobs.first(where: { $0.number == run.job }) {
        row.jobState = Reeve_Api_V1_JobState(job)
      }
      runs.append(row)
    }
  }
}
