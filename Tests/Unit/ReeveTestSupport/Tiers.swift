import Foundation
package import Testing

/// Whether the sources are optimised. Only unoptimised code evaluates assertions.
private let isOptimised: Bool = {
  var isOptimised = true
  func noteAssertion() -> Bool {
    isOptimised = false
    return true
  }
  assert(noteAssertion())
  return isOptimised
}()

private func isSet(_ variable: String) -> Bool { ProcessInfo.processInfo.environment[variable] == "1" }

/// Whether tests of load and scale run. `Scripts/test` asks for them with `--suite`, `--all` and `--filter`.
package let isLongRun = isOptimised && isSet("REEVE_LONG_TESTS")

extension Trait where Self == ConditionTrait {
  /// The test computes for seconds without optimisation. The short tiers and `swift test` skip it.
  package static var slow: Self {
    .enabled(if: isSet("REEVE_SLOW_TESTS"), "left to Scripts/test --ci, or REEVE_SLOW_TESTS=1")
  }

  /// The test searches through many cases, or limits the CPU time.
  package static var optimised: Self { .enabled(if: isOptimised, "left to Scripts/test --optimised") }

  /// The test loads a cluster, or simulates a large one.
  package static var long: Self {
    .enabled(if: isLongRun, "a load test. Run its suite with Scripts/test --optimised --suite")
  }
}
