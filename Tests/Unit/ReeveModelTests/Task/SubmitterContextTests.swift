import ReeveModel
import Testing

@Suite("Directory of a submitted task") struct SubmitterContextTests {
  private let here = SubmitterContext(directory: "/home/ann")

  private func task(in directory: String?) -> TaskTemplate {
    var template = TaskTemplate(command: ["x"])
    template.directory = directory
    return template
  }

  @Test(
    arguments: [
      (nil, "/home/ann"), ("/data", "/data"), ("data", "/home/ann/data"), (".", "/home/ann"), ("", ""),
    ] as [(String?, String)]
  )
  func `a task starts in the current directory, or in its own`(own: String?, directory: String) {
    #expect(here.directory(of: task(in: own)) == directory)
  }

  @Test func `a relative directory below the root has one slash`() {
    #expect(SubmitterContext(directory: "/").directory(of: task(in: "data")) == "/data")
  }

  @Test func `a task with inputs, outputs or a checkpoint starts in its sandbox`() {
    var saving = task(in: nil)
    saving.checkpoint = CheckpointRule(directory: "state")
    for template in [TaskTemplate(inputs: ["a"]), TaskTemplate(outputs: ["a"]), saving] {
      #expect(here.directory(of: template) == nil)
      #expect(here.directory(of: template, isSandboxed: false) == "/home/ann")
    }
  }

  @Test func `the task's own choice wins over that of the submitter`() {
    let sandboxed = SubmitterContext(directory: "/home/ann", prefersSandbox: true)
    #expect(sandboxed.directory(of: task(in: nil)) == nil)
    #expect(sandboxed.directory(of: task(in: nil), isSandboxed: false) == "/home/ann")
    #expect(sandboxed.directory(of: task(in: "data")) == "/home/ann/data")
    #expect(here.directory(of: task(in: nil), isSandboxed: true) == nil)
  }

  @Test(arguments: ["/data/home", "/my data/home"])
  func `a variable that Reeve has marked isn't passed on`(value: String) {
    let list = GeneratedVariables.mark(of: "HOME", value: value)
    #expect(GeneratedVariables.removing(list, from: ["HOME": value, "A": "b"]) == ["A": "b"])
  }
}
