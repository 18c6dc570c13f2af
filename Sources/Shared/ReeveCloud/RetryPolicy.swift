/// Repeats calls that fail with a transient `CloudError`.
///
/// The delays follow "full jitter" (Marc Brooker, Exponential Backoff and Jitter, 2015).
package struct RetryPolicy: Sendable {
  /// The number of calls, including the first.
  package var attempts: Int
  /// The longest delay before the second call. It doubles for each further call.
  package var base: Duration
  /// The longest delay before any call.
  package var cap: Duration

  package static let once = RetryPolicy(attempts: 1)

  package init(attempts: Int = 5, base: Duration = .milliseconds(200), cap: Duration = .seconds(10)) {
    self.attempts = attempts
    self.base = base
    self.cap = cap
  }

  /// - Throws: the error of the last call, or `CancellationError`.
  package func run<Value>(_ body: () async throws -> Value) async throws -> Value {
    var limit = base
    for _ in 1..<max(1, attempts) {
      do {
        return try await body()
      } catch let error as CloudError where error.isTransient {
        try await Task.sleep(for: limit * Double.random(in: 0...1))
        limit = min(limit * 2, cap)
      }
    }
    return try await body()
  }
}
