package import ReeveModel

extension Task where Success == Never, Failure == Never {
  /// Sleeps for a time of the model.
  /// - Throws: `CancellationError` as soon as the task is cancelled.
  package static func sleep(_ span: TimeSpan) async throws {
    try await sleep(for: .microseconds(span.microseconds))
  }
}
