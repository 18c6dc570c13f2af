import ReeveModel

extension ClusterState {
  /// Checks that the plan is still valid, and notes the jobs in which the reused tasks ran.
  func prepareResumption(_ spec: inout JobSpec) throws(Refusal) {
    let files = spec.files
    let expired = Refusal(
      .conflict,
      field: "resume",
      "a job with results to reuse was forgotten or has expired",
      hint: "submit the job without --resume"
    )
    guard jobs.has(files.source) else { throw expired }
    let source = jobs[files.source]
    guard source.ended == files.sourceEnded, !source.spec.files.isDeleted, jobs[files: spec.fileID] == nil,
      jobs[spec.id, of: spec.user].map({
        jobs.isOver($0) && !jobs[$0].isOfOpenJob && jobs[$0].spec.id == spec.id
      }) ?? true
    else {
      throw Refusal(
        .conflict,
        field: "resume",
        "job \"\(source.spec.id)\" was retried, resumed or deleted meanwhile",
        hint: "check it with `reeve ps --all`, and try again"
      )
    }
    var keptIDs = Set(files.keptIDs)
    for run in files.reused.runs {
      var task = TaskNumber(UInt64(run.indices.lowerBound + run.value))
      while task.index < run.indices.upperBound + run.value {
        guard let origin = jobs.number(of: task).map({ jobs[$0] }) else { throw expired }
        keptIDs.insert(origin.spec.fileID)
        task = origin.task(origin.count)
      }
    }
    spec.files.keptIDs = keptIDs.sorted()
  }
}
