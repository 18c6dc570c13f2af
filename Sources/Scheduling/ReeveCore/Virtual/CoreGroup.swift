package import ReeveModel

/// The cores of one role, with the events and deadlines that await them.
struct CoreGroup<Member: Core> {
  var cores: [Member] = []
  /// Events by their time of arrival. `nil`: a deadline, which counts only if it matches `deadlines`.
  private var queue = EventQueue<(index: Int, event: Member.Event?)>()
  private var deadlines: [Instant?] = []
  private var inboxes: [[Member.Event]] = []
  private var isDue: [Bool] = []
  /// The least time between a turn and its deadline.
  private let turnTime: TimeSpan

  init(_ cores: [Member], turnTime: TimeSpan = .microseconds(1)) {
    self.turnTime = turnTime
    for core in cores { append(core) }
  }

  mutating func append(_ core: Member) {
    cores.append(core)
    deadlines.append(nil)
    inboxes.append([])
    isDue.append(false)
  }

  var nextTime: Instant? { queue.nextTime }

  mutating func send(_ event: Member.Event, to index: Int, at time: Instant) {
    queue.schedule((index, event), at: time)
  }

  /// Delivers the events that have arrived.
  /// - Returns: the indices of the cores that need a turn.
  mutating func deliverEvents(at now: Instant) -> [Int] {
    var dueAgents: [Int] = []
    while let time = queue.nextTime, time <= now, let (index, event) = queue.popFirst()?.happening {
      if let event {
        inboxes[index].append(event)
      } else {
        guard deadlines[index] == time else { continue }
        deadlines[index] = nil
      }
      if !isDue[index] { dueAgents.append(index) }
      isDue[index] = true
    }
    return dueAgents
  }

  mutating func runTurn(of index: Int, at now: Now) -> [Member.Effect] {
    var effects: [Member.Effect] = []
    for event in inboxes[index] { cores[index].handle(event, at: now, into: &effects) }
    inboxes[index].removeAll(keepingCapacity: true)
    isDue[index] = false
    cores[index].decide(at: now, into: &effects)
    let deadline = cores[index].nextDeadline.map { max($0, now.boot + turnTime) }
    if let deadline, deadline != deadlines[index], deadline.microseconds < TimeSpan.never.microseconds {
      queue.schedule((index, nil), at: deadline)
    }
    deadlines[index] = deadline
    return effects
  }
}

extension TimeSpan {
  /// A timeout that no simulation reaches. Sums with it don't overflow.
  package static var never: TimeSpan { .microseconds(1 << 61) }
}
