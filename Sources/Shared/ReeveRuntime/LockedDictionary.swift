public import Synchronization

/// A dictionary behind a lock. It maps sessions to outboxes and requests to promises, for example.
@usableFromInline package final class LockedDictionary<Key: Hashable & Sendable, Value: Sendable>: Sendable {
  @usableFromInline let entries: Mutex<[Key: Value]>

  @inlinable package init(_ entries: [Key: Value] = [:]) { self.entries = Mutex(entries) }

  @inlinable package func insert(_ value: Value, for key: Key) { entries.withLock { $0[key] = value } }
  @inlinable @discardableResult package func remove(_ key: Key) -> Value? {
    entries.withLock { $0.removeValue(forKey: key) }
  }
  /// Changes a value. `nil`: there is none.
  @inlinable package func change(_ key: Key, _ body: (inout Value) -> Void) -> Value? {
    entries.withLock { entries in
      guard var value = entries[key] else { return nil }
      body(&value)
      entries[key] = value
      return value
    }
  }
  package func removeAll() -> [Value] {
    entries.withLock { entries in
      defer { entries = [:] }
      return Array(entries.values)
    }
  }
  package var all: [Key: Value] { entries.withLock { $0 } }
  @inlinable package var isEmpty: Bool { entries.withLock { $0.isEmpty } }
  @inlinable package subscript(key: Key) -> Value? { entries.withLock { $0[key] } }
}

/// Returns 1, 2, 3 and so on.
package final class SequenceGenerator: Sendable {
  private let last = Atomic<UInt64>(0)
  package init() {}
  package func next() -> UInt64 { last.add(1, ordering: .relaxed).newValue }
}
