import ReeveModel
import ReeveTestSupport
import Testing

@Suite("References to outputs") struct OutputReferencesTests {
  /// Creates a job of `fetch`, an array `part` of 3 tasks, and `use`. The arguments of `use` are `words`, and
  /// its dependencies are `after`.
  private func job(_ words: String..., after: [(UInt32, DependencyKind)] = []) -> JobSpec {
    var spec = JobSpec(id: "j")
    spec.templates = [TaskTemplate(command: ["run"])]
    spec.append(name: "fetch", template: 0, arguments: [], after: [])
    spec.append(name: "part", template: 0, arguments: [], after: [])
    spec.append(name: "use", template: 0, arguments: words, after: [])
    for (entry, kind) in after { spec.appendDependency(entry, kind) }
    spec.arrays = [TaskArray(entry: 1, runs: [.init(first: 1, count: 3)])]
    return spec
  }

  private func sources(_ spec: JobSpec) throws -> [String: OutputReferences.Source] {
    Dictionary(uniqueKeysWithValues: try OutputReferences(of: spec)[2].map { ($0.name, $0.source) })
  }

  private let usual = DependencyKind()

  @Test func `a placeholder refers to a task, an array or one task of an array`() throws {
    let spec = job(
      "a%{fetch.rows}b%{fetch.rows}",
      "%{part.best-score}%{part.2.n}",
      "%{%{fetch.x}",
      after: [(0, usual), (1, usual)]
    )
    let expected: [String: OutputReferences.Source] = [
      "fetch.rows": .tasks(0..<1), "part.best-score": .tasks(1..<4), "part.2.n": .tasks(2..<3),
      "fetch.x": .tasks(0..<1),
    ]
    #expect(try sources(spec) == expected)
    let references = try OutputReferences(of: spec)
    #expect(references.keys(of: 0) == ["rows", "x"] && references.keys(of: 1) == ["best-score", "n"])
    #expect(references.entries.sorted() == [0, 1] && references[0].isEmpty)
    try spec.validate()
  }

  @Test func `in a task-by-task dependency, a task refers to the one at the same index`() throws {
    var spec = job("%{part.n}", after: [(1, DependencyKind(isEach: true))])
    spec.arrays.append(TaskArray(entry: 2, runs: [.init(first: 7, count: 3)]))
    #expect(try sources(spec) == ["part.n": .sameElement(from: 1)])
    spec.arguments = PackedLists()
    for words in [[], [], ["%{part.2.n}"]] { spec.arguments.append(words) }
    #expect(throws: Refusal.self) { try OutputReferences(of: spec) }
  }

  @Test func `a task can refer to one array task if it waits for that task`() throws {
    var spec = job("%{part.2.n}")
    spec.externalDependencies = [ExternalDependency(entry: 2, job: "", task: "part.2")]
    #expect(try sources(spec) == ["part.2.n": .tasks(2..<3)])
    spec.externalDependencies = [ExternalDependency(entry: 2, job: "", task: "part.1")]
    #expect(throws: Refusal.self) { try spec.validate() }
  }

  @Test(arguments: [
    "%{url.host}", "%{fetch}", "%{fetch.}", "%{.x}", "%{fetch.a b}", "%{fetch.rows", "%fetch.rows}", "%d.{x}",
  ])
  func `placeholders that don't name an output are ignored`(_ word: String) throws {
    #expect(try OutputReferences(of: job(word)).isEmpty)
  }

  @Test func `a reference without a dependency is refused with the dependency to add`() throws {
    let refusal = try #require(throws: Refusal.self) {
      try job("%{fetch.rows}", after: [(1, usual)]).validate()
    }
    #expect(refusal.field == "tasks[2].after")
    #expect(refusal.text.contains(#"but "use" doesn't depend on that task; add "fetch" to its dependencies"#))
    let own = try #require(throws: Refusal.self) { try job("%{use.rows}").validate() }
    #expect(own.message.contains("itself"))
  }

  @Test func `a task can't refer to a task that must fail first`() throws {
    let refusal = try #require(throws: Refusal.self) {
      try job("%{fetch.rows}", after: [(0, DependencyKind(.failed))]).validate()
    }
    #expect(refusal.text.contains("failed tasks set no values"))
    #expect(try sources(job("%{fetch.rows}", after: [(0, DependencyKind(.ended))])).count == 1)
  }

  @Test(.timeLimit(.minutes(1)))
  func `a long word full of unknown references is parsed quickly`() throws {
    var spec = job(after: [(0, usual)])
    spec.templates[0].command = [(0..<8_000).map { "%{x\($0).y}" }.joined()]
    for i in 0..<20_000 { spec.append(name: "t\(i)", template: 0, arguments: [], after: []) }
    #expect(try OutputReferences(of: spec).isEmpty)
  }

  @Test func `environment, directory, inputs and outputs can refer to outputs`() throws {
    let changes: [(inout TaskTemplate) -> Void] = [
      { $0.environment = [.init(name: "N", value: "%{fetch.n}")] }, { $0.directory = "/%{fetch.n}" },
      { $0.inputs = ["%{fetch.n}"] }, { $0.outputs = ["%{fetch.n}"] }, { $0.command = ["%{fetch.n}"] },
    ]
    for change in changes {
      var spec = job(after: [(0, usual)])
      spec.templates.append(spec.templates[0])
      change(&spec.templates[1])
      spec.taskTemplates[2] = 1
      #expect(try sources(spec) == ["fetch.n": .tasks(0..<1)])
    }
  }

  @Test func `an added task can refer to tasks that were submitted earlier`() throws {
    var spec = job("%{north.rows}", "%{south.rows}")
    spec.addition = "more"
    spec.externalDependencies = [ExternalDependency(entry: 2, job: "", task: "north")]
    #expect(try sources(spec) == ["north.rows": .external(0)])
    // The indices of `north` aren't known here, so `north.3` must be a dependency of its own.
    spec = job("%{north.3.rows}")
    spec.addition = "more"
    spec.externalDependencies = [ExternalDependency(entry: 2, job: "", task: "north")]
    let refusal = try #require(throws: Refusal.self) { try OutputReferences(of: spec) }
    #expect(refusal.text.contains(#"add "north.3" to its dependencies"#))
    spec.externalDependencies.append(ExternalDependency(entry: 2, job: "", task: "north.3"))
    #expect(try sources(spec) == ["north.3.rows": .external(1)])
  }
}

@Suite("Task outputs") struct TaskOutputsTests {
  private func variable(_ key: String, _ value: String) -> TaskTemplate.Variable {
    TaskTemplate.Variable(name: key, value: value)
  }

  @Test func `the last value of a key counts, and keys are sorted`() throws {
    var outputs = try TaskOutputs([variable("b", "1"), variable("a", "2"), variable("b", "3")])
    #expect(outputs == .of(("a", "2"), ("b", "3")) && outputs.values.map(\.name) == ["a", "b"])
    try outputs.set([variable("a", "")])
    #expect(outputs["a"] == "" && outputs["b"] == "3" && outputs["c"] == nil)
  }

  @Test(arguments: ["", "a.b", "a b", "ä", "a=b", "%"])
  func `a key has only letters, digits, dashes and underscores`(_ key: String) {
    #expect(throws: Refusal.self) { try TaskOutputs([variable(key, "1")]) }
  }

  @Test func `if one value is refused, none is set`() throws {
    var outputs = TaskOutputs.of(("a", "1"))
    #expect(throws: Refusal.self) { try outputs.set([variable("a", "2"), variable("b", "\0")]) }
    let long = String(repeating: "x", count: Limits.outputBytes - 2)
    #expect(throws: Refusal.self) { try outputs.set([variable("b", long)]) }
    #expect(outputs == .of(("a", "1")))
    try outputs.set([variable("a", long)])
  }
}
