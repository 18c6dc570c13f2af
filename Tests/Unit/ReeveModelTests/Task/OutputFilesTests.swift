import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Output files") struct OutputFilesTests {
  private func job(_ files: OutputFiles, tasks: Int = 1, indices: UInt32? = nil) -> JobSpec {
    var job = JobSpec.of(tasks)
    job.templates[0].outputFiles = files
    if let indices { job.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: indices)])] }
    return job
  }

  @Test(arguments: [
    ("", "isn't the path of a file"), ("logs/", "isn't the path of a file"),
    ("%{jobid}.txt", "unknown placeholder %{jobid}"),
    ("%{value}", "%{job}, %{task}, %{index}"),
  ])
  func `an invalid name is refused`(name: String, message: String) throws {
    let refusal = try #require(throws: Refusal.self) { try job(OutputFiles(stderr: name)).validate() }
    #expect(refusal.field == "tasks[0].stderr" && refusal.text.contains(message), "\(refusal)")
  }

  @Test func `appending needs a file`() throws {
    let refusal = try #require(throws: Refusal.self) { try job(OutputFiles(appends: true)).validate() }
    #expect(refusal.field == "tasks[0].appendOutput")
  }

  @Test func `tasks can't empty each other's file`() throws {
    let shared = OutputFiles(stdout: "%{job}.txt")
    for job in [job(shared, indices: 2), job(shared, tasks: 2)] {
      let refusal = try #require(throws: Refusal.self) { try job.validate() }
      #expect(refusal.field.hasSuffix(".stdout") && refusal.text.contains("%{index}"), "\(refusal)")
    }
    try job(shared).validate()
    try job(shared, indices: 1).validate()
    for name in ["%{index}", "%{task}", "/dev/null"] {
      try job(OutputFiles(stdout: name), indices: 2).validate()
    }
    try job(OutputFiles(stdout: "all.txt", appends: true), indices: 2).validate()
  }

  @Test func `different steps can't empty each other's file`() throws {
    func steps(_ first: String, _ second: String, in directory: String? = "/d", from start: UInt32? = nil)
      -> JobSpec
    {
      var job = JobSpec(id: "j", name: "")
      for (i, name) in [first, second].enumerated() {
        job.templates.append(TaskTemplate(command: ["step\(i)"]))
        job.templates[i].directory = directory
        job.templates[i].outputFiles = OutputFiles(stdout: name, stderr: name)
        job.append(name: "s\(i)", template: i, arguments: [], after: [UInt32]())
        guard let start else { continue }
        job.arrays.append(TaskArray(entry: UInt32(i), runs: [.init(first: UInt32(i) * start, count: 3)]))
      }
      return job
    }
    for job in [steps("log", "./log"), steps("log", "/d/log"), steps("%{index}", "%{index}", from: 2)] {
      let refusal = try #require(throws: Refusal.self) { try job.validate() }
      #expect(refusal.field == "tasks[1].stdout" && refusal.text.contains(#""s0" and "s1""#), "\(refusal)")
    }
    try steps("%{index}", "%{index}", from: 3).validate()
    try steps("%{task}", "%{task}").validate()
    for directory in [nil, "/d/%{task}"] { try steps("log", "log", in: directory).validate() }
  }

  @Test func `a view names the file of each attempt`() {
    var view = TaskView(number: 1, name: "t.7", job: "j", state: .running)
    view.index = 7
    view.outputFiles = OutputFiles(stdout: "%{job}/%{task}-%{index}", stderr: "/e/%{attempt}.%{node}")
      .relative(to: "/data")
    #expect(view.outputFile(isStderr: false, of: AttemptID(1), on: "n") == "/data/j/t.7-7")
    let attempt = AttemptID(term: Term(1), number: 2)
    #expect(view.outputFile(isStderr: true, of: attempt, on: "n") == "/e/1.2.n")
    view.outputFiles = OutputFiles(stdout: "out").relative(to: nil)
    #expect(view.outputFile(isStderr: false, of: attempt, on: "n") == "out")
    #expect(view.outputFile(isStderr: true, of: attempt, on: "n") == nil)
  }
}
