import Foundation
import Testing

/// Tests with real processes, one cluster at a time. Several at once would overload a machine with two cores.
@Suite("Cluster", parallelism, TemporaryCluster.keepingLogs) struct ClusterTests {
  /// Clusters that mostly wait. `Scripts/test` runs a few of these tests at the same time.
  ///
  /// The simulator and the chaos tests run beside them, so they must pass on a busy machine. Tests that
  /// fill the machine themselves belong directly to `ClusterTests`.
  @Suite("Parallel", ElapsedTimeTrait()) struct ParallelTests {}
}

/// Only `Scripts/test` limits the number of parallel tests, and only for `ParallelTests`.
private let parallelism: any SuiteTrait = {
  let limit = ProcessInfo.processInfo.environment["SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH"]
  return limit == nil ? ParallelizationTrait.serialized : ConditionTrait.enabled(if: true)
}()
