package import ReeveModel

extension Reeve_V1_SubscribedFramework {
  package init(_ framework: SubscribedFramework) {
    self.init()
    self.framework = framework.number.rawValue
    job = framework.job.rawValue
    id = framework.info.id.text
    name = framework.info.name
    role = framework.info.role
    user = framework.info.user
    failoverMicros = framework.info.failover.microseconds
    wallMicros = framework.submitted.microseconds
  }
}

extension SubscribedFramework {
  package init(wire: Reeve_V1_SubscribedFramework) throws(WireError) {
    self.init(
      number: FrameworkNumber(wire.framework),
      job: JobNumber(wire.job),
      info: FrameworkInfo(
        id: JobID(wire.id),
        name: wire.name,
        role: wire.role,
        user: wire.user,
        failover: try TimeSpan("failover_micros", wire: wire.failoverMicros)
      ),
      submitted: try WallTime("wall_micros", wire: wire.wallMicros)
    )
  }
}
