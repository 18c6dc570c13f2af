package import ReeveModel

/// Decides which node of a rack runs each task, and reports resources to the master.
///
/// The rack stores nothing on disk. Its state is rebuilt from the node registry, the registrations of its
/// nodes and the commands that the master repeats.
package struct RackCore: Core {
  package typealias Event = RackEvent
  package typealias Effect = RackEffect

  let settings: RackSettings
  var master = MasterSession()
  var nodes = NodeTable()
  var attempts = RackAttempts()
  var backlog = Backlog()
  var launches = UnstartedLaunches()
  var reservations = RackReservations()
  var locality = RackLocality()
  var outbox = NodeCommandQueue()
  var clock = SuspensionDetector()

  package init(_ settings: RackSettings = RackSettings()) { self.settings = settings }

  package mutating func handle(_ event: RackEvent, at now: Now, into effects: inout [RackEffect]) {
    switch event {
    case .masterConnected(let session, let assignment):
      masterConnected(session, assignment, at: now.boot, into: &effects)
    case .masterOrdered(let session, let commands):
      if master.listens(to: session) { apply(commands, at: now.boot, into: &effects) }
    case .masterDisconnected(let session):
      if master.listens(to: session) {
        master.close()
        dropReservations()
      }
    case .nodeConnected(let session, let registration):
      nodeConnected(session, registration, at: now, into: &effects)
    case .nodeReported(let session, let number, let report):
      if let node = nodes.noteContact(session, number, at: now.boot) { receive(report, from: node, at: now) }
    case .nodeBeat(let session, let number):
      _ = nodes.noteContact(session, number, at: now.boot)
    case .nodeDisconnected(let session, let number):
      nodeDisconnected(session, number)
    }
  }

  /// Ends a turn: expires timeouts, places launches, then sends commands and reports.
  package mutating func decide(at now: Now, into effects: inout [RackEffect]) {
    let gap = clock.gap(at: now.boot, tolerance: settings.lateTurn)
    nodes.extendDeadlines(by: gap, at: now.boot)
    master.extendDeadlines(by: gap)
    expireSilentNodes(at: now, into: &effects)
    nodes.resume(at: now.boot)
    reviewTrust(at: now.boot)
    // Waiting launches come before new reservations. The second pass uses the resources of released
    // reservations.
    placeWaiting(at: now.boot, into: &effects)
    settleReservations(at: now)
    placeWaiting(at: now.boot, into: &effects)
    returnStalled(at: now.boot)
    outbox.send(promises: reservations.promisedMemory(on: nodes))
    sendCommands(at: now.boot, into: &effects)
    sendReport(at: now.boot, into: &effects)
    clock.tick(at: now.boot, every: settings.lateTurn)
    clock.expectTurn(nextDeadline)
    assert(violations().isEmpty, "\(violations())")
  }

  package var nextDeadline: Instant? {
    [
      silenceDeadline.map(clock.step), pauseDeadline, trustDeadline, reportDeadline, outbox.nextDeadline,
      locality.delayedUntil, master.isSynchronized ? backlog.nextStallCheck : nil,
    ].compactMap(\.self).min()
  }

  /// Describes violated invariants. Empty: all is consistent.
  package func violations() -> [String] {
    nodes.violations() + attempts.violations() + backlog.violations() + locality.catalogue.violations()
      + disagreements()
  }
}
