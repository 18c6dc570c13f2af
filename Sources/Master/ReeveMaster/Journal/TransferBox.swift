import Synchronization

/// Moves a large value from one owner to the next. If both held it, the first change would copy all of it.
final class TransferBox<Value: Sendable>: Sendable {
  private let value: Mutex<Value?>

  init(_ value: Value?) { self.value = Mutex(value) }

  /// Takes the value out.
  /// - Returns: `nil` if there is none or it was already taken.
  func take() -> Value? { value.withLock { $0.take() } }
}
