import OrderedCollections
import ReeveModel

/// The master's state of a framework beyond the journal: its session, its demand and its pending updates.
///
/// The framework reports all of it again when it opens a session.
struct FrameworkSession: Sendable {
  var session: SessionNumber?
  /// When the last session ended. `nil`: one is open.
  var disconnectedSince: Instant?
  /// Whether an operator has withdrawn the framework's role from its user. It then gets no offers.
  var lacksRole = false
  private(set) var demands: [OpenDemand] = []
  private(set) var demandBytes = 0
  /// The index of each demand in `demands`, by the framework's key.
  private var demandIndexByKey: [UInt32: Int] = [:]
  /// The resources of its open offers and reservations.
  private(set) var offered = ResourceSet.zero
  /// The number of slices in them.
  private(set) var offeredCount = 0
  var offerCounts = FrameworkView.OfferCounts()
  var timer = AnswerTimer()
  /// Whether the ended work of its user must reach the archive first. Otherwise accepts would soon be rejected.
  var awaitsArchive = false
  /// The inverse offers of this session.
  var announced: [TaskAttempt: EvictionTable.Eviction] = [:]
  /// The inverse offers of earlier sessions, until the next one has heard their fate.
  var formerlyAnnounced: [TaskAttempt: EvictionTable.Eviction] = [:]
  /// Tasks that racks have returned. They are assigned again without an offer.
  var returned = ReturnedTasks()
  /// Tasks with an update to send, in the order of their changes.
  private var changedTasks: OrderedSet<TaskNumber> = []
  /// Unacknowledged updates, and the latest one of each task in them.
  private var unacknowledgedUpdates: [UInt64: TaskNumber] = [:]
  private var latestUpdateByTask: [TaskNumber: UInt64] = [:]
  private var lastUpdate: UInt64 = 0

  /// The maximum number of unacknowledged updates. At this number, the framework gets no more until it
  /// acknowledges some.
  static let updatesMax = 4_096

  struct OpenDemand: Sendable {
    var declared: ShapeDemand
    var shape: ShapeNumber
    /// When the demand was first declared.
    var declaredAt: Instant
    /// The number of slices that are offered.
    var offered = 0
    /// The number of consecutive offers that were declined or expired.
    var declines = 0
    /// The end of the pause after such an offer.
    var pausedUntil: Instant?
    /// The end of a decline with a duration, for the whole demand and by index in `OfferedNodes`.
    var refusedUntil: Instant?
    var refusedNodes: [Int: Instant] = [:]
    var preference = NodePreference()
    /// The first query for the demand's inputs, and the time of the last one.
    var inputSearch: (query: UInt64, askedAt: Instant)?
    /// The `profileVersion` for which the preferred nodes were found.
    var profileVersion: UInt64?

    /// The number of slices that may still be offered.
    var open: Int { max(0, declared.count - offered) }

    /// Until when the demand gets only the racks and nodes that it prefers.
    func waitEnd(in cluster: Cluster) -> Instant {
      let usesDefault = declared.wait == .zero && !declared.preferences.isEmpty
      return declaredAt + (usesDefault ? cluster.localityWait ?? .zero : declared.wait)
    }

    /// Starts or ends a pause. It never ends before a refusal.
    mutating func pause(until end: Instant?) {
      pausedUntil = end.map { max($0, refusedUntil ?? $0) } ?? refusedUntil
    }

    func isOn(at now: Instant) -> Bool { open > 0 && (pausedUntil.map { $0 <= now } ?? true) }
  }

  /// Replaces all demands. An unchanged or smaller demand keeps its pause. A new or larger one has its turn
  /// at once.
  mutating func demand(_ shapes: [(ShapeDemand, ShapeNumber)], at now: Instant) {
    let newDemands = shapes.map { frameworkDemand, shape in
      var demand = OpenDemand(declared: frameworkDemand, shape: shape, declaredAt: now)
      guard let demandIndex = demandIndex(of: frameworkDemand.key, shape) else { return demand }
      let oldDemand = demands[demandIndex]
      demand.offered = oldDemand.offered
      if frameworkDemand.bindsTasks { demand.refusedNodes = oldDemand.refusedNodes }
      guard frameworkDemand.inputs == oldDemand.declared.inputs,
        frameworkDemand.preferences == oldDemand.declared.preferences
      else { return demand }
      demand.declaredAt = oldDemand.declaredAt
      demand.profileVersion = oldDemand.profileVersion
      demand.preference = oldDemand.preference
      demand.inputSearch = oldDemand.inputSearch
      if frameworkDemand.count <= oldDemand.declared.count {
        demand.declines = oldDemand.declines
        demand.pausedUntil = oldDemand.pausedUntil
        demand.refusedUntil = oldDemand.refusedUntil
      }
      return demand
    }
    demands = newDemands
    demandBytes = shapes.reduce(0) { $0 + $1.0.storedBytes }
    demandIndexByKey = Dictionary(newDemands.indices.map { (newDemands[$0].declared.key, $0) }) { first, _ in
      first
    }
  }

  /// The preferences of the demand that offers are for. `nil`: they are for several demands.
  func preferences(of offers: [OfferTable.OutstandingOffer]) -> [AttributeConstraint]? {
    guard let first = offers.first, offers.allSatisfy({ $0.key == first.key }) else { return nil }
    return demandIndex(of: first.key, first.shape).map { demands[$0].declared.preferences }
  }

  private func demandIndex(of key: UInt32, _ shape: ShapeNumber) -> Int? {
    guard let demandIndex = demandIndexByKey[key], demands[demandIndex].shape == shape else { return nil }
    return demandIndex
  }

  func demand(named name: RequestKey) -> OpenDemand? {
    name.demandKey.flatMap { demandIndex(of: $0, name.shape) }.map { demands[$0] }
  }

  /// Number of slices of a demand, or of returned tasks, that need a node.
  func waitingCount(of name: RequestKey) -> Int {
    name.demandKey == nil ? returned.count(of: name.shape) : demand(named: name)?.open ?? 0
  }

  mutating func changeDemand(_ key: UInt32, _ shape: ShapeNumber, _ body: (inout OpenDemand) -> Void) {
    if let demandIndex = demandIndex(of: key, shape) { body(&demands[demandIndex]) }
  }

  /// Counts `count` slices of a demand, or of ready tasks without one, as offered. Negative: they are offered
  /// no more.
  mutating func offer(_ count: Int, of key: UInt32?, _ shape: ShapeNumber, _ resources: ResourceSet) {
    offered.add(resources, times: count)
    offeredCount += count
    if let key { changeDemand(key, shape) { $0.offered += count } }
  }

  /// Its returned tasks, and the demands that may get an offer now.
  func requests(of framework: FrameworkNumber, at now: Instant) -> [RequestKey] {
    var keys = returned.shapes.map { RequestKey(.returned(framework), $0) }
    guard takesOffers(at: now) else { return keys }
    for index in demands.indices where demands[index].isOn(at: now) {
      keys.append(RequestKey(.demand(framework, key: demands[index].declared.key), demands[index].shape))
    }
    return keys
  }

  /// Whether any demand may get an offer now.
  func hasDemand(at now: Instant) -> Bool {
    takesOffers(at: now) && demands.contains { $0.isOn(at: now) }
  }

  private func takesOffers(at now: Instant) -> Bool {
    session != nil && !lacksRole && !awaitsArchive && !isSilenced(at: now)
  }

  func isSilenced(at now: Instant) -> Bool { timer.silencedUntil.map { now < $0 } ?? false }

  /// The earliest end of a demand's pause.
  func nextTurn(after now: Instant) -> Instant? {
    guard session != nil else { return nil }
    if isSilenced(at: now) { return timer.silencedUntil }
    return demands.lazy.filter { $0.open > 0 }.compactMap(\.pausedUntil).filter { $0 > now }.min()
  }

  // MARK: Updates

  /// The tasks with an update that is unsent or unacknowledged.
  var reportedTasks: [TaskNumber] { Array(changedTasks) + unacknowledgedUpdates.values }

  mutating func recordChangedTask(_ task: TaskNumber) { changedTasks.append(task) }

  /// Opens a session. Unacknowledged updates are sent again.
  mutating func beginStream(_ session: SessionNumber) {
    self.session = session
    disconnectedSince = nil
    formerlyAnnounced.merge(announced) { $1 }
    announced = [:]
    demands = []
    demandIndexByKey = [:]
    demandBytes = 0
    for (_, task) in unacknowledgedUpdates.sorted(by: { $0.key < $1.key }) { changedTasks.append(task) }
    unacknowledgedUpdates = [:]
    latestUpdateByTask = [:]
  }

  mutating func endStream(at now: Instant) {
    session = nil
    disconnectedSince = now
    demands = []
    demandIndexByKey = [:]
    demandBytes = 0
  }

  /// Takes the next tasks to report, each with a number for the update. Numbers differ between leaders.
  mutating func takeChanged(in term: Term) -> [(id: UInt64, task: TaskNumber)] {
    guard session != nil, !changedTasks.isEmpty, unacknowledgedUpdates.count < Self.updatesMax else {
      return []
    }
    let tasks = changedTasks.prefix(Self.updatesMax - unacknowledgedUpdates.count)
    changedTasks.removeFirst(tasks.count)
    return tasks.map { task in
      lastUpdate = max(lastUpdate, UInt64(term.rawValue) << 40) + 1
      unacknowledgedUpdates[lastUpdate] = task
      latestUpdateByTask[task] = lastUpdate
      return (lastUpdate, task)
    }
  }

  /// Removes acknowledged updates.
  /// - Returns: the tasks whose latest state the framework now knows.
  mutating func acknowledge(_ ids: [UInt64]) -> [TaskNumber] {
    ids.compactMap { id in
      guard let task = unacknowledgedUpdates.removeValue(forKey: id), latestUpdateByTask[task] == id else {
        return nil
      }
      latestUpdateByTask[task] = nil
      return changedTasks.contains(task) ? nil : task
    }
  }
}

/// Ready tasks of a framework that a rack has returned, by shape.
struct ReturnedTasks: Sendable {
  private var queues: [(shape: ShapeNumber, tasks: ReadyTasks)] = []

  var isEmpty: Bool { queues.isEmpty }
  var shapes: [ShapeNumber] { queues.map(\.shape) }

  func count(of shape: ShapeNumber) -> Int { queues.first { $0.shape == shape }?.tasks.count ?? 0 }

  func front(of shape: ShapeNumber) -> ReadyTaskRange? { queues.first { $0.shape == shape }?.tasks.front }

  mutating func add(_ run: ReadyTaskRange, shape: ShapeNumber) {
    if let i = queues.firstIndex(where: { $0.shape == shape }) { return queues[i].tasks.push(run) }
    var tasks = ReadyTasks()
    tasks.push(run)
    queues.append((shape, tasks))
  }

  /// Removes up to `count` tasks of a shape and returns them. Tasks that are no longer ready are dropped.
  mutating func takeTasks(
    _ count: Int,
    of shape: ShapeNumber,
    isReady: (TaskNumber, ReadyTaskRange) -> Bool
  ) -> [TaskNumber] {
    guard let i = queues.firstIndex(where: { $0.shape == shape }) else { return [] }
    var takenTasks: [TaskNumber] = []
    // A task can be in two ranges after a user's command.
    var last = TaskNumber(0)
    while takenTasks.count < count, let run = queues[i].tasks.pop(count - takenTasks.count, before: nil) {
      for number in run.first.rawValue..<run.first.rawValue + UInt64(run.count) {
        let task = TaskNumber(number)
        guard task > last, isReady(task, run) else { continue }
        takenTasks.append(task)
        last = task
      }
    }
    if queues[i].tasks.isEmpty { queues.remove(at: i) }
    return takenTasks
  }

  /// Removes tasks, which must be in ascending order.
  mutating func remove(_ removedRanges: [TaskRange]) {
    for i in queues.indices { _ = queues[i].tasks.remove(removedRanges) }
    queues.removeAll { $0.tasks.isEmpty }
  }
}

/// The sessions of all frameworks.
struct FrameworkSessions: Sendable {
  private var rows = SparseArray([FrameworkSession()])
  private var frameworksBySession: [SessionNumber: FrameworkNumber] = [:]
  /// The last reported progress. Only the final one is journaled.
  var progress: [FrameworkNumber: FrameworkProgress] = [:]
  var evictions = EvictionTable()

  subscript(number: FrameworkNumber) -> FrameworkSession {
    _read { yield rows[number.index] }
    _modify { yield &rows[number.index] }
  }

  /// Whether there are frameworks besides the queue.
  var hasOthers: Bool { rows.values.count > 1 }

  /// The shapes of all demands and returned tasks.
  var shapes: [ShapeNumber] { rows.values.flatMap { $0.returned.shapes + $0.demands.map(\.shape) } }

  /// The attempts and offers of a role's jobs and frameworks.
  func usage(ofRole name: String, in cluster: Cluster) -> ResourceSet {
    let state = cluster.state
    var usage = ResourceSet.zero
    cluster.forEachChargedUse { _, role, used in if role == name { usage += used } }
    for number in state.frameworks.live where number != .batch && state.frameworks[number].info.role == name {
      usage += state.frameworks[number].used + self[number].offered
    }
    return usage
  }

  /// The constraint that keeps the tasks of pinned demands on the accepted nodes, in all their attempts.
  func nodeBinding(of rows: [OfferTable.OutstandingOffer], _ cluster: Cluster) throws(Refusal)
    -> [AttributeConstraint]
  {
    let isBound = rows.map { self[$0.framework].demand(named: $0.name)?.declared.bindsTasks == true }
    if let other = isBound.firstIndex(of: !isBound[0]) {
      let hint = "accept the offers of pinned demands separately"
      throw Refusal(.invalid, field: "offers[\(other)]", "only some of the offers are pinned", hint: hint)
    }
    guard isBound[0] else { return [] }
    let nodes = rows.flatMap { cluster.nodeNumbers(of: $0) }
    return [AttributeConstraint("node", in: nodes.map { cluster.state.registry[$0].name })]
  }

  /// Keeps one entry for each framework of the table. New ones count as disconnected from the given time.
  mutating func match(_ table: FrameworkTable, disconnectedSince since: Instant) {
    rows.remove(rows.numbers.filter { !table.rows.has($0) })
    let numbers = table.rows.numbers.filter { !rows.has($0) }
    var row = FrameworkSession()
    row.disconnectedSince = since
    rows.insert(Array(repeating: row, count: numbers.count), at: numbers)
  }

  mutating func extendDeadlines(by gap: TimeSpan) {
    for i in rows.numbers { rows[i].disconnectedSince = rows[i].disconnectedSince.map { $0 + gap } }
  }

  /// Removes all returned tasks, before the queue is rebuilt.
  mutating func clearReturned() { for i in rows.numbers { rows[i].returned = ReturnedTasks() } }

  /// Removes returned tasks, which must be in ascending order.
  mutating func removeReturned(_ removedRanges: [TaskRange]) {
    for i in rows.numbers where !rows[i].returned.isEmpty { rows[i].returned.remove(removedRanges) }
  }

  func framework(of session: SessionNumber) -> FrameworkNumber? { frameworksBySession[session] }

  /// Opens the session of a framework.
  /// - Returns: the older session that it replaces.
  mutating func open(_ session: SessionNumber, _ number: FrameworkNumber) -> SessionNumber? {
    let olderSession = self[number].session
    if let olderSession { frameworksBySession[olderSession] = nil }
    self[number].beginStream(session)
    evictions.hasChanged = true
    frameworksBySession[session] = number
    return olderSession
  }

  /// Closes a session.
  /// - Returns: its framework, unless a newer session has replaced this one.
  mutating func close(_ session: SessionNumber, at now: Instant) -> FrameworkNumber? {
    guard let number = frameworksBySession.removeValue(forKey: session) else { return nil }
    self[number].endStream(at: now)
    return number
  }
}
