import HeapModule
package import ReeveModel

/// A queue of events in virtual time. Simultaneous events keep the order in which they were scheduled.
package struct EventQueue<Event: Sendable>: Sendable {
  private var entries = Heap<ScheduledSlot>()
  private var slots: [Event?] = []
  private var vacant: [Int] = []
  private var scheduledCount: UInt64 = 0

  package init() {}

  package var isEmpty: Bool { entries.isEmpty }
  package var nextTime: Instant? { entries.min?.time }

  package mutating func schedule(_ event: Event, at time: Instant) {
    let slot = vacant.popLast() ?? slots.count
    if slot == slots.count { slots.append(event) } else { slots[slot] = event }
    scheduledCount += 1
    entries.insert(ScheduledSlot(time: time, sequence: scheduledCount, slot: slot))
  }

  package mutating func popFirst() -> (time: Instant, happening: Event)? {
    guard let first = entries.popMin() else { return nil }
    vacant.append(first.slot)
    return slots[first.slot].take().map { (first.time, $0) }
  }
}

/// An entry of the heap. The events are large, so they stay in their slots when entries move.
private struct ScheduledSlot: Comparable, Sendable {
  var time: Instant
  var sequence: UInt64
  var slot: Int

  static func < (a: Self, b: Self) -> Bool { a.time == b.time ? a.sequence < b.sequence : a.time < b.time }
}
