import ReeveModel

// Jobs that reuse results of other jobs. `ResumePlan` has chosen the tasks on another thread.
extension MasterCore {

  /// Binds inputs to the jobs that have their IDs now, because an ID can pass to another job.
  func resolveInputSets(of spec: inout JobSpec) throws(Refusal) {
    let inputs = spec.templates.flatMap(\.inputs)
    guard !inputs.isEmpty else { return }
    if let refusal = state.foreignInput(among: inputs, of: spec.id, spec.user, readsAllJobs: true) {
      throw refusal
    }
    let id = spec.id
    let user = spec.user
    let fileID = cluster.state.fileID(ofNew: spec)
    for i in spec.templates.indices {
      spec.templates[i].inputs = spec.templates[i].inputs.map { input in
        guard let fileID, input.hasPrefix("\(id):") else { return cluster.state.withFileID(input, of: user) }
        return fileID.text + input.dropFirst(id.text.count)
      }
    }
  }

  /// Whether another job reuses results of the job of these tasks.
  func isReused(_ run: TaskRange) -> Bool {
    !cluster.state.jobs.reusers(of: cluster.state.jobs.job(of: run.first)).isEmpty
  }

  /// Says where the result and the files of a task are.
  func fillOrigin(of view: inout TaskView, _ taskIndex: Int, in spec: JobSpec) {
    view.origin = spec.files.origin(of: taskIndex)
    guard let origin = view.origin, let number = cluster.state.jobs.number(of: origin) else {
      return view.keptAs = "\(spec.fileID)/\(view.name)"
    }
    let job = cluster.state.jobs[number]
    view.keptAs = "\(job.spec.fileID)/\(job.name(at: job.taskIndex(origin)))"
    view.originName = cluster.state.fullName(of: origin)
    view.submitted = job.submitted
  }
}
