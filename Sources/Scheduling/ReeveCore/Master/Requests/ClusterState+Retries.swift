import ReeveModel

// The reasons for which ended tasks can't run again.
extension ClusterState {
  /// Rejects the retry of a framework's job. The framework has received the results, and resubmits tasks
  /// itself.
  func checkRetry(_ selector: TaskSelector) throws(Refusal) {
    if let head = jobs[JobID(selector.job)], jobs[head].framework != .batch {
      throw Refusal(
        .conflict,
        field: "job",
        "job \"\(selector.job)\" belongs to a framework, so only the framework can retry its tasks"
      )
    }
  }

  /// Rejects tasks with a terminal, because their client has left.
  func checkTerminals(of series: [TaskRange]) throws(Refusal) {
    for (number, _) in jobs.taskIndices(of: series) {
      // Such a task is alone in its job.
      let job = jobs[number]
      if templates[job.template(at: 0).index].hasTerminal {
        throw Refusal(
          .conflict,
          field: "task",
          "job \(job.spec.id) had a terminal, so it can't be retried",
          hint: "start it again with `reeve run --pty`"
        )
      }
    }
  }

  /// Rejects a new series in jobs whose dependencies have no record any more.
  func checkTargets(of tasks: [TaskRange]) throws(Refusal) {
    for (part, _) in jobs.taskIndices(of: tasks) {
      if let i = jobs[part].externalTargets.firstIndex(where: { !jobs.has($0.job) }) {
        let id = jobs[part].spec.id
        let target = jobs[part].spec.externalDependencies[i].job
        throw Refusal(
          .conflict,
          field: "job",
          "job \"\(id)\" can't be retried, because it depends on job \"\(target)\", which was forgotten or has expired",
          hint: "submit it again without that dependency"
        )
      }
    }
  }

  /// Rejects a retry that could replace results of another job.
  func checkNotReused(_ runs: [TaskRange]) throws(Refusal) {
    for (job, _) in jobs.taskIndices(of: runs) {
      if let reuser = jobs.reusers(of: job).last {
        let id = fullName(ofJob: job)
        let newID = fullName(ofJob: reuser)
        throw Refusal(
          .conflict,
          field: "job",
          "job \"\(id)\" can't be retried, because job \"\(newID)\" reuses its results",
          hint: "retry job \(newID), or submit the job again with --resume \(id)"
        )
      }
    }
  }
}
