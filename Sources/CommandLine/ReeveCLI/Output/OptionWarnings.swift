import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

// Warnings about options that won't act.
extension [Refusal] {
  /// The warnings for JSON. Empty: there are none.
  var fields: [Field] { isEmpty ? [] : [Field("optionWarnings", .strings(map(\.text)))] }

  func report() {
    for warning in self { StandardError.notice(warning.message, hint: warning.hint) }
  }
}

extension ClusterClient {
  /// Gives a changed priority the warnings of a submission.
  @concurrent func noticeIgnoredPriorities(upTo priority: Int32) async {
    // Errors are ignored, because the command itself has succeeded.
    guard let policy = try? await policy() else { return }
    var context = OptionContext()
    context.policyName = policy.order.shown
    context.looksAtPriorities =
      policy.preempt
      || policy.order == .priority && policy.terms.contains { $0.factor == .priority && $0.weight != 0 }
    if let limits = try? await user(named: nil).limits, limits.hasMaxPriority {
      context.priorityMax = limits.maxPriority
    }
    var job = JobSpec(id: JobID(""))
    job.templates = [TaskTemplate()]
    job.templates[0].priority = priority
    job.optionWarnings(in: context).report()
  }
}
