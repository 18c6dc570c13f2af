import ReeveModel

/// A queue of events in virtual time. Simultaneous events keep the order in which they were scheduled.
struct EventQueue<Event: Sendable>: Sendable {
  /// An entry of the heap. The events are large, so they stay in their slots when entries move.
  private struct Entry: Sendable {
    var time: Instant
    var sequence: UInt64
    var slot: Int

    func precedes(_ other: Entry) -> Bool {
      time == other.time ? sequence < other.sequence : time < other.time
    }
  }

  /// A binary heap: the first at the root.
  private var entries: [Entry] = []
  private var slots: [Event?] = []
  private var vacant: [Int] = []
  private var scheduledCount: UInt64 = 0

  var isEmpty: Bool { entries.isEmpty }
  var nextTime: Instant? { entries.first?.time }

  mutating func schedule(_ event: Event, at time: Instant) {
    scheduledCount += 1
    entries.append(Entry(time: time, sequence: scheduledCount, slot: storeEvent(event)))
    var child = entries.count - 1
    while child > 0 {
      let parent = (child - 1) / 2
      guard entries[child].precedes(entries[parent]) else { break }
      entries.swapAt(child, parent)
      child = parent
    }
  }

  mutating func popFirst() -> (time: Instant, happening: Event)? {
    guard let first = entries.first, let last = entries.popLast() else { return nil }
    if !entries.isEmpty {
      entries[0] = last
      sink()
    }
    vacant.append(first.slot)
    return slots[first.slot].take().map { (first.time, $0) }
  }

  private mutating func storeEvent(_ event: Event) -> Int {
    guard let slot = vacant.popLast() else {
      slots.append(event)
      return slots.count - 1
    }
    slots[slot] = event
    return slot
  }

  private mutating func sink() {
    var parent = 0
    while true {
      var smallest = parent
      for child in 2 * parent + 1...2 * parent + 2 where child < entries.count {
        if entries[child].precedes(entries[smallest]) { smallest = child }
      }
      guard smallest != parent else { return }
      entries.swapAt(smallest, parent)
      parent = smallest
    }
  }
}
