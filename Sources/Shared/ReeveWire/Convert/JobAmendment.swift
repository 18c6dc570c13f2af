import ReeveModel

extension Reeve_V1_JobAmended {
  init(_ amendment: JobAmendment) {
    self.init()
    var settings = JobSpec(id: JobID(""))
    amendment.apply(to: &settings)
    job = amendment.job.rawValue
    spec = Reeve_V1_JobSpec(head: settings)
    outerTargets = amendment.targets.map { Reeve_V1_OuterTarget($0) }
    if let limit = amendment.parallel { parallel = limit }
  }
}

extension JobAmendment {
  init(wire: Reeve_V1_JobAmended) throws(WireError) {
    let settings = try JobSpec(first: wire.spec)
    guard wire.outerTargets.count == settings.externalDependencies.count else {
      throw WireError("outer_targets", "their number differs from that of the dependencies")
    }
    self.init(
      JobNumber(wire.job),
      to: settings,
      targets: try wire.outerTargets.map(ExternalTarget.init(wire:))
    )
    if wire.hasParallel { parallel = wire.parallel }
  }
}
