import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Job validation") struct JobValidationTests {
  private var job: JobSpec = {
    var job = JobSpec(id: JobID("nightly-2"), name: "Nightly run", user: "ann")
    job.labels = [.init(name: "team", value: "imaging")]
    job.templates = [TaskTemplate(command: ["true"]), TaskTemplate()]
    job.append(name: "fetch", template: 0, arguments: ["-s"], after: [])
    job.append(name: "join", template: 1, arguments: ["join.py"], after: [0, 0])
    return job
  }()

  private func refusal(_ change: (inout JobSpec) -> Void) throws -> Refusal {
    var changed = job
    change(&changed)
    return try #require(throws: Refusal.self) { try changed.validate() }
  }

  @Test func `a valid job passes`() throws { try job.validate() }

  @Test(arguments: [".", "..", "a b", "a/b", "größe", String(repeating: "x", count: 65)])
  func `a job id is 1 to 64 letters, digits, dashes, underscores and dots`(id: String) throws {
    #expect(
      try refusal { $0.id = JobID(id) }
        == Refusal(
          .invalid,
          field: "id",
          "invalid job ID \(id.quoted)",
          hint: "use 1 to 64 letters (a–z), digits, '-', '_' or '.', such as \"nightly-2\""
        )
    )
    var unnamed = job
    unnamed.id = JobID("")
    try unnamed.validateContents()
  }

  @Test func `a job has at least one task`() throws {
    #expect(throws: Refusal(.invalid, field: "tasks", "the job has no tasks", hint: "add at least one task"))
    {
      try JobSpec(id: JobID("j")).validate()
    }
  }

  @Test func `a job has at most ten million tasks`() throws {
    let refusal = try refusal { $0.taskTemplates = [UInt32](repeating: 0, count: 10_000_001) }
    #expect(
      refusal
        == Refusal(
          .tooLarge,
          field: "tasks",
          "the job has 10000001 tasks, but the limit is 10000000",
          hint: "split it into several jobs"
        )
    )
  }

  @Test func `inconsistent columns are refused`() throws {
    let changes: [(inout JobSpec) -> Void] = [
      { $0.taskNames.append("x") }, { $0.arguments.append(["x"]) }, { $0.dependencyEnds.append(2) },
      { $0.taskTemplates.append(0) }, { $0.dependencyEnds = [3, 2] }, { $0.dependencies.append(0) },
    ]
    for change in changes {
      let refusal = try refusal(change)
      #expect(refusal.code == .invalid && refusal.field == "tasks")
      #expect(refusal.text.hasPrefix("the job's columns don't match: "))
    }
  }

  @Test func `a template that does not exist is refused`() throws {
    #expect(
      try refusal { $0.taskTemplates[1] = 2 }
        == Refusal(.invalid, field: "tasks[1]", "template 2 not found (the job has 2 templates)")
    )
  }

  @Test func `a template that no task uses is refused`() throws {
    #expect(try refusal { $0.templates.append(TaskTemplate()) }.field == "templates[2]")
  }

  @Test func `names, users and labels are short single lines`() throws {
    let long = String(repeating: "x", count: 257)
    #expect(
      try refusal { $0.name = long }
        == Refusal(
          .invalid,
          field: "name",
          "\(long.quoted) is too long (257 bytes)",
          hint: "use at most 256 bytes"
        )
    )
    #expect(
      try refusal { $0.user = "a\nb" }
        == Refusal(
          .invalid,
          field: "user",
          "\"a\\nb\" contains unprintable characters",
          hint: "use one line of plain text"
        )
    )
    #expect(try refusal { $0.labels = [.init(name: "", value: "x")] }.field == "labels")
    #expect(try refusal { $0.labels = [.init(name: "a", value: "\0")] }.field == "labels")
    #expect(
      try refusal { $0.labels = [.init(name: "b", value: ""), .init(name: "a", value: "")] }
        == Refusal(
          .invalid,
          field: "labels",
          "the labels aren't sorted by name: \"a\" comes after \"b\"",
          hint: "sort them by name"
        )
    )
    #expect(
      try refusal { $0.labels = [.init(name: "a", value: ""), .init(name: "a", value: "")] }
        == Refusal(.duplicate, field: "labels", "duplicate label \"a\"", hint: "remove one of them")
    )
  }

  @Test(arguments: [
    "", " ", "a b", "a/b", ".", "..", "\t", "a\u{7f}", "a\0", "a\u{202e}b", "\u{a0}",
    String(repeating: "é", count: 129),
  ])
  func `a task name is printable, without blanks and slashes`(name: String) throws {
    let refusal = try refusal { $0.taskNames = PackedStrings(["fetch", name]) }
    #expect(refusal.code == .invalid && refusal.field == "tasks[1].id")
    #expect(
      refusal.text.hasSuffix(
        #"; use 1 to 256 bytes of printable characters without spaces and '/', such as "tile-3""#
      )
    )
    #expect(!TaskName.isValid(name))
  }

  @Test(arguments: [
    "0", "a", "...", "NFCORE_BACASS.BACASS.FASTQC_2", "größe", "タスク", "a:b#c(d)%2F",
    String(repeating: "x", count: 256),
  ])
  func `names in any script are valid`(name: String) throws {
    var named = job
    named.taskNames = PackedStrings(["fetch", name])
    try named.validate()
  }

  @Test func `a name that isn't UTF-8 is refused`() throws {
    let names = try #require(PackedStrings(bytes: [0x61, 0xff], ends: [1, 2]))
    #expect(try refusal { $0.taskNames = names }.field == "tasks[1].id")
  }

  @Test func `a repeated name is refused with the index of the first`() throws {
    #expect(
      try refusal { $0.taskNames = PackedStrings(["fetch", "fetch"]) }
        == Refusal(
          .duplicate,
          field: "tasks[1].id",
          "task ID \"fetch\" is already used by tasks[0]",
          hint: "give each task of a job its own ID"
        )
    )
  }

  @Test func `an empty command is refused`() throws {
    let message = #"the command is empty; give a program and its arguments, such as ["echo", "hello"]"#
    let empty = Refusal(.invalid, field: "tasks[1].command", text: message)
    let withoutProgram = try #require(PackedLists(strings: PackedStrings(["-s"]), ends: [1, 1]))
    #expect(try refusal { $0.arguments = withoutProgram } == empty)
    let emptyProgram = try #require(PackedLists(strings: PackedStrings(["-s", ""]), ends: [1, 2]))
    #expect(try refusal { $0.arguments = emptyProgram } == empty)
    #expect(
      try refusal { $0.templates[0].command = [""] }
        == Refusal(.invalid, field: "tasks[0].command", text: message)
    )
  }

  @Test func `a NUL byte in an argument is refused`() throws {
    let lists = try #require(PackedLists(strings: PackedStrings(["-s", "ok", "a\0b"]), ends: [1, 3]))
    #expect(
      try refusal { $0.arguments = lists }
        == Refusal(
          .invalid,
          field: "tasks[1].command",
          "the argument \"a\\0b\" contains a NUL byte",
          hint: "remove the NUL byte"
        )
    )
  }

  @Test func `an argument longer than the system takes is refused`() throws {
    let long = String(repeating: "x", count: 131_072)
    let lists = try #require(PackedLists(strings: PackedStrings(["-s", long]), ends: [1, 2]))
    #expect(
      try refusal { $0.arguments = lists }
        == Refusal(
          .tooLarge,
          field: "tasks[1].command",
          "the argument has 131072 bytes, but the limit is 131071",
          hint: "put it into a file"
        )
    )
  }

  @Test(.slow) func `a task's own arguments and those of its template together fit into a command`() throws {
    let word = String(repeating: "x", count: 100_000)
    var job = JobSpec(id: JobID("long"))
    job.templates = [TaskTemplate(command: ["tool"] + Array(repeating: word, count: 5))]
    for count in [50, 60] {
      job.append(
        name: "task-\(count)",
        template: 0,
        arguments: Array(repeating: word, count: count),
        after: EmptyCollection<UInt32>()
      )
    }
    let refusal = try #require(throws: Refusal.self) { try job.validate() }
    #expect(refusal.code == .tooLarge && refusal.field == "tasks[1].command")
  }

  @Test func `a dependency out of range or on the task itself is refused`() throws {
    #expect(
      try refusal { $0.dependencies = [0, 2] }
        == Refusal(
          .unknownDependency,
          field: "tasks[1].after",
          "the task depends on task 2, but the job has only 2 tasks",
          hint: "count tasks from 0"
        )
    )
    #expect(
      try refusal { $0.dependencies = [0, 1] }
        == Refusal(
          .cycle,
          field: "tasks[1].after",
          "task \"join\" depends on itself",
          hint: "remove it from its own dependencies"
        )
    )
  }

  @Test func `a cycle is refused`() throws {
    let refusal = try refusal {
      $0.dependencyEnds = [1, 2]
      $0.dependencies = [1, 0]
    }
    #expect(refusal.code == .cycle && refusal.text.contains("fetch → join → fetch"))
  }

  /// Measured alone: 9 ms. The limit is higher because other tests run at the same time.
  @Test(.optimised) func `validating 100,000 tasks takes milliseconds, whichever way edges point`() throws {
    var job = JobSpec(id: JobID("large"))
    job.templates = [TaskTemplate(command: ["render.py"])]
    for i in 0..<100_000 {
      let after: [UInt32] = i == 0 ? [] : [UInt32(i - 1), UInt32(i / 2)]
      job.append(
        name: "task-\(i)",
        template: 0,
        arguments: ["--tile", "\(i)", "--out=/data/\(i).png"],
        after: after
      )
    }
    let backwards = try quickest { try job.validate() }
    // Reversed edges all point forwards, so the cycle check can't use its fast path.
    let last = UInt32(job.count - 1)
    let total = UInt32(job.dependencies.count)
    job.dependencies = job.dependencies.reversed().map { last - $0 }
    job.dependencyEnds = job.dependencyEnds.dropLast().reversed().map { total - $0 } + [total]
    let forwards = try quickest { try job.validate() }
    #expect(max(backwards, forwards) < .milliseconds(500))
  }

  private func quickest(_ work: () throws -> Void) rethrows -> Duration {
    var best = Duration.seconds(3_600)
    for _ in 0..<5 { best = min(best, try cpuTime(of: work)) }
    return best
  }
}
