import ReeveModel

extension MasterCore {
  /// Handles an event of a user who may read only its own jobs.
  mutating func handle(restricted event: MasterEvent, at now: Now, into effects: inout [MasterEffect]) {
    if case .submitted(let request, let spec, _) = event,
      let refusal = state.foreignInput(among: spec.templates.flatMap(\.inputs), of: spec.id, spec.user)
    {
      effects.append(.submitted(request, .failure(refusal)))
    } else if case .frameworkSaid(let session, let request, let content) = event,
      let framework = frameworks.framework(of: session),
      let refusal = state.foreignInput(
        among: content.inputs,
        of: jobID(of: framework),
        cluster.state.frameworks[framework].info.user
      )
    {
      effects.append(.replied(request, .failure(refusal)))
    } else {
      dispatch(event, at: now, into: &effects)
    }
  }
}
