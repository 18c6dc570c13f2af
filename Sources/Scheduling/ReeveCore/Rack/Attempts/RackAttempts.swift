package import ReeveModel

/// All attempts of the rack, from the launch to the acknowledged end.
///
/// Each attempt belongs to one node. If another node also runs it, that copy is a *stray*. A stray holds
/// resources of its node until it is gone, and its reports are ignored.
package struct RackAttempts: Sendable {
  package enum Phase: UInt8, Sendable {
    case vacant
    /// The launch is in the backlog.
    case waiting
    /// The launch was sent to a node, but its start isn't reported yet.
    case sent
    case running
    /// The attempt has ended, but the end isn't acknowledged yet.
    case ended
  }

  /// Location of an unstarted launch in `LaunchPayloads`, with its template and inputs.
  package struct PayloadRef: Sendable {
    package var batchIndex: Int
    package var line: Int
    /// The rack's own number, not the master's.
    package var template: TemplateNumber
    package var inputs: InputsNumber

    package init(batchIndex: Int, line: Int, template: TemplateNumber, inputs: InputsNumber = .none) {
      self.batchIndex = batchIndex
      self.line = line
      self.template = template
      self.inputs = inputs
    }
  }

  package struct Attempt: Sendable {
    package var name: TaskAttempt
    package var phase = Phase.vacant
    /// Reason of a kill, which is sent again after a reconnect. `.none`: no kill.
    package var kill = FailureReason.none
    /// The number of nodes of the attempt's task. Above 1, the attempt is the member of a gang.
    package var taskNodes: UInt16 = 1
    /// The time from `sent` to the start. Unlike an `Instant`, it fits into the row's padding.
    var startDelayMillis: UInt32 = 0
    /// Index in `NodeTable`. -1: the attempt is in the backlog.
    package var node = -1
    package var resources = Resources.zero
    /// Constraints of the launch. `.none` also for attempts that a node reported first.
    package var constraints = ConstraintNumber.none
    /// Sort key: higher priorities first, then the order of arrival.
    package var sequence: UInt64 = 0
    package var role = RoleNumber(0)
    package var priority: Int32 = 0
    /// Groups the attempts of one job and template. 0: unknown.
    package var kind: FailureTracker.Kind = 0
    /// Set only while the phase is `waiting` or `sent`.
    package var payload: PayloadRef?
    /// `.none`: not started.
    package var started = WallTime.none
    /// Why this node was chosen, and when the launch was sent.
    package var placement = PlacementReason.unknown
    package var sent = Instant(microseconds: 0)

    /// The start by the rack's clock. `started` comes from the node's clock, which can be wrong.
    var runningSince: Instant { sent + .milliseconds(Int64(startDelayMillis)) }
    package var holds: Bool { phase == .sent || phase == .running }
    package var shape: RackShape { RackShape(resources, constraints) }
    /// Inputs of an unstarted launch. `.none` after the start.
    package var inputs: InputsNumber { payload?.inputs ?? .none }
  }

  package struct Stray: Sendable {
    package var node: Int
    package var attempt: AttemptID
    package var resources: Resources
  }

  private var rows: [Attempt] = []
  private var vacant: [Int] = []
  private var indexOf: [AttemptID: Int] = [:]
  private var ends = UnacknowledgedEnds()
  /// The units with IDs of started attempts. The next registration repeats them.
  private(set) var units: [AttemptID: [CustomResourceAmount]] = [:]
  /// The signals that wait for the node of each attempt.
  private var signals: [AttemptID: [AttemptSignal]] = [:]
  /// The results of attempts whose epilog had not ended.
  private var announcedEnds: [AttemptID: TaskEnd] = [:]
  package private(set) var strays: [Stray] = []
  /// Grows when the master changes a priority, because offers depend on it.
  package private(set) var prioritiesVersion: UInt64 = 0
  private var launchCount: UInt64 = 0
  /// Number of attempts that hold resources, by role and priority.
  package private(set) var usageByPriority = UsageByPriority()

  package init() {}

  package func index(of attempt: AttemptID) -> Int? { indexOf[attempt] }
  package subscript(index: Int) -> Attempt { rows[index] }

  /// Adds a launch to the backlog, behind all others of its priority.
  /// - Returns: its index.
  package mutating func wait(
    _ name: TaskAttempt,
    of role: RoleNumber = RoleNumber(0),
    priority: Int32 = 0,
    kind: FailureTracker.Kind = 0,
    shape: RackShape,
    payload: PayloadRef
  ) -> Int {
    launchCount += 1
    var row = Attempt(name: name, phase: .waiting, resources: shape.resources, payload: payload)
    row.constraints = shape.constraints
    row.sequence = Self.sequence(launchCount, priority)
    row.role = role
    row.priority = priority
    row.kind = kind
    return insert(row)
  }

  /// Combines priority and arrival into a sort key.
  ///
  /// Tasks that may no longer be preempted have a priority outside `Limits.priority`. They count as priority
  /// 0, because the launch doesn't contain their real one.
  private static func sequence(_ launchCount: UInt64, _ priority: Int32) -> UInt64 {
    let priority = Limits.priority.contains(priority) ? priority : 0
    return UInt64(Limits.priority.upperBound - priority) << 40 | launchCount
  }

  /// The part of a sequence number that encodes the priority. Lower values are more urgent.
  static func priority(inSequence sequence: UInt64) -> UInt64 { sequence >> 40 }

  package mutating func send(
    _ index: Int,
    to node: Int,
    because reason: PlacementReason = .unknown,
    at now: Instant = Instant(microseconds: 0)
  ) {
    rows[index].phase = .sent
    rows[index].node = node
    rows[index].placement = reason
    rows[index].sent = now
    usageByPriority.add(rows[index])
  }

  /// Why a launch was placed on its node, with the time between sending and start.
  ///
  /// `.unknown`: the start was already reported, or this rack didn't place the attempt.
  package mutating func placementReason(of index: Int, started: WallTime, at now: Now) -> PlacementReason {
    guard rows[index].phase == .sent else { return .unknown }
    let sent = now.wall.microseconds - (now.boot - rows[index].sent).microseconds
    rows[index].placement.lead = UInt16(clamping: (started.microseconds - sent) / 1_000)
    return rows[index].placement
  }

  /// Stores the role and priority that the master reports for an attempt.
  package mutating func recordFacts(_ facts: AttemptFacts) {
    guard let index = indexOf[facts.attempt] else { return }
    usageByPriority.remove(rows[index])
    rows[index].role = facts.role
    rows[index].priority = facts.priority
    rows[index].taskNodes = facts.nodes
    usageByPriority.add(rows[index])
    prioritiesVersion += 1
  }

  mutating func markMember(_ index: Int, of gang: GangLaunch) {
    rows[index].taskNodes = UInt16(clamping: gang.count)
  }

  /// Marks a launch as waiting again, because it didn't arrive or was refused.
  package mutating func takeBack(_ index: Int) {
    announcedEnds[rows[index].name.attempt] = nil
    usageByPriority.remove(rows[index])
    rows[index].phase = .waiting
    rows[index].node = -1
    rows[index].placement = .unknown
  }

  /// Marks an attempt as running. The node can report other resources than the launch requested.
  package mutating func run(_ index: Int, on node: Int, since started: WallTime, holding resources: Resources)
  {
    usageByPriority.remove(rows[index])
    rows[index].phase = .running
    rows[index].node = node
    rows[index].started = started
    rows[index].resources = resources
    rows[index].payload = nil
    usageByPriority.add(rows[index])
  }

  /// Records the start of an attempt by the rack's clock. It can't precede a launch by this rack.
  mutating func recordStart(_ index: Int, at start: Instant) {
    if rows[index].phase != .sent { rows[index].sent = start }
    rows[index].startDelayMillis = UInt32(clamping: (start - rows[index].sent).microseconds / 1_000)
  }

  mutating func recordUnits(of start: TaskStart) {
    if !start.units.isEmpty { units[start.attempt] = start.units }
  }

  /// Adds a running attempt that the rack didn't know.
  package mutating func adopt(_ reportedAttempt: NodeRegistration.HeldAttempt, on node: Int, at now: Now) {
    let name = TaskAttempt(attempt: reportedAttempt.start.attempt, task: reportedAttempt.start.task)
    let index = insert(Attempt(name: name))
    recordStart(index, at: reportedAttempt.start.estimatedInstant(at: now))
    recordUnits(of: reportedAttempt.start)
    run(index, on: node, since: reportedAttempt.start.started, holding: reportedAttempt.resources)
  }

  package mutating func kill(_ index: Int, _ reason: FailureReason) { rows[index].kill = reason }

  /// Keeps a signal for the next session of the node. Equal signals merge, as in the kernel.
  mutating func keep(_ signal: AttemptSignal) {
    signals[signal.attempt]?.removeAll { $0 == signal }
    signals[signal.attempt, default: []].append(signal)
  }

  /// Removes and returns the kept signals of an attempt.
  mutating func takeSignals(of attempt: AttemptID) -> [AttemptSignal] {
    signals.removeValue(forKey: attempt) ?? []
  }

  /// Stores an end until it is acknowledged. An unknown attempt is added.
  package mutating func end(_ end: TaskEnd, on node: Int) {
    let name = TaskAttempt(attempt: end.attempt, task: end.task)
    let index = indexOf[end.attempt] ?? insert(Attempt(name: name))
    usageByPriority.remove(rows[index])
    rows[index].phase = .ended
    rows[index].node = node
    rows[index].payload = nil
    ends.keep(end, of: index)
  }

  /// Stores the result of an attempt that keeps its resources until its epilog has ended.
  mutating func keep(untilEpilog announcedEnd: TaskEnd, on node: Int) {
    guard let index = indexOf[announcedEnd.attempt], rows[index].holds, rows[index].node == node else {
      return
    }
    var end = announcedEnd
    end.detail?.awaitsEpilog = false
    if end.detail == TaskEnd.Detail() { end.detail = nil }
    announcedEnds[end.attempt] = end
  }

  /// The results of a node that wait for their epilog.
  func endsInEpilog(on node: Int) -> [TaskEnd] {
    announcedEnds.isEmpty ? [] : occupying(on: node).compactMap { announcedEnds[rows[$0].name.attempt] }
  }

  package mutating func remove(_ index: Int) {
    if !announcedEnds.isEmpty { announcedEnds[rows[index].name.attempt] = nil }
    indexOf[rows[index].name.attempt] = nil
    if !units.isEmpty { units[rows[index].name.attempt] = nil }
    if !signals.isEmpty { signals[rows[index].name.attempt] = nil }
    if rows[index].phase == .ended { ends.drop(index) }
    usageByPriority.remove(rows[index])
    rows[index].phase = .vacant
    vacant.append(index)
  }

  private mutating func insert(_ row: Attempt) -> Int {
    let index = vacant.popLast() ?? rows.count
    if index < rows.count { rows[index] = row } else { rows.append(row) }
    indexOf[row.name.attempt] = index
    return index
  }

  /// Adds a copy of an attempt that belongs to another node or has ended.
  package mutating func addStray(_ reportedAttempt: NodeRegistration.HeldAttempt, on node: Int) {
    strays.append(
      Stray(node: node, attempt: reportedAttempt.start.attempt, resources: reportedAttempt.resources)
    )
  }

  package mutating func removeStray(_ attempt: AttemptID, on node: Int) -> Stray? {
    guard let i = strays.firstIndex(where: { $0.attempt == attempt && $0.node == node }) else { return nil }
    return strays.remove(at: i)
  }

  package mutating func removeStrays(on node: Int) -> [Stray] {
    let removedStrays = strays.filter { $0.node == node }
    if !removedStrays.isEmpty { strays.removeAll { $0.node == node } }
    return removedStrays
  }
}

// Queries that scan all rows.
extension RackAttempts {
  /// Indices of the attempts that hold resources of a node, sorted by attempt ID.
  package func occupying(on node: Int) -> [Int] { sorted { $0.node == node && $0.holds } }

  /// Launches that haven't started, by priority and arrival.
  package var unstarted: [TaskAttempt] {
    rows.filter { $0.phase == .waiting || $0.phase == .sent }.sorted { $0.sequence < $1.sequence }.map(\.name)
  }

  /// Visits the attempts that hold resources. Nothing is copied, because this can run in every turn.
  func forEachHeld(_ body: (Attempt) -> Void) {
    for index in rows.indices where rows[index].holds { body(rows[index]) }
  }

  /// Indices of the attempts that hold resources, by node index.
  func occupying(onEachOf nodes: Int) -> [[Int]] {
    var attemptsByNode = Array(repeating: [Int](), count: nodes)
    for index in rows.indices where rows[index].holds { attemptsByNode[rows[index].node].append(index) }
    return attemptsByNode
  }

  package var running: [Attempt] { sorted { $0.phase == .running }.map { rows[$0] } }

  /// Ends that aren't acknowledged yet, sorted by attempt ID.
  package var unacknowledged: [TaskEnd] { sorted { $0.phase == .ended }.compactMap { ends[$0] } }

  package var count: Int { indexOf.count }

  /// Constraints that attempts still refer to.
  package var constraints: Set<ConstraintNumber> { Set(indexOf.values.lazy.map { rows[$0].constraints }) }

  /// All rows in use, with their indices.
  package var all: [(index: Int, row: Attempt)] {
    rows.indices.filter { rows[$0].phase != .vacant }.map { ($0, rows[$0]) }
  }

  private func sorted(where isWanted: (Attempt) -> Bool) -> [Int] {
    rows.indices.filter { rows[$0].phase != .vacant && isWanted(rows[$0]) }
      .sorted { rows[$0].name.attempt < rows[$1].name.attempt }
  }

  package func violations() -> [String] {
    var violations: [String] = []
    for (index, row) in all {
      if indexOf[row.name.attempt] != index { violations.append("attempt \(row.name.attempt) is not found") }
      if (row.payload != nil) != (row.phase == .waiting || row.phase == .sent) {
        violations.append("attempt \(row.name.attempt) is \(row.phase), payload kept: \(row.payload != nil)")
      }
      if (row.node < 0) != (row.phase == .waiting) {
        violations.append("attempt \(row.name.attempt) is \(row.phase) on \(row.node)")
      }
    }
    var recounted = UsageByPriority()
    for (_, row) in all { recounted.add(row) }
    if recounted != usageByPriority { violations.append("what is held at which priority is miscounted") }
    if all.count != count { violations.append("\(count) attempts are named, \(all.count) are there") }
    if unacknowledged.count != ends.count {
      violations.append("\(ends.count) ends are kept, not all of them ended")
    }
    return violations
  }
}

/// Unacknowledged ends by attempt index.
///
/// They are large and few, so they are stored outside the rows.
struct UnacknowledgedEnds: Sendable {
  private var slots: [TaskEnd?] = []
  private var vacant: [Int] = []
  /// Slot by attempt index. -1: none.
  private var slotOf: [Int] = []

  var count: Int { slots.count - vacant.count }

  subscript(index: Int) -> TaskEnd? {
    index < slotOf.count && slotOf[index] >= 0 ? slots[slotOf[index]] : nil
  }

  mutating func keep(_ end: TaskEnd, of index: Int) {
    while slotOf.count <= index { slotOf.append(-1) }
    if slotOf[index] < 0 {
      slotOf[index] = vacant.popLast() ?? slots.count
      if slotOf[index] == slots.count { slots.append(nil) }
    }
    slots[slotOf[index]] = end
  }

  mutating func drop(_ index: Int) {
    guard index < slotOf.count, slotOf[index] >= 0 else { return }
    slots[slotOf[index]] = nil
    vacant.append(slotOf[index])
    slotOf[index] = -1
  }
}
