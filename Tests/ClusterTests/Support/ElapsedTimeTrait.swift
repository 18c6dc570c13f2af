import Testing

/// Prints the time of each test case for `Scripts/test`. The library's own times include the wait for other parallel tests.
struct ElapsedTimeTrait: SuiteTrait, TestTrait, TestScoping {
  var isRecursive: Bool { true }

  @concurrent func provideScope(
    for test: Test,
    testCase: Test.Case?,
    performing function: @concurrent @Sendable () async throws -> Void
  ) async throws {
    let start = ContinuousClock.now
    defer {
      if testCase != nil { print("elapsed: \((ContinuousClock.now - start) / .seconds(1)) \(test.id)") }
    }
    try await function()
  }
}
