import ReeveModel

extension Cluster {
  /// The jobs with running tasks and what these hold, by descending dominant share.
  /// - Complexity: O(attempts).
  var jobsBySize: [(job: JobNumber, held: ResourceSet)] {
    var counts: [TemplateNumber: Int] = [:]
    var heldByJob: [JobNumber: ResourceSet] = [:]
    for (task, attempt) in state.active where attempt.hasStarted {
      counts[attempt.template, default: 0] += 1
      let isExclusive = state.holdings[attempt.template.index].isExclusive
      guard let size = isExclusive ? exclusiveSize(of: task, endingOn: nil) : state.limits.sizes[task] else {
        continue
      }
      let growth = size.resources - state.holdings[attempt.template.index].resources.standard
      heldByJob[state.jobs[attempt.job].head, default: .zero].standard += growth
    }
    for (template, count) in counts {
      let head = state.jobs[state.jobs.job(of: template)].head
      heldByJob[head, default: .zero].add(state.holdings[template.index].resources, times: count)
    }
    let total = total
    let sizes = heldByJob.map { (job: $0.key, held: $0.value, share: $0.value.dominantShare(of: total)) }
    return sizes.sorted { ($0.share, $0.job) > ($1.share, $1.job) }.map { ($0.job, $0.held) }
  }
}
