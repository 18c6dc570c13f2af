import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveOutput

extension ClusterClient {
  /// Warns on standard error if the cluster's policy ignores priorities.
  @concurrent func noticeIgnoredPriorities() async {
    // Errors are ignored, because the command itself has succeeded.
    guard let policy = try? await policy() else { return }
    if policy.order == .priority, policy.terms.contains(where: { $0.factor == .priority && $0.weight > 0 }) {
      return
    }
    StandardError.notice(
      "the priority has no effect under the policy \(policy.order.shown)",
      hint: "make it count with `reeve policy set priority --backfill`"
    )
  }
}
