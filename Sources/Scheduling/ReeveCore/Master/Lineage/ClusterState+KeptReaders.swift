import ReeveModel

extension ClusterState {
  /// Rejects a series of a finished job that keeps a reader of results that have changed since the job's end.
  ///
  /// Otherwise the job would have results of two versions, and `OutdatedTasks` relies on none having old ones.
  func checkKeptReaders(outside series: [TaskRange]) throws(Refusal) {
    let series = series.distinct
    var budget = WorkBudget()
    var values = ReferredValues()
    var lastChanges: [JobNumber: AttemptID] = [:]
    for head in Set(jobs.taskIndices(of: series).map { jobs[$0.job].head }).sorted() where jobs.isOver(head) {
      let sources = jobs.parts(of: head).flatMap { jobs[$0].inputSets }.compactMap(head(ofSet:)).filter {
        $0 != head
      }
      for source in sources where lastChanges[source] == nil { lastChanges[source] = lastChange(in: source) }
      let end = jobs[head].attemptAfterEnd
      guard sources.contains(where: { lastChanges[$0, default: .none] >= end }) else { continue }
      for task in jobs.tasks(of: [head]).subtracting(series).tasks where state(of: task) == .succeeded {
        let job = jobs.job(of: task)
        let files = values.lookUpLaunch(of: jobs[job].taskIndex(task), in: job, self).files
        guard budget.spend(items: 1, steps: values.takeSteps()) else {
          throw refusal(of: head, because: "too many tasks may have read files that have changed")
        }
        for file in files where jobs[jobs.job(of: file.task)].head != head {
          if let since = outputs.lineage(of: file.task)?.since, since >= end {
            throw refusal(
              of: head,
              because: "\(fullName(of: task)) has read \(file.value.path.quoted) before the results of "
                + "\(fullName(of: file.task)) changed"
            )
          }
        }
      }
    }
  }

  private func lastChange(in head: JobNumber) -> AttemptID {
    outputs.tasks(in: jobs.tasks(of: [head])).reduce(.none) {
      max($0, outputs.lineage(of: $1)?.since ?? .none)
    }
  }

  private func refusal(of head: JobNumber, because cause: String) -> Refusal {
    let id = fullName(ofJob: head)
    return Refusal(
      .conflict,
      field: "job",
      "job \(id.quoted) can't be retried, because \(cause)",
      hint: "submit it again with --resume \(id.shellWord), or run `reeve retry --completed \(id.shellWord)`"
    )
  }
}
