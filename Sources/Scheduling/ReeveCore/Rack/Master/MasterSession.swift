package import ReeveModel

/// The rack's side of its session with the master, with the next report.
package struct MasterSession: Sendable {
  package private(set) var rack: RackNumber?
  /// Generation of this rack scheduler. `nil`: not assigned yet.
  package private(set) var generation: Generation?
  private var term = Term(0)
  package private(set) var session: SessionNumber?
  private var isOpen = false
  /// When the session was opened. Time in which this process was suspended is added.
  private var openedAt = Instant(microseconds: 0)
  /// Silence after which a node is lost.
  package private(set) var nodeTimeout = Limits.defaultNodeTimeout
  /// Whether the registration was sent in this session.
  ///
  /// The registration contains all earlier changes, so these aren't reported separately.
  package private(set) var isSynchronized = false
  /// Number of the last launch batch in this session.
  package private(set) var countedIn: UInt64 = 0
  /// The shapes that the master has defined in this session, in both directions.
  private var shapes: [ShapeNumber: RackShape] = [:]
  private var shapeNumbers: [RackShape: ShapeNumber] = [:]
  private var report = RackReport()
  /// Grows with each change that can affect an offer.
  package private(set) var version: UInt64 = 0
  /// Nodes that a master has removed from the cluster. They can't register again.
  var removedNodes: Set<NodeNumber> = []
  var offerReporter = OfferReporter()
  /// When the delayed report must leave. `nil`: no report is delayed.
  var batchDeadline: Instant?

  package init() {}

  package var awaitsRegistration: Bool { isOpen && !isSynchronized }

  package func listens(to session: SessionNumber) -> Bool { isOpen && self.session == session }

  /// Opens a session. Batch numbers, shapes, offers and the next report start anew.
  /// - Returns: `false` if the session belongs to an older leader or assignment.
  package mutating func open(
    _ session: SessionNumber,
    _ assignment: RackAssignment,
    at now: Instant
  ) -> Bool {
    guard isNewest(session, assignment) else { return false }
    close()
    self.session = session
    rack = assignment.rack
    generation = assignment.generation
    term = assignment.term
    isOpen = true
    openedAt = now
    nodeTimeout = assignment.nodeTimeout
    countedIn = 0
    shapeNumbers = [:]
    shapes = [:]
    version += 1
    offerReporter = OfferReporter()
    batchDeadline = nil
    return true
  }

  /// Session numbers are comparable only within a term, because each leader counts its own.
  private func isNewest(_ session: SessionNumber, _ assignment: RackAssignment) -> Bool {
    guard let last = self.session, let generation else { return true }
    return assignment.generation >= generation
      && (assignment.term > term || assignment.term == term && session > last)
  }

  /// Latest time for the registration, even if some nodes are missing. `nil`: none is due.
  package func registrationDue(after wait: TimeSpan) -> Instant? {
    awaitsRegistration ? openedAt + wait : nil
  }

  /// Extends the deadline by a time in which this process was suspended.
  package mutating func extendDeadlines(by gap: TimeSpan) { openedAt = openedAt + gap }

  package mutating func close() {
    isOpen = false
    isSynchronized = false
    report = RackReport()
  }

  package mutating func count(_ batch: UInt64) {
    guard batch > countedIn else { return }
    countedIn = batch
    version += 1
  }

  mutating func define(_ number: ShapeNumber, as shape: RackShape) {
    shapes[number] = shape
    shapeNumbers[shape] = number
    version += 1
  }

  mutating func dropShapes(_ numbers: Set<ShapeNumber>) {
    shapes = shapes.filter { !numbers.contains($0.key) }
    shapeNumbers = shapeNumbers.filter { !numbers.contains($0.value) }
    // A gang and a single task can have the same shape here.
    shapeNumbers.merge(shapes.sorted { $0.key < $1.key }.map { ($0.value, $0.key) }) { known, _ in known }
    version += 1
  }

  var constraints: [ConstraintNumber] { shapes.values.map { $0.constraints } }

  func number(of shape: RackShape) -> ShapeNumber? { shapeNumbers[shape] }

  package subscript(shape: ShapeNumber) -> RackShape? { shapes[shape] }

  // MARK: Reports

  package mutating func started(_ start: TaskStart) { if isSynchronized { report.started.append(start) } }
  package mutating func ended(_ end: TaskEnd) { if isSynchronized { report.ends.append(end) } }
  package mutating func returned(_ name: TaskAttempt) { if isSynchronized { report.returned.append(name) } }
  package mutating func lost(_ attempt: LostAttempt) { if isSynchronized { report.lost.append(attempt) } }
  package mutating func changed(_ status: NodeStatus) { if isSynchronized { report.nodes.append(status) } }

  package mutating func requestLocation(_ name: DataName) {
    if isSynchronized { report.data.soughtNames.append(name) }
  }
  package mutating func located(_ location: DataLocation) {
    if isSynchronized { report.data.located.append(location) }
  }

  mutating func answerQuery(_ id: UInt64, with holders: [InputHolder]) {
    guard isSynchronized else { return }
    report.data.holders += holders
    report.data.lastAnswered = id
  }
  package mutating func reportGrant(_ room: GrantedReservation) {
    if isSynchronized { report.grantedReservations.append(room) }
  }
  package mutating func reportLoss(of reservation: ReservationID) {
    if isSynchronized { report.lostReservations.append(reservation) }
  }
  package mutating func preempted(_ attempt: PreemptedAttempt) {
    if isSynchronized { report.preempted.append(attempt) }
  }

  package var hasChanges: Bool { !report.isEmpty }

  /// Number of starts and ends from which a report leaves at once.
  private static let batchItemsMax = 64
  /// When the delay of the next report began.
  private var batchStartedAt: Instant?

  /// The time until which the next report can be delayed. `nil`: no delay.
  ///
  /// Starts and ends can wait. Returned and lost attempts, reservations, preemptions and file requests can't.
  package mutating func mayBatch(at now: Instant, for interval: TimeSpan) -> Instant? {
    guard hasChanges, report.returned.isEmpty, report.lost.isEmpty, report.grantedReservations.isEmpty,
      report.lostReservations.isEmpty,
      report.preempted.isEmpty,
      report.data.isEmpty,
      report.started.count + report.ends.count < Self.batchItemsMax
    else { return nil }
    let since = batchStartedAt ?? now
    batchStartedAt = since
    return now < since + interval ? since + interval : nil
  }

  package mutating func synchronized() { isSynchronized = true }

  /// Removes the collected report. The caller must send it.
  package mutating func takeReport() -> RackReport {
    var takenReport = RackReport()
    swap(&takenReport, &report)
    batchStartedAt = nil
    takenReport.countedIn = countedIn
    return takenReport
  }
}
