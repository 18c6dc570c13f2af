import ReeveCore
package import ReeveModel

/// A framework that accepts all offers at once.
struct EagerFramework {
  let id: JobID
  let template: TaskTemplate
  let count: Int
  var accepts = 0
}

// Performs the effects of the racks and the master, and answers for the frameworks.
extension VirtualCluster {
  /// Adds a framework that wants `count` tasks and accepts all offers.
  package func subscribe(_ info: FrameworkInfo, count: Int, of template: TaskTemplate) {
    sendToMaster(.frameworkSubscribed(SessionNumber(peer: racks.count + frameworks.count), info))
    frameworks.append(EagerFramework(id: info.id, template: template, count: count))
  }

  /// - Returns: whether any rack had a turn.
  func runRacks() -> Bool {
    let dueRacks = rackSchedulers.deliverEvents(at: time.boot)
    for rack in dueRacks {
      for effect in rackSchedulers.runTurn(of: rack, at: time) { perform(effect) }
    }
    return !dueRacks.isEmpty
  }

  /// - Returns: whether the master had a turn.
  func runMaster() -> Bool {
    guard !masters.deliverEvents(at: time.boot).isEmpty else { return false }
    let begin = clock?()
    let effects = masters.runTurn(of: 0, at: time)
    if let begin, let clock { masterTime += clock() - begin }
    for effect in effects {
      onMasterEffect?(effect)
      perform(effect)
    }
    return true
  }

  private func perform(_ effect: RackEffect) {
    switch effect {
    case .state(let session, let report): sendToMaster(.rackRegistered(session, report), after: linkDelay)
    case .report(let session, let report): sendToMaster(.rackReported(session, report), after: linkDelay)
    case .welcome(let session, _, let generation):
      agents.send(.rackWelcomed(session, generation), to: session.peer, at: time.boot)
    case .order(let session, _, let commands):
      agents.send(.rackOrdered(session, commands), to: session.peer, at: time.boot)
    case .refuse(_, let node, let reason): preconditionFailure("a rack has refused node \(node): \(reason)")
    }
  }

  private func perform(_ effect: MasterEffect) {
    switch effect {
    case .assign(let session, let assignment):
      rackSchedulers.send(.masterConnected(session, assignment), to: session.peer, at: time.boot + linkDelay)
    case .order(let session, let commands):
      rackSchedulers.send(.masterOrdered(session, commands), to: session.peer, at: time.boot + linkDelay)
    case .located(let request, .success(let location)):
      let node = request.index - 1
      agents.send(.placed(location.node), to: node, at: time.boot)
      agents.send(.rackConnected(SessionNumber(peer: node)), to: node, at: time.boot)
    case .answered(_, let answer): lastAnswer = answer
    case .welcomed(let session, _): sendDemand(on: session)
    case .offered(let session, let offers): for offer in offers { accept(offer, on: session) }
    case .updated(let session, let updates):
      let ids = updates.map(\.id).filter { $0 != 0 }
      if !ids.isEmpty { sendToMaster(.frameworkSaid(session, nextRequest(), .acknowledge(ids))) }
    case .located(_, .failure(let refusal)), .submitted(_, .failure(let refusal)),
      .obeyed(_, .failure(let refusal)), .replied(_, .failure(let refusal)), .refuseFramework(_, let refusal):
      refusals.append(refusal)
    case .refuseRack(_, let reason): preconditionFailure("the master has refused a rack: \(reason)")
    default: break
    }
  }

  private func sendDemand(on session: SessionNumber) {
    let framework = frameworks[session.peer - racks.count]
    var demand = ShapeDemand(
      key: 1,
      resources: framework.template.resources,
      units: framework.template.placement.units,
      constraints: framework.template.constraints,
      count: framework.count
    )
    demand.nodes = framework.template.nodes
    sendToMaster(.frameworkSaid(session, nextRequest(), .demand([demand])))
  }

  private func accept(_ offer: FrameworkOffer, on session: SessionNumber) {
    let index = session.peer - racks.count
    frameworks[index].accepts += 1
    var job = JobSpec(filling: offer, of: frameworks[index].id, accept: frameworks[index].accepts)
    job.templates = [frameworks[index].template]
    // Tasks inherit the constraints of the demand.
    job.templates[0].constraints = []
    sendToMaster(.frameworkSaid(session, nextRequest(), .accept([offer.id], job, hasRoom: true)))
  }
}
