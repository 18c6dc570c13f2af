import HeapModule
public import ReeveModel

/// A queue of events in virtual time. Simultaneous events keep the order in which they were scheduled.
///
/// The generic part is inlinable, because the simulator would otherwise look up its types for each event.
@usableFromInline package struct EventQueue<Event: Sendable>: Sendable {
  @usableFromInline var order = SlotHeap()
  @usableFromInline var slots: [Event?] = []
  @usableFromInline var vacant: [Int] = []

  package init() {}

  package var isEmpty: Bool { nextTime == nil }
  package var nextTime: Instant? { order.nextTime }

  @inlinable package mutating func schedule(_ event: Event, at time: Instant) {
    let slot = vacant.popLast() ?? slots.count
    if slot == slots.count { slots.append(event) } else { slots[slot] = event }
    order.insert(slot, at: time)
  }

  @inlinable package mutating func popFirst() -> (time: Instant, happening: Event)? {
    guard let (time, slot) = order.popFirst(), let event = slots[slot].take() else { return nil }
    vacant.append(slot)
    return (time, event)
  }
}

/// The order of the slots. The events are large, so they stay in their slots when entries move.
@usableFromInline struct SlotHeap: Sendable {
  private struct Entry: Comparable, Sendable {
    var time: Instant
    var sequence: UInt64
    var slot: Int

    static func < (a: Self, b: Self) -> Bool { a.time == b.time ? a.sequence < b.sequence : a.time < b.time }
  }

  private var entries = Heap<Entry>()
  private var insertedCount: UInt64 = 0

  var nextTime: Instant? { entries.min?.time }

  @usableFromInline mutating func insert(_ slot: Int, at time: Instant) {
    insertedCount += 1
    entries.insert(Entry(time: time, sequence: insertedCount, slot: slot))
  }

  @usableFromInline mutating func popFirst() -> (Instant, Int)? {
    entries.popMin().map { ($0.time, $0.slot) }
  }
}
