import ReeveModel

// Reports to the master: the registration first, then changes.
extension RackCore {
  mutating func sendReport(at now: Instant, into effects: inout [RackEffect]) {
    guard let session = master.session else { return }
    if master.awaitsRegistration {
      guard
        nodes.isComplete
          || master.registrationDue(after: settings.registrationWait).map({ $0 <= now }) ?? false
      else { return }
      master.synchronized()
      backlog.restartStallCheck(at: now)
      nodes.hasGrown = true  // From now on, launches that never fit can be returned.
      effects.append(.state(session, registration(at: now)))
    } else if master.isSynchronized {
      master.batchDeadline = backlog.isEmpty ? nil : master.mayBatch(at: now, for: settings.batchInterval)
      guard master.batchDeadline == nil else { return }
      addNodes(at: now)
      let offer = offerToMake(at: now)
      guard master.hasChanges || offer != nil else { return }
      var report = master.takeReport()
      report.offer = offer
      effects.append(.report(session, report))
    }
  }

  private mutating func registration(at now: Instant) -> RackReport {
    var report = master.takeReport()
    report.waiting = attempts.unstarted
    report.started = attempts.running.map { row in
      TaskStart(
        attempt: row.name.attempt,
        task: row.name.task,
        node: nodes[row.node].number,
        started: row.started,
        placement: row.placement,
        units: attempts.units[row.name.attempt] ?? []
      )
    }
    report.ends = attempts.unacknowledged
    nodes.repeatImages()
    report.nodes = nodes.indices.filter { !nodes[$0].isDeregistered }.map { nodes.takeStatus($0) }
    let offer = takeOffer(ofAllNodes: true)
    _ = master.offerReporter.isWorthReporting(offer, countedIn: master.countedIn, as: versions, at: now)
    master.offerReporter.reportedFigures(at: now)
    report.offer = offer
    return report
  }

  /// Adds changed nodes to the report.
  ///
  /// State changes are added at once, and figures every `figuresInterval`. A few changed figures are also
  /// added to a report that leaves anyway, so that the master learns of an end and the freed resources
  /// together.
  private mutating func addNodes(at now: Instant) {
    let changedNodes = nodes.indices.filter { nodes[$0].statusChange == .figures }
    let areFewChanged = changedNodes.count <= Self.fewFigures && master.hasChanges
    let withFigures = areFewChanged || now >= master.offerReporter.figuresDue(every: settings.figuresInterval)
    for node in nodes.indices
    where nodes[node].statusChange == .state || withFigures && nodes[node].statusChange == .figures {
      master.changed(nodes.takeStatus(node))
    }
    if withFigures, !changedNodes.isEmpty { master.offerReporter.reportedFigures(at: now) }
  }

  private static let fewFigures = 4

  private mutating func offerToMake(at now: Instant) -> RackOffer? {
    guard let dueAt = master.offerReporter.offerDue(versions, every: settings.offerInterval),
      master.hasChanges || dueAt <= now
    else { return nil }
    let offer = takeOffer(ofAllNodes: false)
    let isWorthReporting = master.offerReporter.isWorthReporting(
      offer,
      countedIn: master.countedIn,
      as: versions,
      at: now
    )
    return isWorthReporting ? offer : nil
  }

  private mutating func takeOffer(ofAllNodes: Bool) -> RackOffer {
    let waiting = backlog.countsByShape.compactMap { shape, count in
      master.number(of: shape).map { RackOffer.ShapeBacklog(shape: $0, count: count) }
    }
    return RackOffer(
      nodes: nodes.takeOffers(ofAll: ofAllNodes),
      backlog: waiting.sorted { $0.shape < $1.shape },
      lowestPriorities: attempts.usageByPriority.lowest,
      localityWait: settings.locality == .prefer ? settings.localityWait : nil
    )
  }

  private var versions: OfferReporter.Inputs {
    OfferReporter.Inputs(
      nodes: nodes.version,
      backlog: backlog.version,
      master: master.version,
      priorities: attempts.prioritiesVersion
    )
  }

  var reportDeadline: Instant? {
    guard master.isSynchronized else { return master.registrationDue(after: settings.registrationWait) }
    return master.batchDeadline ?? [offerDeadline, figuresDeadline].compactMap(\.self).min()
  }

  private var offerDeadline: Instant? {
    master.isSynchronized ? master.offerReporter.offerDue(versions, every: settings.offerInterval) : nil
  }

  private var figuresDeadline: Instant? {
    guard master.isSynchronized, nodes.indices.contains(where: { nodes[$0].statusChange != .none }) else {
      return nil
    }
    return master.offerReporter.figuresDue(every: settings.figuresInterval)
  }
}
