import ReeveJobFile
import ReeveModel
import Testing

@Suite("Job files: common mistakes") struct MistakenJobFileTests {
  /// An invalid file, the exit status of its refusal, and parts of the message.
  struct Mistake: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var bytes: [UInt8]
    var status: Int
    var says: [String]

    static func job(_ text: String, _ status: Int, _ says: String...) -> Mistake {
      job(Array(text.utf8), text, status, says)
    }

    static func job(_ bytes: [UInt8], _ description: String, _ status: Int, _ says: [String]) -> Mistake {
      Mistake(testDescription: String(description.prefix(80)), bytes: bytes, status: status, says: says)
    }
  }

  private static func task(_ fields: String) -> String { "tasks:\n- command: x\n  \(fields)\n" }

  static let mistakes: [Mistake] = [
    .job("", 2, "line 1, column 1", "empty"),
    .job("tasks: [", 2, "line 1, column 9", "expected a value"),
    .job(#"{"tasks": [{"command": ["x""#, 2, "line 1, column 28", "the end of the file"),
    .job("tasks: [{command: \"x", 2, "closing quote"),
    .job([0xff, 0xfe, 0x00], "UTF-16", 2, ["line 1, column 1", "UTF-8"]),
    .job(
      Array("tasks: [{command: a\u{0}b}]".utf8),
      "a NUL",
      2,
      ["line 1, column 20", "control character 0x0"]
    ),
    .job(#"{"tasks": [{"command": ["a\u0000"]}]}"#, 3, "tasks[0].command", "NUL"),
    .job("tasks: [{command: [x, \"\\0\"]}]", 3, "tasks[0].command", "NUL"),
    .job("tasks:\n\t- command: x\n", 2, "line 2, column 1", "tab"),
    .job("a: &a [x]\nb: &b [*a, *a, *a]\nc: [*b, *b, *b]\n", 2, "line 2, column 8", "alias", "defaults"),
    .job("defaults: &d {cpus: 1}\ntasks: [{<<: *d, command: x}]", 2, "line 2, column 10", "merge"),
    .job("name: a\nname: b\ntasks: [{command: x}]", 3, "line 2, column 1", "duplicate key \"name\""),
    .job(
      #"{"tasks": [{"command": "x", "cpus": 1, "cpus": 2}]}"#,
      3,
      "line 1, column 40",
      "duplicate key \"cpus\""
    ),
    .job("tasks: [{command: x}]\n---\ntasks: [{command: y}]", 2, "line 2, column 1", "second YAML document"),
    .job("tasks: !include other.yaml", 2, "line 1, column 8", "\"!include\""),
    .job(String(repeating: "[", count: 100_000), 2, "nested more than 100 levels deep"),
    .job(#"{"tasks": "# + String(repeating: "[", count: 100_000), 2, "nested more than 100 levels deep"),
    .job(String(repeating: "- ", count: 100_000), 2, "nested more than 100 levels deep"),
    .job("tasks: {}", 3, "tasks", "must be a list"),
    .job("tasks: []", 3, "tasks", "at least one"),
    .job("tasks: [{id: a}]", 3, "tasks[0].command", "has no \"command\""),
    .job("task: [{command: x}]", 3, "line 1, column 1", #"unknown job key "task""#, "\"tasks\""),
    .job(task("mem: 1GiB"), 3, "tasks[0].mem", "did you mean \"memory\"?"),
    .job(task("depends_on: [a]"), 3, "tasks[0].depends_on", "did you mean \"after\"?"),
    .job(task("memroy: 1GiB"), 3, "tasks[0].memroy", "line 3, column 3", "\"memory\""),
    .job(task("memory: 512"), 3, "tasks[0].memory", "line 3, column 11", "512B is out of range"),
    .job(task("constraints: {gpu: a100}"), 3, "tasks[0].constraints", "a list of constraints", "gpu=a100"),
    .job(task("constraints: [gpu]"), 3, "tasks[0].constraints", "line 3", #"invalid constraint "gpu""#),
    .job(task("resources: [gpu]"), 3, "tasks[0].resources", "unexpected list", "{gpu: 2}"),
    .job(task("resources: {gpu: two}"), 3, "tasks[0].resources.gpu", "a whole number"),
    .job(task("gpus: 1.5"), 3, "tasks[0].gpus", "a fraction of one GPU"),
    .job(task("resources: {gpu: 0}"), 3, "tasks[0].resources.gpu", "out of range"),
    .job(task("nodes: 0"), 3, "tasks[0].nodes"),
    .job(task("perNode: 1.5"), 3, "tasks[0].perNode"),
    .job(task("exclusive: 1"), 3, "tasks[0].exclusive"),
    .job(task("apart: a b"), 3, "tasks[0].apart", "invalid group name \"a b\"", "such as web"),
    .job(task("placement: tight"), 3, "tasks[0].placement", #"invalid value "tight""#, "\"spread\""),
    .job(task("constraints: [7]"), 3, "tasks[0].constraints", "invalid value 7"),
    .job(task("memory: .nan"), 3, "tasks[0].memory", #"invalid size ".nan""#),
    .job(task("memory: -1GiB"), 3, "tasks[0].memory", "is negative"),
    .job(task("memory: [1GiB]"), 3, "tasks[0].memory", "unexpected list"),
    .job(task("cpus: yes"), 3, "tasks[0].cpus", "\"yes\"", "such as 2 or 0.5"),
    .job(task("cpus: true"), 3, "tasks[0].cpus", "invalid value true"),
    .job(task("cpus: 1e99999999999999999999"), 3, "tasks[0].cpus", "more than a million CPUs"),
    .job(task("priority: 010"), 3, "tasks[0].priority", #"invalid value "010""#),
    .job(task("priority: 1.5"), 3, "tasks[0].priority", "invalid value 1.5", "whole number"),
    .job(task("time: 1:30"), 3, "tasks[0].time", "hours or minutes"),
    .job(task("time: -5"), 3, "tasks[0].time", "-5 is negative"),
    .job(task("time:"), 3, "tasks[0].time", "invalid value null", "line 3, column 3"),
    .job(task("env: {A: true}"), 3, "tasks[0].env.A", "invalid value true"),
    .job(task("env: {A=B: x}"), 3, "tasks[0].env", #"invalid variable name "A=B""#),
    .job(task("after: [y]"), 3, "tasks[0].after", #"task "y" not found in this job"#),
    .job(task("after: [\"0\"]"), 3, "tasks[0].after", "depends on itself"),
    .job(task("id: a/b"), 3, "tasks[0].id", #"invalid task name "a/b""#),
    .job(task("id: " + String(repeating: "b", count: 5_000)), 3, "tasks[0].id", "5000 bytes"),
    .job(task("onNodeLoss: maybe"), 3, "tasks[0].onNodeLoss", #"invalid value "maybe""#, "\"requeue\""),
    .job(task("directory: ~/x"), 3, "tasks[0].directory", #"directory "~/x" isn't an absolute path"#),
    .job(
      "tasks: [{id: a, command: x}, {id: a, command: y}]",
      3,
      "tasks[1].id",
      #""a" is already used by tasks[0]"#
    ),
    .job("tasks: [{id: a, command: x, after: [b]}, {id: b, command: y, after: [a]}]", 3, "a", "b", "→"),
  ]

  @Test(arguments: mistakes) func `each mistake is refused with a helpful message`(_ mistake: Mistake) {
    let refusal = #expect(throws: Refusal.self) { try readJobFile(mistake.bytes, id: nil, user: "ann") }
    let text = "\(refusal?.field ?? ""): \(refusal?.text ?? "")"
    #expect((refusal?.code == .syntax) == (mistake.status == 2), "\(text)")
    for part in mistake.says { #expect(text.contains(part), "no \(part.debugDescription) in: \(text)") }
    #expect(text.utf8.count < 4_000, "\(text.utf8.count) bytes are no message")
  }
}
