package import ReeveModel

extension Reeve_V1_SubscribedFramework {
  package init(_ framework: SubscribedFramework) {
    self.init()
    self.framework = framework.number.rawValue
    job = framework.job.rawValue
    id = framework.info.id.text
    if framework.jobID != framework.info.id { jobID = framework.jobID.text }
    name = framework.info.name
    role = framework.info.role
    user = framework.info.user
    failoverMicros = framework.info.failover.microseconds
    answerMicros = framework.info.answerTime.microseconds
    wallMicros = framework.submitted.microseconds
  }
}

extension SubscribedFramework {
  package init(wire: Reeve_V1_SubscribedFramework) throws(WireError) {
    self.init(
      number: FrameworkNumber(wire.framework),
      job: JobNumber(wire.job),
      jobID: JobID(wire.jobID.isEmpty ? wire.id : wire.jobID),
      info: FrameworkInfo(
        id: JobID(wire.id),
        name: wire.name,
        role: wire.role,
        user: wire.user,
        failover: try TimeSpan("failover_micros", wire: wire.failoverMicros),
        answerTime: try TimeSpan("answer_micros", wire: wire.answerMicros)
      ),
      submitted: try WallTime("wall_micros", wire: wire.wallMicros)
    )
  }
}

extension Reeve_V1_FrameworkEnd {
  init(_ end: FrameworkEnd) {
    self.init()
    outcome = end.outcome?.rawValue ?? ""
    guard let work = end.progress else { return }
    progress.unit = work.unit
    progress.total = work.total
    progress.running = work.running
    progress.completed = work.completed
    progress.failed = work.failed
  }
}

extension FrameworkEnd {
  init(wire: Reeve_V1_FrameworkEnd) throws(WireError) {
    self.init(outcome: Outcome(rawValue: wire.outcome))
    guard outcome != nil || wire.outcome.isEmpty else {
      throw WireError("end.outcome", "unknown outcome \(wire.outcome.quoted)")
    }
    guard wire.hasProgress else { return }
    let work = wire.progress
    progress = FrameworkProgress(
      unit: work.unit,
      total: work.total,
      running: work.running,
      completed: work.completed,
      failed: work.failed
    )
  }
}
