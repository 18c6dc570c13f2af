import DequeModule
import ReeveModel

/// Session of one rack, with its last offer and the commands for it.
struct RackSession: Sendable {
  var session: SessionNumber?
  /// Whether the session claims the rack by name. Balancing doesn't move such a rack.
  var isOwn = false
  /// Time when the last session ended. `nil`: the rack is connected.
  var disconnectedSince: Instant?
  /// Whether the rack's registration has arrived. Only then can it receive commands.
  var isSynchronized = false
  var address = ""
  var nodes: [NodeNumber: NodeStatus] = [:]
  /// An index of `NodeStatus.awaitingDriver`.
  var awaitingDriver: [AttemptID: NodeNumber] = [:]
  /// Commands of this turn that haven't been sent yet. Only `RackSessions` adds some.
  var commands = RackCommands()
  /// Shapes that the rack was asked about, and the time of the last new question.
  var asked: [ShapeNumber] = []
  var askedAt: Instant?
  private(set) var offer: RackOffer?
  /// Tasks that end by this time may use nodes that a reservation is freeing.
  private var fillsUntil = Instant(microseconds: .min)
  private var carriedTemplates: Set<TemplateNumber> = []
  private var lastBatch: UInt64 = 0
  /// Launches that the rack's last offer doesn't include yet.
  private var uncounted = Deque<Uncounted>()
  /// Resources of uncounted launches and of offers to frameworks, by shape.
  private var promised: [CommittedCapacity] = []
  private(set) var promisedResources = Resources.zero
  private var pace = EventRate()
  /// Ends per 2 s. Tasks that run for seconds end in waves, so a window of 0.1 s says little about them.
  private var longPace = EventRate(per: Self.longWindow)
  private static let longWindow = TimeSpan.seconds(2)
  /// Highest priority sent to the rack for each shape. Kept while tasks of the shape wait there.
  private var urgent: [ShapeNumber: ReservationRequest.Preemption] = [:]
  /// Shapes with tasks that wait at the rack, and the last start of each.
  private var lines: [ShapeNumber: WaitingLine] = [:]
  /// Time without a start after which the waiting tasks of a shape count as stalled.
  private static let stallMax = TimeSpan.milliseconds(250)
  /// Whether the backlog may include tasks sent only to give the rack a choice.
  var hasChoice = false
  /// Shape at the head of the queue for which the backlog was last recalled.
  private(set) var yieldedTo: ShapeNumber?
  /// Resources that the last ended attempt freed.
  private var endShape = Resources.zero
  /// Time until the rack's offer includes a launch.
  private(set) var roundTrip = TimeSpan.zero
  /// Batch that `roundTrip` is being measured with.
  private var timed: (batch: UInt64, sent: Instant)?
  private(set) var recalledAt: Instant?
  /// Time at which collected acknowledgements must be sent.
  private(set) var acknowledgementsDue: Instant?
  private static let acknowledgementsMax = 500

  init(disconnectedSince: Instant? = nil) { self.disconnectedSince = disconnectedSince }

  private struct Uncounted {
    var batch: UInt64
    var shape: ShapeNumber
    var count: Int
    var resources: Resources
  }

  /// Number of tasks sent in this session, by shape.
  private var sentCounts: [ShapeNumber: Int] = [:]

  private struct WaitingLine {
    /// Number of tasks sent to the rack that are neither waiting nor in transit.
    var started: Int
    var since: Instant
  }

  private struct CommittedCapacity {
    var shape: ShapeNumber
    var resources: Resources
    var count: Int
  }

  /// Whether the rack has reported how many tasks of a shape fit.
  func knows(_ shape: ShapeNumber) -> Bool { fit(of: shape) != nil }

  private func fit(of shape: ShapeNumber) -> RackOffer.ShapeFit? { offer?.fit(of: shape) }

  /// Number of tasks of a shape that are in transit or offered to a framework.
  private func promised(_ shape: ShapeNumber) -> Int { promised.first { $0.shape == shape }?.count ?? 0 }

  /// Number of tasks of a shape that could start on the rack at once.
  ///
  /// Tasks in transit and offers to frameworks are subtracted. The free resources are a second bound, because
  /// counts of different shapes don't add up.
  func room(for shape: ShapeNumber, _ resources: Resources) -> Int {
    guard isSynchronized, let offer, let fit = fit(of: shape), fit.fits > 0 else { return 0 }
    return max(0, min(fit.fits - promised(shape), resources.count(in: offer.free - promisedResources)))
  }

  /// Loads of the next nodes that `spread` would choose for a shape, lowest first.
  ///
  /// Unit: thousandths. Each load includes the new task.
  func loads(with shape: ShapeNumber) -> ArraySlice<Int> {
    guard let loads = offer?.loads.first(where: { $0.shape == shape })?.thousandths,
      let last = loads.indices.last
    else { return [] }
    // Each task in transit uses up one entry.
    return loads[min(promised.reduce(0) { $0 + $1.count }, last)...]
  }

  /// Whether a task of a shape could start if an offer were withdrawn.
  func hasRoom(for shape: ShapeNumber, _ resources: Resources, without offer: OfferTable.OutstandingOffer)
    -> Bool
  {
    guard isSynchronized, offer.reservations.isEmpty, let own = self.offer, let fit = fit(of: shape),
      fit.fits > 0
    else {
      return false
    }
    return resources.fits(in: own.free - promisedResources + offer.resources * offer.count)
  }

  /// Number of tasks with a time limit that could start, also beside a pending reservation.
  func fillRoom(for shape: ShapeNumber, _ limit: TimeSpan, at now: Instant) -> Int {
    guard isSynchronized, let fit = fit(of: shape), fit.fills > 0, now + limit <= fillsUntil else { return 0 }
    return max(0, fit.fits + fit.fills - promised(shape))
  }

  /// Records the priority of a task that may preempt others at the rack.
  mutating func noteUrgency(_ shape: ShapeNumber, _ preemption: ReservationRequest.Preemption) {
    if urgent[shape].map({ $0.below < preemption.below }) ?? true { urgent[shape] = preemption }
  }

  /// Whether the rack may preempt attempts for its waiting tasks of a shape.
  func mayHaveRoomMade(for shape: ShapeNumber) -> Bool {
    guard let fit = fit(of: shape), fit.waiting > 0, fit.fits == 0 else { return false }
    return urgent[shape].map { offer?.mayPreempt($0) ?? false } ?? false
  }

  /// Whether tasks of a shape wait at the rack, but none has started for `stallMax`.
  func isStalled(_ shape: ShapeNumber, at now: Instant) -> Bool {
    guard let fit = fit(of: shape), fit.waiting > 0, fit.fits == 0, let line = lines[shape] else {
      return false
    }
    return line.since + Self.stallMax <= now
  }

  private mutating func noteLines(at now: Instant) {
    guard let offer, !lines.isEmpty || offer.fits.contains(where: { $0.waiting > 0 }) else { return }
    let before = lines
    lines = [:]
    for fit in offer.fits where fit.waiting > 0 {
      let started = (sentCounts[fit.shape] ?? 0) - fit.waiting - promised(fit.shape)
      let isSame = before[fit.shape]?.started == started && fit.fits == 0
      lines[fit.shape] = WaitingLine(started: started, since: isSame ? before[fit.shape]?.since ?? now : now)
    }
  }

  /// Whether short tasks of a shape may run on nodes that a reservation is freeing.
  func mayFill(_ shape: ShapeNumber) -> Bool { isSynchronized && fit(of: shape)?.fills ?? 0 > 0 }

  /// Resources of launches that the rack's last offer doesn't include yet.
  var uncountedResources: Resources { uncounted.reduce(.zero) { $0 + $1.resources * $1.count } }

  /// Adds tasks that are in transit or offered to a framework.
  mutating func promise(_ shape: ShapeNumber, _ resources: Resources, count: Int) {
    promisedResources += resources * count
    if let i = promised.firstIndex(where: { $0.shape == shape }) {
      promised[i].count += count
    } else {
      promised.append(CommittedCapacity(shape: shape, resources: resources, count: count))
    }
  }

  /// Removes tasks that are no longer offered, or that the rack's offer now includes.
  mutating func unpromise(_ shape: ShapeNumber, _ resources: Resources, count: Int) {
    guard let i = promised.firstIndex(where: { $0.shape == shape }) else { return }
    promisedResources -= resources * count
    promised[i].count -= count
    if promised[i].count == 0 { promised.remove(at: i) }
  }

  func waiting(_ shape: ShapeNumber) -> Int {
    fit(of: shape)?.waiting ?? 0
  }

  /// Number of tasks of a shape that should wait at the rack.
  ///
  /// These tasks don't fit into its free resources yet. With this backlog, freed resources are reused without
  /// a round trip to the master. The target is the number of tasks that end at the rack in 0.1 s plus two
  /// round trips. 0: tasks are long, or the shape needs more than an ended task frees. Free memory and disk
  /// count, too.
  mutating func backlogTarget(for need: Resources, at now: Instant) -> Int {
    let free = offer?.free ?? .zero
    let room = endShape + Resources(cpuMillis: 0, memory: max(0, free.memory), disk: max(0, free.disk))
    guard need.fits(in: room) else { return 0 }
    let (trips, span) = (2 * roundTrip.seconds, Self.aheadSpan)
    let ofShort = Double(pace.current(at: now)) * (span + trips) / span
    let ofLong = Double(longPace.current(at: now)) * (2 * span + trips) / Self.longWindow.seconds
    return Int(max(ofShort, ofLong))
  }

  /// Number of tasks with input data that should wait at the rack.
  ///
  /// When a node becomes free, the rack can choose the task whose data is closest, but only among those it
  /// has.
  func localityBacklogTarget(for need: Resources) -> Int {
    min(Self.choicesMax, 3 * min(Self.choicesMax, need.count(in: offer?.total ?? .zero)))
  }

  /// Limited because the rack checks each waiting task when resources become free.
  private static let choicesMax = 128

  /// Maximum of a measured round trip, in microseconds. Longer ones mean that a process was suspended or
  /// overloaded, and more backlog wouldn't help.
  private static let tripMax: Int64 = 250_000
  /// Window of `pace`, in seconds.
  private static let aheadSpan = 0.1

  mutating func took(_ offer: RackOffer, countedIn batch: UInt64, at now: Instant) {
    self.offer = offer
    fillsUntil = now + offer.fillsWithin
    if let (sent, at) = timed, sent <= batch {
      // The estimate rises at once and falls slowly. Otherwise a single short trip would lower it too much.
      let (trip, usual) = (min((now - at).microseconds, Self.tripMax), roundTrip.microseconds)
      roundTrip = TimeSpan(microseconds: trip > usual ? trip : usual - (usual - trip) / 8)
      timed = nil
    }
    while let first = uncounted.first, first.batch <= batch {
      unpromise(first.shape, first.resources, count: first.count)
      uncounted.removeFirst()
    }
    noteLines(at: now)
    if !urgent.isEmpty { urgent = urgent.filter { waiting($0.key) > 0 || promised($0.key) > 0 } }
  }

  /// Records ended attempts.
  /// - Parameters:
  ///   - ends: number of ended attempts.
  ///   - freed: resources of the last one.
  ///   - now: current time.
  mutating func counted(ends: Int, freeing freed: Resources, at now: Instant) {
    pace.add(ends, at: now)
    longPace.add(ends, at: now)
    endShape = freed
  }

  /// Records a launch or a reservation in the next batch, which `takeCommands` numbers.
  mutating func sent(_ shape: ShapeNumber, _ resources: Resources, count: Int = 1) {
    promise(shape, resources, count: count)
    sentCounts[shape, default: 0] += count
    if let last = uncounted.last, last.batch == lastBatch + 1, last.shape == shape {
      uncounted[uncounted.count - 1].count += count
    } else {
      uncounted.append(Uncounted(batch: lastBatch + 1, shape: shape, count: count, resources: resources))
    }
  }

  /// Whether a template must be sent on this stream. `true` only the first time.
  mutating func mustCarry(_ template: TemplateNumber) -> Bool { carriedTemplates.insert(template).inserted }

  /// Makes the stream carry all templates again, because they have changed.
  mutating func forgetCarried() { carriedTemplates.removeAll() }

  /// Records the time of a recall. `head`: shape at the head of the queue that caused it, if any.
  mutating func recalled(at now: Instant, for head: ShapeNumber?) {
    recalledAt = now
    if let head { yieldedTo = head }
  }

  /// Removes and returns the commands to send. Batches with launches or reservations are numbered.
  ///
  /// Acknowledgements alone are delayed and collected, because they aren't urgent and each message has a
  /// fixed cost.
  mutating func takeCommands(at now: Instant, acknowledgeWithin: TimeSpan) -> RackCommands? {
    guard isSynchronized, !commands.isEmpty else { return nil }
    if commands.isOnlyAcknowledgements, commands.acknowledged.count < Self.acknowledgementsMax {
      let due = acknowledgementsDue ?? now + acknowledgeWithin
      acknowledgementsDue = due
      guard now >= due else { return nil }
    }
    acknowledgementsDue = nil
    if !commands.launches.isEmpty || !commands.reservations.isEmpty {
      lastBatch += 1
      commands.batch = lastBatch
      if timed == nil { timed = (lastBatch, now) }
    }
    defer { commands = RackCommands() }
    return commands
  }
}

extension RackOffer {
  /// Answer of the rack about a shape. `nil`: the rack hasn't answered yet.
  fileprivate func fit(of shape: ShapeNumber) -> ShapeFit? { fits.first { $0.shape == shape } }

  /// Whether one of the rack's nodes could take the shape if it were empty.
  ///
  /// Only the rack knows the attributes and custom resources of its nodes. For shapes that need them, the
  /// result is `false` until the rack has answered.
  func mayFit(_ number: ShapeNumber, _ shape: Shape) -> Bool {
    guard shape.constraints.isEmpty, !shape.placement.claims else { return fit(of: number)?.mayFit ?? false }
    return largest.contains { shape.resources.fits(in: $0) }
  }

  /// Whether the rack has attempts that could be preempted.
  func mayPreempt(_ preemption: ReservationRequest.Preemption) -> Bool {
    uses.contains(where: preemption.mayEnd)
  }
}
