/// Keeps a large value on the heap. Copies stay independent, because a change copies a shared value first.
///
/// A core has hundreds of fields. If a harness stores it inline, unoptimised tests get the code to copy them at each use.
@propertyWrapper package struct OnHeap<Value> {
  private final class Storage {
    var value: Value
    init(_ value: Value) { self.value = value }
  }

  private var storage: Storage

  package init(wrappedValue: Value) { storage = Storage(wrappedValue) }

  package var wrappedValue: Value {
    _read { yield storage.value }
    _modify {
      if !isKnownUniquelyReferenced(&storage) { storage = Storage(storage.value) }
      yield &storage.value
    }
  }
}
