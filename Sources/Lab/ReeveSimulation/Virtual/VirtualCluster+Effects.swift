package import ReeveCore
package import ReeveModel

/// A framework that accepts all offers at once.
struct EagerFramework {
  let id: JobID
  let template: TaskTemplate
  let count: Int
  var accepts = 0
}

// Records attempts, copies files, and answers for the frameworks.
extension VirtualCluster: VirtualHost {
  /// Adds a framework that wants `count` tasks and accepts all offers.
  package func subscribe(_ info: FrameworkInfo, count: Int, of template: TaskTemplate) {
    sendToMaster(.frameworkSubscribed(SessionNumber(peer: racks.count + frameworks.count), info))
    frameworks.append(EagerFramework(id: info.id, template: template, count: count))
  }

  func withdrawDemands() {
    for i in frameworks.indices {
      sendToMaster(.frameworkSaid(SessionNumber(peer: racks.count + i), nextRequest(), .demand([])))
    }
  }

  package func attemptStarted(_ spawn: AgentEffect.Spawn, on node: Int) -> TimeSpan? {
    let attempt = ObservedAttempt(
      spawn: spawn,
      node: node,
      start: now,
      runTime: spawn.runsCommand ? runTime(spawn) : nil
    )
    runningIndices[spawn.attempt] = attempts.count
    attempts.append(attempt)
    onAttempt?(attempt)
    return attempt.runTime
  }

  package func attemptEnded(_ end: TaskEnd) {
    guard let index = runningIndices.removeValue(forKey: end.attempt) else { return }
    attempts[index].end = now
    attempts[index].reason = end.reason
    let attempt = attempts[index]
    if end.reason == .none, !frameworks.contains(where: { $0.id == attempt.spawn.job }) { unfinished -= 1 }
    lastProgress = max(lastProgress, now)
    onAttempt?(attempt)
  }

  package func perform(_ effect: AgentEffect, on node: Int) {
    switch effect {
    case .fetch(let item, let address, _):
      guard let source = Int(address) else { preconditionFailure("no node has the address \(address)") }
      let transfer = ObservedTransfer(item: item, source: source, target: node)
      transfers.append(transfer)
      loop.send(.fetched(item), toNode: node, after: transferTime(transfer))
    case .disconnect(_, let reason): preconditionFailure("node \(node) has left its rack: \(reason)")
    default: break
    }
  }

  package func perform(_ effect: RackEffect) {
    guard case .refuse(_, let node, let reason) = effect else { return }
    preconditionFailure("a rack has refused node \(node): \(reason)")
  }

  package func perform(_ effect: MasterEffect) {
    onMasterEffect?(effect)
    switch effect {
    case .located(let request, .success): loop.connect(node: request.index - 1)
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
