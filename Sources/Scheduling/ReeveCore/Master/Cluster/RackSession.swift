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
  var version = ""
  var nodes: [NodeNumber: NodeStatus] = [:]
  /// An index of the `nodes` that end at a known time.
  var expiringNodes: Set<NodeNumber> = []
  /// When each node last reported that it can't reach this rack scheduler, but another one.
  var unreachableFrom: [NodeNumber: Instant] = [:]
  /// An index of `NodeStatus.waits`.
  var waits: [AttemptID: (node: NodeNumber, cause: AttemptWait.Cause)] = [:]
  /// Commands of this turn that haven't been sent yet. Only `RackSessions` adds some.
  var commands = RackCommands()
  /// The nodes that the rack knows as closed.
  var closedNodes: [NodeNumber] = []
  var promisedMemory: [PromisedMemory] = []
  /// The IDs of the queries about inputs that the rack hasn't answered.
  var openQueries: ClosedRange<UInt64>?
  /// The last offer, without its nodes. They are in `OfferedNodes`.
  private var offer = RackOffer()
  private(set) var hasOffered = false
  private(set) var definedShapes: Set<ShapeNumber> = []
  private var carriedTemplates: Set<TemplateNumber> = []
  /// The size of the templates that the rack keeps for this stream.
  var carriedBytes = 0
  private var lastBatch: UInt64 = 0
  private var shortTermEndRate = EventRate()
  /// Ends per 2 s. Tasks that run for seconds end in waves, so a window of 0.1 s says little about them.
  private var longTermEndRate = EventRate(per: Self.longWindow)
  private static let longWindow = TimeSpan.seconds(2)
  /// The resources that the last short attempt has freed.
  private var lastFreedNeeds = TaskNeeds(.zero)
  /// Shapes that the rack has returned. Until the given time, they don't join its backlog.
  private var returnedShapes: [ShapeNumber: Instant] = [:]
  /// Number of reports with returned tasks since the rack last started one.
  private var refusalCount = 0
  /// Whether the master has recalled tasks since the last return. The answer isn't a refusal.
  private var awaitsRecalledTasks = false
  /// The rack gets no tasks before this time, because it has returned all of them.
  private var pausedUntil = Instant(microseconds: .min)
  /// Time until the rack's offer includes a launch.
  private(set) var roundTrip = TimeSpan.zero
  /// Batch that `roundTrip` is being measured with.
  private var roundTripProbe: (batch: UInt64, sent: Instant)?
  var recalledAt: Instant?
  /// Time at which collected acknowledgements must be sent.
  private(set) var acknowledgementsDue: Instant?
  private static let acknowledgementsMax = 500

  init(disconnectedSince: Instant? = nil) { self.disconnectedSince = disconnectedSince }

  var backlog: [RackOffer.ShapeBacklog] { offer.backlog }
  var localityWait: TimeSpan? { offer.localityWait }
  /// The number that the next message with launches or reservations will have.
  var nextBatch: UInt64 { lastBatch + 1 }

  func takesTasks(at now: Instant) -> Bool { isSynchronized && hasOffered && pausedUntil <= now }

  /// Whether the rack has attempts that could be preempted.
  @inline(__always) func mayPreempt(_ preemption: ReservationRequest.Preemption) -> Bool {
    guard isSynchronized else { return false }
    return offer.lowestPriorities.contains { preemption.allows(role: $0.role, priority: $0.priority) }
  }

  func waiting(_ shape: ShapeNumber) -> Int { backlog.first { $0.shape == shape }?.count ?? 0 }

  func mayRecall(every interval: TimeSpan, at now: Instant) -> Bool {
    isSynchronized && recalledAt.map { $0 + interval <= now } ?? true
  }

  /// The end of the rack's pause, or the time from which its backlog may be recalled again.
  func nextDeadline(after now: Instant, recallInterval: TimeSpan) -> Instant? {
    guard pausedUntil <= now else { return pausedUntil }
    guard isSynchronized, let last = recalledAt, last + recallInterval > now, !backlog.isEmpty else {
      return nil
    }
    return last + recallInterval
  }

  /// Notes that the rack has returned tasks. If it starts none in between, it gets pauses that double.
  ///
  /// Otherwise a rack that offers the best nodes and refuses everything would get the same tasks for ever.
  mutating func noteReturn(of shapes: [ShapeNumber], at now: Instant) {
    returnedShapes = returnedShapes.filter { $0.value > now }
    for shape in shapes { returnedShapes[shape] = now + .seconds(1) }
    if awaitsRecalledTasks, !shapes.isEmpty {
      awaitsRecalledTasks = false
      return
    }
    refusalCount += 1
    guard refusalCount >= Self.refusalsMax else { return }
    pausedUntil = now + .milliseconds(100 << min(refusalCount - Self.refusalsMax, 7))
  }

  private static let refusalsMax = 8

  /// Notes that the rack has started or ended a task.
  mutating func noteProgress() { refusalCount = 0 }

  mutating func noteAnswers(upTo id: UInt64) {
    guard let queryRange = openQueries, id >= queryRange.lowerBound else { return }
    openQueries = id < queryRange.upperBound ? (id + 1)...queryRange.upperBound : nil
  }

  /// Whether a task would start soon in the backlog, because the attempts that end free its CPUs and extras.
  func mayWait(_ shape: ShapeNumber, _ needs: TaskNeeds, at now: Instant) -> Bool {
    needs.resources.cpuMillis <= lastFreedNeeds.resources.cpuMillis
      && needs.gpuMillis <= lastFreedNeeds.gpuMillis
      && (!needs.hasOtherExtras || needs == lastFreedNeeds) && returnedShapes[shape].map { $0 <= now } ?? true
  }

  /// The longest run time for which a backlog pays off. Longer tasks lose at most 1 % by a round trip.
  var shortRunTime: TimeSpan { max(.milliseconds(500), .microseconds(100 * roundTrip.microseconds)) }

  /// Number of tasks that should wait at the rack.
  ///
  /// With this backlog, freed resources are reused without a round trip to the master. The target is the
  /// number of short tasks that end at the rack in 0.1 s plus two round trips.
  @inline(__always) func backlogTarget(at now: Instant) -> Int {
    let trips = 2 * roundTrip.seconds
    let span = Self.shortWindowSeconds
    let shortAttemptEnds = Double(shortTermEndRate.current(at: now)) * (span + trips) / span
    let longAttemptEnds =
      Double(longTermEndRate.current(at: now)) * (2 * span + trips) / Self.longWindow.seconds
    return Int(max(shortAttemptEnds, longAttemptEnds))
  }

  /// Continues the measurements of another session, which decide the size of the backlog.
  mutating func inheritPace(from other: RackSession) {
    shortTermEndRate = other.shortTermEndRate
    longTermEndRate = other.longTermEndRate
    lastFreedNeeds = other.lastFreedNeeds
    roundTrip = other.roundTrip
  }

  /// Maximum of a measured round trip, in microseconds. Longer ones mean that a process was suspended or
  /// overloaded, and more backlog wouldn't help.
  private static let roundTripMicrosMax: Int64 = 250_000
  /// Window of `shortTermEndRate`, in seconds.
  private static let shortWindowSeconds = 0.1

  mutating func store(_ offer: RackOffer, countedIn batch: UInt64, at now: Instant) {
    self.offer = offer
    self.offer.nodes = []
    hasOffered = true
    if let (sent, sentAt) = roundTripProbe, sent <= batch {
      // The estimate rises at once and falls slowly. Otherwise a single short trip would lower it too much.
      let trip = min((now - sentAt).microseconds, Self.roundTripMicrosMax)
      let averageTrip = roundTrip.microseconds
      roundTrip = TimeSpan(microseconds: trip > averageTrip ? trip : averageTrip - (averageTrip - trip) / 8)
      roundTripProbe = nil
    }
  }

  /// Records the ends of short attempts.
  /// - Parameters:
  ///   - ends: number of ended attempts.
  ///   - freed: resources of the last one.
  ///   - now: current time.
  mutating func recordShortAttempts(ends: Int, freeing freed: TaskNeeds, at now: Instant) {
    shortTermEndRate.add(ends, at: now)
    longTermEndRate.add(ends, at: now)
    lastFreedNeeds = freed
  }

  /// Whether a shape must be sent on this stream. `true` only the first time.
  mutating func mustDefine(_ shape: ShapeNumber) -> Bool { definedShapes.insert(shape).inserted }

  /// Whether a template must be sent on this stream. `true` only the first time.
  mutating func mustCarry(_ template: TemplateNumber) -> Bool {
    if carriedTemplates.count >= Self.templatesMax || carriedBytes >= Self.templateBytesMax {
      dropTemplates()
    }
    return carriedTemplates.insert(template).inserted
  }

  /// The stream starts anew after this many templates. Otherwise racks and agents would keep those of all jobs.
  private static let templatesMax = 2_048
  private static let templateBytesMax = 32 << 20

  private mutating func dropTemplates() {
    guard commands.launches.isEmpty else { return }
    forgetSentTemplates()
    carriedBytes = 0
    commands.dropsTemplates = true
  }

  /// Makes the rack forget all other shapes. Templates are sent again, because their shapes come with them.
  mutating func keepShapes(_ used: Set<ShapeNumber>) {
    let dropped = definedShapes.subtracting(used)
    guard !dropped.isEmpty else { return }
    definedShapes = definedShapes.intersection(used)
    commands.droppedShapes += dropped.sorted()
    forgetSentTemplates()
    dropTemplates()
  }

  /// Makes the stream carry all templates again, because they have changed.
  mutating func forgetSentTemplates() { carriedTemplates.removeAll() }

  /// Removes and returns the commands to send. Batches with launches or reservations are numbered.
  ///
  /// Acknowledgements alone are delayed and collected, because they aren't urgent and each message has a
  /// fixed cost.
  mutating func takeCommands(at now: Instant, acknowledgeWithin: TimeSpan) -> RackCommands? {
    guard isSynchronized, !commands.isEmpty else { return nil }
    if commands.isOnlyAcknowledgements, commands.acknowledged.count < Self.acknowledgementsMax {
      let dueAt = acknowledgementsDue ?? now + acknowledgeWithin
      acknowledgementsDue = dueAt
      guard now >= dueAt else { return nil }
    }
    acknowledgementsDue = nil
    if !commands.recalls.isEmpty { awaitsRecalledTasks = true }
    if !commands.launches.isEmpty || !commands.reservations.isEmpty {
      lastBatch += 1
      commands.batch = lastBatch
      if roundTripProbe == nil { roundTripProbe = (lastBatch, now) }
    }
    defer { commands = RackCommands() }
    return commands
  }
}
