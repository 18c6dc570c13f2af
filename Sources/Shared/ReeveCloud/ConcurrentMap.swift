extension Array where Element: Sendable {
  /// Transforms up to `limit` elements at the same time. The first error cancels the others.
  /// - Returns: the results in the order of the elements.
  @discardableResult package func concurrentMap<Value: Sendable>(
    atMost limit: Int,
    _ transform: @escaping @concurrent @Sendable (Element) async throws -> Value
  ) async throws -> [Value] {
    try await withThrowingTaskGroup(of: (Int, Value).self) { group in
      var results: [(Int, Value)] = []
      for (i, element) in enumerated() {
        if i >= limit, let result = try await group.next() { results.append(result) }
        try Task.checkCancellation()
        group.addTask { (i, try await transform(element)) }
      }
      for try await result in group { results.append(result) }
      return results.sorted { $0.0 < $1.0 }.map(\.1)
    }
  }
}
