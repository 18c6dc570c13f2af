import ReeveClient
import ReeveModel

extension ReeveClient {
  /// Warns on standard error if the cluster's policy ignores priorities.
  @concurrent func noticeIgnoredPriorities() async {
    // Errors are ignored, because the command itself has succeeded.
    guard let policy = try? await policy(), !policy.looksAtPriorities else { return }
    StandardError.notice(
      "the priority has no effect under the policy \(policy.order.word)",
      hint: "make it count with `reeve policy set priority --backfill`"
    )
  }
}
