import ReeveModel

extension ClusterState {
  /// The values that all tasks of a template share.
  func commonView(of template: TemplateNumber, in job: Job) -> TaskView {
    let sharedTemplate = templates[template.index]
    var view = TaskView(number: TaskNumber(0), name: "", job: job.spec.id, state: .blocked)
    view.resources = sharedTemplate.resources
    view.memoryMax = sharedTemplate.memoryMax
    view.constraints = sharedTemplate.nodeConstraints
    view.preferences = sharedTemplate.preferences
    view.user = job.spec.user
    view.placement = sharedTemplate.placement
    view.nodes = sharedTemplate.nodes
    view.sameRack = sharedTemplate.sameRack
    view.timeLimit = sharedTemplate.timeLimit
    view.beginTime = sharedTemplate.beginTime
    view.labels = sharedTemplate.labels
    view.inputs = sharedTemplate.inputs
    view.outputs = sharedTemplate.outputs
    view.outputFiles = sharedTemplate.outputFiles.relative(
      to: sharedTemplate.directory.map { sharedTemplate.container?.mounts.pathOnNode(of: $0) ?? $0 }
    )
    view.submitted = job.submitted
    return view
  }

  func explainMembers(of gang: GangRecord, _ view: TaskView) -> Explanation {
    func names(where isWanted: (GangRecord.Member) -> Bool) -> String {
      let members = gang.members.filter(isWanted)
      let shownMax = 4
      let names = members.prefix(shownMax).map { registry[$0.node].name.quoted }
      return names.joined(separator: ", ")
        + (members.count > shownMax ? " and \(members.count - shownMax) more" : "")
    }
    let sentence: String
    if let cause = gang.stopCause {
      sentence =
        "The task has ended on node \(registry[cause.node].name.quoted). "
        + "Waiting for its other nodes to stop it, or to be lost: \(names { !$0.hasEnded })."
    } else if view.state == .running {
      sentence = "The task is running on \(gang.members.count) nodes: \(names { _ in true })."
    } else {
      sentence =
        "The task is starting on \(gang.members.count) nodes. Waiting for \(names { !$0.hasStarted })."
    }
    return Explanation(task: view, code: view.state == .running ? .running : .starting, sentence: sentence)
  }
}
