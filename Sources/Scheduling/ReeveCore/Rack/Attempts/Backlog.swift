import DequeModule
import HeapModule
package import ReeveModel

/// Launches that wait for resources, with one queue per shape.
///
/// Queues are sorted by priority and arrival. Other shapes can pass a shape that doesn't fit. A launch keeps
/// its sequence number when it returns from a node, so it is at the front again. Each list of inputs has its
/// own queue, because its launches wait for different nodes.
package struct Backlog: Sendable {
  private var queues: [ShapeQueue] = []
  private var queueOfKind: [QueueKey: Int] = [:]
  /// Number of queues whose launches have inputs.
  private var withInputs = 0
  /// Index of the last queue used, because launches of one shape arrive together.
  private var last = 0
  /// First launches of the shapes that may still fit in this placement pass.
  private var round = Heap<Head>()
  package private(set) var count = 0
  /// Grows with each change, so that outdated offers are noticed.
  package private(set) var version: UInt64 = 0
  /// Whether a launch was added since the caller cleared this.
  package var hasGrown = false
  /// The time at which a queue may count as stalled. `nil`: no queue is blocked.
  private(set) var nextStallCheck: Instant?
  /// The highest sequence number that has started since the last check for stalled queues.
  private var lastStarted: UInt64 = 0

  /// Time without a start after which a queue is stalled, and the shorter time if later launches pass it.
  private static let stalledAfter = TimeSpan.seconds(2)
  private static let passedAfter = TimeSpan.milliseconds(250)

  private struct QueueKey: Hashable, Sendable {
    var shape: RackShape
    var inputs: InputsNumber
  }

  /// The first waiting launch of a queue.
  package struct Head: Comparable, Sendable {
    fileprivate let sequence: UInt64
    fileprivate let queue: Int
    /// Identifies the launch, because sequence numbers are unique.
    package var launch: UInt64 { sequence }
    package let shape: RackShape
    package let inputs: InputsNumber

    /// Whether both launches have the same priority.
    package func isAsUrgent(as other: Head) -> Bool {
      RackAttempts.priority(inSequence: sequence) == RackAttempts.priority(inSequence: other.sequence)
    }

    package static func < (a: Head, b: Head) -> Bool { a.sequence < b.sequence }
    package static func == (a: Head, b: Head) -> Bool { a.sequence == b.sequence }
  }

  package init() {}

  package var isEmpty: Bool { count == 0 }
  /// Whether waiting launches may have inputs.
  package var hasInputs: Bool { withInputs > 0 }

  package mutating func push(
    _ index: Int,
    sequence: UInt64,
    shape: RackShape,
    inputs: InputsNumber = .none
  ) {
    queues[queue(of: QueueKey(shape: shape, inputs: inputs))].insert(
      ShapeQueue.QueuedAttempt(sequence: sequence, index: index)
    )
    count += 1
    hasGrown = true
    version += 1
  }

  /// Removes a launch from any position in its queue.
  package mutating func remove(sequence: UInt64, shape: RackShape, inputs: InputsNumber = .none) {
    guard let queue = queueOfKind[QueueKey(shape: shape, inputs: inputs)], queues[queue].remove(sequence)
    else {
      return
    }
    count -= 1
    version += 1
  }

  /// Removes up to `limit` launches of a shape, the last one first.
  /// - Returns: their indices in `RackAttempts`.
  package mutating func takeLast(_ limit: Int, of shape: RackShape) -> [Int] {
    var lastEntries = Heap(queues(of: shape).compactMap { last(of: $0) })
    var indices: [Int] = []
    while indices.count < limit, let last = lastEntries.popMax(), let index = queues[last.queue].popLast() {
      indices.append(index)
      if let next = self.last(of: last.queue) { lastEntries.insert(next) }
    }
    count -= indices.count
    version += 1
    return indices
  }

  /// Number of waiting launches of each shape that has some.
  package var countsByShape: [RackShape: Int] {
    queues.reduce(into: [:]) { if $1.count > 0 { $0[$1.shape, default: 0] += $1.count } }
  }

  /// Notes that the first launch of a queue fits on no node.
  mutating func block(_ head: Head, at now: Instant) {
    if queues[head.queue].blockedSince == nil { queues[head.queue].blockedSince = now }
    if nextStallCheck == nil {
      nextStallCheck = now + Self.passedAfter
      lastStarted = 0
    }
  }

  /// Postpones the check for stalled queues, which doesn't run while the rack has no master.
  mutating func restartStallCheck(at now: Instant) {
    if nextStallCheck != nil {
      nextStallCheck = now + Self.passedAfter
      lastStarted = 0
    }
  }

  mutating func noteStart(ofLaunch sequence: UInt64) { lastStarted = max(lastStarted, sequence) }

  /// The indices in `RackAttempts` of the launches in stalled queues. The caller must remove them.
  ///
  /// Less urgent queues that are blocked count, too. Otherwise they would get the next free resources.
  mutating func stalled(at now: Instant) -> [Int] {
    guard let dueAt = nextStallCheck, dueAt <= now else { return [] }
    defer { lastStarted = 0 }
    nextStallCheck = nil
    let blocked = queues.compactMap { queue -> (queue: ShapeQueue, priority: UInt64, isStalled: Bool)? in
      guard let since = queue.blockedSince, let first = queue.firstSequence else { return nil }
      let patience = first < lastStarted ? Self.passedAfter : Self.stalledAfter
      return (queue, RackAttempts.priority(inSequence: first), since + patience <= now)
    }
    let mostUrgent = blocked.filter(\.isStalled).map(\.priority).min() ?? .max
    var indices: [Int] = []
    for (queue, priority, isStalled) in blocked {
      if isStalled || priority > mostUrgent {
        indices += queue.indices
      } else {
        nextStallCheck = now + Self.passedAfter
      }
    }
    return indices
  }

  private func queues(of shape: RackShape) -> [Int] {
    guard withInputs > 0 else { return queueOfKind[QueueKey(shape: shape, inputs: .none)].map { [$0] } ?? [] }
    return queues.indices.filter { queues[$0].shape == shape }
  }

  /// Starts a placement pass, in which each shape takes part until it no longer fits.
  package mutating func beginRound() {
    if queues.count > 64 { dropIdleQueues() }
    round = Heap(queues.indices.compactMap { head(of: $0) })
  }

  /// Takes the shape with the first launch out of the pass.
  package mutating func next() -> Head? { round.popMin() }

  /// Removes the next launch of a shape. `nil`: another shape has an earlier launch, or none is left.
  package mutating func takeLaunch(_ head: Head) -> Int? {
    guard let first = queues[head.queue].firstSequence, first < round.min?.sequence ?? .max else {
      return nil
    }
    count -= 1
    version += 1
    return queues[head.queue].popFirst()
  }

  /// The index of a shape's first launch in `RackAttempts`.
  package func first(of head: Head) -> Int? { queues[head.queue].first }

  /// Returns a shape to the pass after its turn.
  ///
  /// Shapes that don't fit are left out, because free resources only shrink during a pass.
  package mutating func returnToPass(_ head: Head) {
    if let head = self.head(of: head.queue) { round.insert(head) }
  }

  /// Until when the launches of this queue wait for a node with their data.
  package func delay(of head: Head) -> Instant? { queues[head.queue].delayedUntil }

  package mutating func delay(_ head: Head, until dueAt: Instant?) { queues[head.queue].delayedUntil = dueAt }

  private func head(of queue: Int) -> Head? { queues[queue].firstSequence.map { item($0, of: queue) } }
  private func last(of queue: Int) -> Head? { queues[queue].lastSequence.map { item($0, of: queue) } }

  private func item(_ sequence: UInt64, of queue: Int) -> Head {
    Head(sequence: sequence, queue: queue, shape: queues[queue].shape, inputs: queues[queue].inputs)
  }

  private mutating func queue(of kind: QueueKey) -> Int {
    if last < queues.count, queues[last].shape == kind.shape, queues[last].inputs == kind.inputs {
      return last
    }
    if let existingQueue = queueOfKind[kind] {
      last = existingQueue
      return existingQueue
    }
    last = queues.count
    queues.append(ShapeQueue(shape: kind.shape, inputs: kind.inputs))
    queueOfKind[kind] = last
    if kind.inputs != .none { withInputs += 1 }
    return last
  }

  /// Removes empty queues, because each one costs time in every pass.
  private mutating func dropIdleQueues() {
    guard queues.count(where: { $0.count == 0 }) > queues.count / 2 else { return }
    queues.removeAll { $0.count == 0 }
    queueOfKind.removeAll()
    for (i, queue) in queues.enumerated() {
      queueOfKind[QueueKey(shape: queue.shape, inputs: queue.inputs)] = i
    }
    withInputs = queues.count { $0.inputs != .none }
  }

  /// Indices of all waiting launches in `RackAttempts`, by queue.
  package var indices: [Int] { queues.flatMap(\.indices) }

  package func violations() -> [String] {
    var violations = queues.flatMap { $0.violations() }
    if queues.reduce(0, { $0 + $1.count }) != count { violations.append("backlog counts \(count) wrongly") }
    for (i, queue) in queues.enumerated()
    where queueOfKind[QueueKey(shape: queue.shape, inputs: queue.inputs)] != i {
      violations.append("backlog does not find shape \(queue.shape)")
    }
    return violations
  }
}

/// Waiting launches of one shape and list of inputs, sorted by sequence number.
///
/// Removing a launch from the middle leaves a mark. Cancelling a job therefore costs one search per launch
/// and moves no others.
struct ShapeQueue: Sendable {
  struct QueuedAttempt: Sendable {
    let sequence: UInt64
    /// Index in `RackAttempts`. Negative: removed.
    var index: Int
  }

  let shape: RackShape
  let inputs: InputsNumber
  /// Until when these launches wait for a node with their data. Reset when an empty queue gets a launch.
  var delayedUntil: Instant?
  /// Since when the first launch has fitted on no node.
  var blockedSince: Instant?
  private var items = Deque<QueuedAttempt>()
  private var removedCount = 0

  init(shape: RackShape, inputs: InputsNumber) {
    self.shape = shape
    self.inputs = inputs
  }

  var count: Int { items.count - removedCount }
  /// The first and the last item are never marks.
  var firstSequence: UInt64? { items.first?.sequence }
  var first: Int? { items.first?.index }
  var lastSequence: UInt64? { items.last?.sequence }
  var indices: [Int] { items.lazy.map(\.index).filter { $0 >= 0 } }

  mutating func insert(_ item: QueuedAttempt) {
    if items.isEmpty {
      delayedUntil = nil
      blockedSince = nil
    }
    guard let last = items.last, item.sequence < last.sequence else { return items.append(item) }
    let i = index(of: item.sequence)
    guard items[i].sequence == item.sequence else { return items.insert(item, at: i) }
    // The launch has left from the middle, and its node has returned it.
    items[i] = item
    removedCount -= 1
  }

  mutating func remove(_ sequence: UInt64) -> Bool {
    let i = index(of: sequence)
    guard i < items.count, items[i].sequence == sequence, items[i].index >= 0 else { return false }
    items[i].index = -1
    removedCount += 1
    dropMarksAtTheEnds()
    // Otherwise marks would accumulate when launches are cancelled behind one that never fits.
    if removedCount > count + 64 { dropAllMarks() }
    return true
  }

  mutating func popFirst() -> Int? {
    blockedSince = nil
    let index = items.popFirst()?.index
    if removedCount > 0 { dropMarksAtTheEnds() }
    return index
  }

  mutating func popLast() -> Int? {
    let index = items.popLast()?.index
    if removedCount > 0 { dropMarksAtTheEnds() }
    return index
  }

  private mutating func dropMarksAtTheEnds() {
    while let first = items.first, first.index < 0 { removedCount -= items.popFirst() == nil ? 0 : 1 }
    while let last = items.last, last.index < 0 { removedCount -= items.popLast() == nil ? 0 : 1 }
  }

  private mutating func dropAllMarks() {
    items.removeAll { $0.index < 0 }
    removedCount = 0
  }

  /// The first index with at least this sequence number.
  private func index(of sequence: UInt64) -> Int {
    var low = 0
    var high = items.count
    while low < high {
      let middle = (low + high) / 2
      if items[middle].sequence < sequence { low = middle + 1 } else { high = middle }
    }
    return low
  }

  func violations() -> [String] {
    var violations: [String] = []
    if items.count(where: { $0.index < 0 }) != removedCount {
      violations.append("shape \(shape): marks miscounted")
    }
    if let first = items.first, let last = items.last, first.index < 0 || last.index < 0 {
      violations.append("shape \(shape): a mark at an end")
    }
    for (a, b) in zip(items, items.dropFirst()) where a.sequence >= b.sequence {
      violations.append("shape \(shape): \(a.sequence) before \(b.sequence)")
    }
    return violations
  }
}
