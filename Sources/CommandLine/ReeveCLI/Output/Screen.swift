import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Repeats a display: in place on a terminal, otherwise below the last one.
struct Screen {
  private let isTerminal = StandardOutput.isTerminal

  /// The longest time between updates. Some changes, such as a new priority, don't appear in the overview.
  private static let refreshIntervalMax = Duration.seconds(5)

  /// Shows the display now and after each change in the cluster, at most once a second.
  ///
  /// This function runs until it is cancelled or fails.
  @concurrent func refreshContinuously(
    _ client: ClusterClient,
    show: @escaping @Sendable (Reeve_Api_V1_Overview) async throws -> Void
  ) async throws {
    let (changes, changeContinuation) = AsyncStream.makeStream(
      of: Reeve_Api_V1_Overview.self,
      bufferingPolicy: .bufferingNewest(1)
    )
    try await withThrowingTaskGroup(of: Void.self) { group in
      let last = LatestValue<Reeve_Api_V1_Overview>()
      group.addTask {
        let outagePolicy = OutagePolicy.announced { StandardError.write($0 + "\n") }
        try await client.watchCluster(outagePolicy: outagePolicy) { overview in
          last.value = overview
          changeContinuation.yield(overview)
        }
      }
      group.addTask {
        while true {
          try await Task.sleep(for: Self.refreshIntervalMax)
          if let overview = last.value { changeContinuation.yield(overview) }
        }
      }
      group.addTask {
        for await overview in changes {
          if isTerminal { StandardOutput.write("\u{1b}[H\u{1b}[J") }
          do { try await show(overview) } catch let failure as Refusal where failure.code == .unavailable {
            // The stream above reports the outage. When a master is back, it sends the next overview.
            continue
          }
          if !isTerminal { StandardOutput.write("\n") }
          StandardOutput.flush()
          try await Task.sleep(for: .seconds(1))
        }
      }
      defer { group.cancelAll() }
      try await group.next()
    }
  }
}
