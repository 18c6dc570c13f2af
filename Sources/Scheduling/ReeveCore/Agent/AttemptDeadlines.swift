import HeapModule
import ReeveModel

/// Deadlines of attempts, in a heap.
///
/// The deadline of an ended attempt stays until it expires, or until most entries are outdated. Ending an
/// attempt therefore needs no search.
struct AttemptDeadlines: Sendable {
  private var heap = Heap<Deadline>()

  private struct Deadline: Comparable, Sendable {
    let due: Instant
    let attempt: AttemptID

    static func < (a: Deadline, b: Deadline) -> Bool { (a.due, a.attempt) < (b.due, b.attempt) }
  }

  var count: Int { heap.count }
  var next: Instant? { heap.min?.due }
  var attempts: Set<AttemptID> { Set(heap.unordered.map(\.attempt)) }

  mutating func insert(_ attempt: AttemptID, at dueAt: Instant) {
    heap.insert(Deadline(due: dueAt, attempt: attempt))
  }

  /// - Complexity: O(*n*).
  mutating func remove(_ attempt: AttemptID) { heap = Heap(heap.unordered.filter { $0.attempt != attempt }) }

  /// - Complexity: O(*n*).
  func deadline(of attempt: AttemptID) -> Instant? { heap.unordered.first { $0.attempt == attempt }?.due }

  /// Removes and returns attempts whose deadline has passed, the earliest first. Outdated entries at the
  /// front are removed, too, so that they cause no turn.
  mutating func takeDue(at now: Instant, where isLive: (AttemptID) -> Bool) -> [AttemptID] {
    var dueAttempts: [AttemptID] = []
    while let first = heap.min {
      guard isLive(first.attempt) else { heap.removeMin(); continue }
      guard first.due <= now else { break }
      dueAttempts.append(heap.removeMin().attempt)
    }
    return dueAttempts
  }

  /// Removes outdated entries if they are the majority.
  mutating func prune(_ count: Int, where isThere: (AttemptID) -> Bool) {
    guard heap.count > 2 * count + 64 else { return }
    heap = Heap(heap.unordered.filter { isThere($0.attempt) })
  }
}
