import ReeveJobFile
import ReeveModel
import Testing

@Suite("Job files: parameters and placeholders") struct ParameterTests {
  private func job(_ text: String, _ parameters: [String: String] = [:]) throws -> JobSpec {
    var options = JobFileOptions()
    options.parameters = parameters
    return try readJobFile(Array(text.utf8), id: nil, user: "", options: options)
  }

  @Test(arguments: ["x,y", "[x, y]", #"["x", "y"]"#])
  func `a file with parameters equals the file with their values`(list: String) throws {
    let general = """
      params: {list: [a], n: null, flag: true}
      hold: "%{params.flag}"
      tasks:
        - {values: "%{params.list}", priority: "%{params.n}", command: "ä %{params.list}%{params.n} %%{params.n}"}
        - {command: [echo, "%{params.list}", "%{params.flag}"]}
      """
    let plain = """
      hold: true
      tasks:
        - {values: [x, y], priority: 7, command: "ä x y7 %%{params.n}"}
        - {command: [echo, x, y, "true"]}
      """
    #expect(try job(general, ["list": list, "n": "7"]) == job(plain))
  }

  @Test func `a list doesn't lose an empty value`() {
    #expect(throws: Refusal.self) {
      try job("params: {list: [a]}\ntasks: [{command: a, values: '%{params.list}'}]", ["list": "x,,y"])
    }
  }

  @Test(arguments: [
    ("command: a", "siez", #"unknown parameter "siez""#), ("command: a", "size", "doesn't use"),
    ("command: 'a %{params.x}'", "", #"line 2, column 19: unknown parameter "x""#),
    ("command: a, cpus: '%{params.size}'", "size", "line 2, column 28"),
    ("command: 'a {size}'", "", "doesn't use"), ("command: 'a ${params.size}'", "", "doesn't use"),
    ("command: 'a %{indx}'", "", "unknown placeholder %{indx}"),
    ("command: a, env: {A: '%{b.n}'}", "", "unknown placeholder %{b.n}"),
    ("command: a, outputs: ['%{index}']", "", "isn't an array"),
    ("command: a, inputs: ['*.txt']", "", "matches no output"),
    ("command: a, inputs: ['12:*.txt']", "", "same job"),
  ])
  func `a mistake is named`(task: String, given: String, message: String) {
    let refusal = #expect(throws: Refusal.self) {
      try job("params: {size: 1}\ntasks: [{\(task)}]", given.isEmpty ? [:] : [given: "many"])
    }
    #expect(refusal?.message.contains(message) == true)
  }
}
