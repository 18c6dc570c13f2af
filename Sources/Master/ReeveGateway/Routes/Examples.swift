import ReeveModel
import ReeveOutput

// Example rows. Their fields describe the API's objects.

extension JobRow {
  static let example = JobRow(JobProgress(id: JobID("nightly")))
}

extension TaskRow {
  static let example = TaskRow(
    TaskView(number: TaskNumber(1), name: "tile", job: JobID("nightly"), state: .running)
  )

  static let detailedExample: TaskRow = {
    var view = example.task
    view.details = TaskView.Details(command: ["true"], environment: [], after: [], end: nil)
    return TaskRow(view)
  }()
}

extension ExplanationSheet {
  static let example = ExplanationSheet(Explanation(task: TaskRow.example.task, code: .running, sentence: ""))
}

extension NodeRow {
  static let example = NodeRow(
    NodeView(status: NodeStatus(number: NodeNumber(1), name: "node-0", state: .up), rack: "rack-0")
  )
}

extension RackRow {
  static let example = RackRow(RackView(number: RackNumber(1), name: "rack-0", state: .connected))
}

extension MasterRow {
  static let example = MasterRow(MasterView(address: "127.0.0.1:7070", isLeading: true, behind: 0, pid: 1))
}

extension FrameworkRow {
  static let example = FrameworkRow(
    FrameworkView(
      info: FrameworkInfo(id: JobID("search")),
      state: .connected,
      job: JobProgress(id: JobID("search")),
      code: .noDemand,
      sentence: ""
    )
  )
}

extension OfferRow {
  static let example = OfferRow(
    OfferView(
      id: OfferID(1),
      framework: JobID("search"),
      role: "research",
      rack: "rack-0",
      resources: .zero,
      count: 1,
      age: .zero,
      expires: .zero
    )
  )
}

extension RoleRow {
  static let example = RoleRow(RoleView(role: Role(name: "research")))
}

extension UserRow {
  static let example = UserRow(UserView(name: "ada", used: .zero, now: SharePair()))
}
