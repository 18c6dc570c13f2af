import Synchronization

/// Gives the calls of an operation their request IDs. A repeat of the operation gets the same ones.
package final class RequestIDs: Sendable {
  @TaskLocal package static var current: RequestIDs?

  private let operation: UInt64
  private let callsByMethod = Mutex<[String: Int]>([:])

  /// `operation` is a random number that stays the same for all tries.
  package init(operation: UInt64) { self.operation = operation }

  func next(for method: String) -> String {
    callsByMethod.withLock { calls in
      calls[method, default: 0] += 1
      return "\(operation)-\(method)-\(calls[method, default: 0])"
    }
  }
}
