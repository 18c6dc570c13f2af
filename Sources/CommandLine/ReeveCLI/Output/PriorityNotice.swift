import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveOutput

extension ClusterClient {
  /// Warns on standard error if the cluster's policy ignores priorities, or if they exceed the caller's highest.
  @concurrent func noticeIgnoredPriorities(upTo priority: Int32) async {
    // Errors are ignored, because the command itself has succeeded.
    guard let policy = try? await policy() else { return }
    if policy.order == .priority, policy.terms.contains(where: { $0.factor == .priority && $0.weight > 0 }) {
      guard let limits = try? await user(named: nil).limits, limits.hasMaxPriority,
        priority > limits.maxPriority
      else { return }
      return StandardError.notice(
        "priority \(priority) orders your own tasks, but counts as \(limits.maxPriority) against other users",
        hint: "an operator can change this with `reeve users set USER --max-priority`"
      )
    }
    StandardError.notice(
      "the priority has no effect under the policy \(policy.order.shown)",
      hint: "make it count with `reeve policy set priority --backfill`"
    )
  }
}
