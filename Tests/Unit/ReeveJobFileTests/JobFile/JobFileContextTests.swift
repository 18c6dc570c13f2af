import ReeveJobFile
import ReeveModel
import Testing

@Suite("Job files: directory and variables of the submitter") struct JobFileContextTests {
  private let here = SubmitterContext(
    directory: "/home/ann",
    environment: [.init(name: "PATH", value: "/bin")]
  )

  private func directories(_ text: String, _ context: SubmitterContext?) throws -> [String?] {
    let job = try readJobFile(Array(text.utf8), id: nil, user: "ann", submitter: context)
    return job.taskTemplates.map { job.templates[Int($0)].directory }
  }

  private func refusal(_ text: String, _ context: SubmitterContext? = nil) throws -> Refusal {
    try #require(throws: Refusal.self) { try directories(text, context) }
  }

  @Test func `tasks start in the current directory, unless they need or want a sandbox`() throws {
    let text = """
      tasks:
        - {command: x}
        - {command: x, directory: data}
        - {command: x, directory: /data}
        - {command: x, sandbox: true}
        - {command: x, outputs: [a]}
        - {command: x, outputs: [b], sandbox: false}
      """
    let expected = ["/home/ann", "/home/ann/data", "/data", nil, nil, "/home/ann"]
    #expect(try directories(text, here) == expected)
  }

  @Test func `a task replaces the default directory or sandbox`() throws {
    let sandbox = "defaults: {sandbox: true}\ntasks: [{command: x}, {command: x, directory: data}]"
    #expect(try directories(sandbox, here) == [nil, "/home/ann/data"])
    let directory = "defaults: {directory: /data}\ntasks: [{command: x}, {command: x, sandbox: true}]"
    #expect(try directories(directory, here) == ["/data", nil])
  }

  @Test func `all tasks inherit the submitter's variables`() throws {
    let text = "tasks: [{command: x}, {command: x, sandbox: true, env: {PATH: /own}}]"
    let job = try readJobFile(Array(text.utf8), id: nil, user: "ann", submitter: here)
    #expect(job.templates.count == 2)
    #expect(job.templates.allSatisfy { $0.inheritedEnvironment == here.environment })
  }

  @Test func `without a submitter, a long standard input is refused with the command that sends it`() throws {
    let input = String(repeating: "a", count: TaskInput.storedBytesMax + 1)
    let text = #"{"tasks": [{"command": ["x"], "stdin": "\#(input)"}]}"#
    #expect(try directories(text, here) == ["/home/ann"])
    let long = try refusal(text)
    #expect(long.code == .tooLarge && long.field == "tasks[0].stdin", "\(long)")
    #expect(long.message.contains("limited to 64KiB") && long.hint.contains("--stdin FILE"), "\(long)")
  }

  @Test func `without a submitter, tasks start in their sandbox or name an absolute directory`() throws {
    #expect(try directories("tasks: [{command: x}, {command: x, directory: /data}]", nil) == [nil, "/data"])
    let relative = try refusal("tasks: [{command: x, directory: data}]")
    #expect(relative.field == "tasks[0].directory" && relative.text.contains("isn't an absolute path"))
    let none = try refusal("tasks: [{command: x, sandbox: false}]")
    #expect(none.field == "tasks[0].sandbox" && none.text.contains("has no current directory"))
  }

  @Test func `a directory and a sandbox exclude each other`() throws {
    for fields in ["directory: /data, sandbox: true", "sandbox: true, directory: /data"] {
      let refusal = try refusal("tasks: [{command: x, \(fields)}]", here)
      #expect(refusal.field == "tasks[0].sandbox" && refusal.text.contains("not both"))
    }
  }
}
