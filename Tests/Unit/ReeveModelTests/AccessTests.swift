import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Access levels and redaction") struct AccessTests {
  private let ann = Caller(user: "ann", access: .user)
  private let owners: [JobID: [String]] = ["own": ["ann"], "other": ["bob"], "own.2": ["bob"], "old": [""]]

  @Test func `each level allows exactly its actions`() {
    func allowed(_ access: AccessLevel, owner: String) -> [AccessAction] {
      AccessAction.allCases.filter { Caller(user: "ann", access: access).may($0, owner: owner) }
    }
    #expect(allowed(.viewer, owner: "ann") == [.view])
    #expect(allowed(.user, owner: "ann") == [.view, .readJob, .submit, .manageJob, .enterJob])
    #expect(allowed(.user, owner: "bob") == [.view, .submit])
    #expect(allowed(.operator, owner: "bob") == AccessAction.allCases)
    #expect(!Caller(user: "", access: .user).ownsAllJobs)
  }

  @Test func `the owner of a new job is the caller, also for an operator`() throws {
    #expect(try ann.owner(requested: "") == "ann" && ann.owner(requested: "ann") == "ann")
    #expect(throws: Refusal.self) { try Caller(user: "ann", access: .operator).owner(requested: "bob") }
  }

  @Test func `selectors of a user match only its own jobs`() {
    func restricted(_ selector: TaskSelector) -> Result<TaskSelector, Refusal> {
      Result { () throws(Refusal) in try ann.restrict(selector, for: .manageJob, owners: owners) }
    }
    func code(_ selector: TaskSelector) -> Refusal.Code? {
      if case .failure(let refusal) = restricted(selector) { refusal.code } else { nil }
    }
    #expect(restricted(TaskSelector(job: "own")) == .success(TaskSelector(job: "ann@own")))
    #expect(restricted(TaskSelector(job: "own.2")) == .success(TaskSelector(job: "ann@own.2")))
    let running = TaskSelector(job: "", state: "running")
    #expect(restricted(running) == .success(TaskSelector(job: "", state: "running", user: "ann")))
    for job in ["other", "other.1", "bob@own.2", "old"] {
      #expect(code(TaskSelector(job: job)) == .denied, "\(job)")
    }
    #expect(code(TaskSelector(job: "", user: "bob")) == .denied)
    #expect(code(TaskSelector(job: "future")) == .notFound)
  }

  @Test func `a redacted answer keeps state and reason, and nothing that quotes the task`() throws {
    var task = TaskView(number: TaskNumber(1), name: "t", job: JobID("other"), state: .failed)
    task.reason = .exitCode
    task.status = 3
    task.inputs = ["hush"]
    task.outputs = ["hush"]
    task.details = TaskView.Details(
      command: ["hush"],
      environment: [TaskTemplate.Variable(name: "A", value: "hush")],
      after: [],
      end: TaskEnd.Detail(message: "hush", stdoutTail: [1], stderrTail: [2])
    )
    task.user = "bob"
    task.details?.value = "hush"
    task.details?.secrets = ["hush"]
    task.details?.live = LiveUse()
    task.details?.live?.progress = try TaskProgress(fraction: 0.5, message: "hush")
    task.details?.live?.checkpoint = CheckpointStatus(problem: "hush")
    let explained = Answer.explained(Explanation(task: task, code: .ended, sentence: "hush"))
    for answer in [Answer.tasks([task], next: 0), explained] {
      #expect(!"\(answer.redacted(for: ann))".contains("hush"))
      #expect(answer.redacted(for: Caller(user: "bob", access: .user)) == answer)
    }
    task.redact()
    #expect(task.details?.end == TaskEnd.Detail() && task.reason == .exitCode && task.status == 3)
  }

  @Test func `a placeholder can't choose the data set of an input`() {
    var job = JobSpec(id: JobID("j"))
    job.templates = [TaskTemplate(command: ["true"])]
    job.templates[0].inputs = ["%{value}", "scenes:%{index}", "plain"]
    job.pinInputSets()
    #expect(job.templates[0].inputs == [":%{value}", "scenes:%{index}", "plain"])
  }
}

@Suite("Reserved job IDs") struct ReservedIDTests {
  @Test func `a job can't have the name of an upload`() throws {
    #expect(throws: Refusal.self) { try JobID("upload-0123456789abcdef").validateChoice() }
    try JobID("upload-photos").validateChoice()
  }
}
