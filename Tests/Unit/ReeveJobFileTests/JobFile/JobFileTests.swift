import ReeveJobFile
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Job files: reader") struct JobFileTests {
  private func read(_ text: String, id: JobID? = nil) throws -> JobSpec {
    try readJobFile(Array(text.utf8), id: id, user: "ann")
  }

  private func template(_ fields: String) throws -> TaskTemplate {
    let job = try read(#"{"tasks": [{"command": ["x"], \#(fields)}]}"#)
    return job.templates[0]
  }

  @Test func `a complete job is read`() throws {
    let job = try read(
      """
      {
        "id": "nightly-2", "name": "nightly", "labels": {"team": "imaging", "run": 7},
        "defaults": {"cpus": 1, "memory": "512MiB", "priority": 50, "env": {"MODE": "fast", "A": "1"}},
        "tasks": [
          {"id": "fetch", "command": ["curl", "-sO", "http://x"], "time": "10m"},
          {"id": "tile", "command": "render.py --tile 3", "after": ["fetch"], "memory": "2GiB", "disk": "1GiB"},
          {"command": ["join.py"], "after": ["tile", {"task": "fetch", "when": "succeeded"}],
           "env": {"MODE": "slow", "Z": 1.50}, "directory": "/data", "grace": 0.5, "onNodeLoss": "wait", "cpus": "250m"}
        ]
      }
      """
    )
    #expect(job.id == JobID("nightly-2") && job.name == "nightly" && job.user == "ann")
    #expect(job.labels == [.init(name: "run", value: "7"), .init(name: "team", value: "imaging")])
    #expect(job.taskNames.strings == ["fetch", "tile", "2"])
    #expect(job.command(0) == ["curl", "-sO", "http://x"])
    #expect(job.command(1) == ["bash", "-eo", "pipefail", "-c", "--", "render.py --tile 3"])
    #expect(job.dependencyEnds == [0, 1, 3] && job.dependencies == [0, 1, 0])
    let shared: [TaskTemplate.Variable] = [.init(name: "A", value: "1"), .init(name: "MODE", value: "fast")]
    var fetch = TaskTemplate(
      command: ["curl"],
      resources: Resources(cpuMillis: 1_000, memory: 512 << 20)
    )
    fetch.environment = shared
    fetch.priority = 50
    fetch.memoryLimit = 512 << 20
    fetch.timeLimit = .seconds(600)
    var tile = TaskTemplate(
      command: TextCommand.shell,
      resources: Resources(cpuMillis: 1_000, memory: 2 << 30, disk: 1 << 30)
    )
    tile.environment = shared
    tile.priority = 50
    tile.memoryLimit = 2 << 30
    var join = TaskTemplate(
      command: ["join.py"],
      resources: Resources(cpuMillis: 250, memory: 512 << 20)
    )
    join.environment = [
      .init(name: "A", value: "1"), .init(name: "MODE", value: "slow"), .init(name: "Z", value: "1.50"),
    ]
    join.priority = 50
    join.memoryLimit = 512 << 20
    join.grace = .milliseconds(500)
    join.onNodeLoss = .wait
    join.directory = "/data"
    #expect(job.templates == [fetch, tile, join])
  }

  @Test func `memory is an amount, or a request with a maximum`() throws {
    let job = try read(
      #"""
      {"defaults": {"memory": {"request": "1GiB", "max": "8GiB"}}, "tasks": [
        {"command": ["x"]}, {"command": ["x"], "memory": "2GiB"}, {"command": ["x"], "memory": {"request": 3221225472}}
      ]}
      """#
    )
    let sizes: [Int64] = [1 << 30, 2 << 30, 3 << 30]
    #expect(job.templates.map(\.resources.memory) == sizes)
    #expect(job.templates.map(\.memoryLimit) == sizes)
    #expect(job.templates.map(\.memoryMax) == [8 << 30, nil, nil])
  }

  @Test func `a task can have a begin time`() throws {
    let job = try read(#"{"tasks": [{"command": ["x"], "begin": "2030-01-01T00:00Z"}]}"#)
    #expect(job.templates[0].beginTime == WallTime(microseconds: 1_893_456_000_000_000))
  }

  @Test func `only the command is needed`() throws {
    let job = try read(#"{"tasks": [{"command": ["true"]}, {"command": ["true"]}]}"#)
    #expect(job.id == JobID("") && job.taskNames.strings == ["0", "1"])
    #expect(job.templates == [TaskTemplate(command: ["true"])])
  }

  @Test func `tasks that differ only in arguments share a template, in any order`() throws {
    let job = try read(
      """
      {"tasks": [{"command": ["a", "1"]}, {"command": ["b"]}, {"command": ["a", "2"]}, {"command": ["a"], "cpus": 2},
                 {"command": "a"}, {"command": "b"}, {"command": ["a"], "cpus": 1.0}]}
      """
    )
    #expect(job.taskTemplates == [0, 1, 0, 2, 3, 3, 0])
    #expect(job.command(2) == ["a", "2"] && job.command(6) == ["a"])
  }

  @Test func `defaults apply even if they follow the tasks`() throws {
    let job = try read(#"{"tasks": [{"command": ["x"]}], "defaults": {"cpus": 3}}"#)
    #expect(job.templates[0].resources.cpuMillis == 3_000)
  }

  @Test func `constraints on the same attribute replace those of the defaults, and others are added`() throws
  {
    let job = try read(
      """
      {"defaults": {"constraints": ["zone=b,a", "gpu!=none"]},
       "tasks": [{"command": ["x"]}, {"command": ["x"], "constraints": ["zone!=c", "rack=r1"]}]}
      """
    )
    #expect(
      job.templates.map { $0.constraints.map(\.text) } == [
        ["gpu!=none", "zone=a,b"], ["gpu!=none", "rack=r1", "zone!=c"],
      ]
    )
  }

  @Test func `the caller's ID overrides the one in the file`() throws {
    let text = #"{"id": "theirs", "tasks": [{"command": ["x"]}]}"#
    #expect(try read(text).id == JobID("theirs"))
    #expect(try read(text, id: JobID("mine")).id == JobID("mine"))
  }

  @Test func `numbers without quotes are bytes, seconds and cores`() throws {
    #expect(try template(#""memory": 1048576"#).resources.memory == 1 << 20)
    #expect(try template(#""memory": 0"#).resources.memory == 0)
    #expect(try template(#""disk": 1e9"#).resources.disk == 1_000_000_000)
    #expect(try template(#""time": 1.5"#).timeLimit == .milliseconds(1_500))
    #expect(try template(#""cpus": 0.1"#).resources.cpuMillis == 100)
    #expect(try template(#""priority": -5.0"#).priority == -5)
  }

  @Test func `a number is accepted in place of a string`() throws {
    let job = try read(
      #"{"tasks": [{"id": 7, "command": ["sleep", 1.50]}, {"command": ["x"], "after": [7]}]}"#
    )
    #expect(job.taskNames.strings == ["7", "1"] && job.dependencies == [0])
    #expect(job.command(0) == ["sleep", "1.50"])
  }

  @Test func `a task may depend on a later task`() throws {
    let job = try read(
      #"{"tasks": [{"id": "b", "after": ["a", "a"], "command": ["x"]}, {"id": "\u0061", "command": ["x"]}]}"#
    )
    #expect(job.dependencies == [1, 1] && job.dependencyEnds == [2, 2])
  }

  @Test func `Unicode text and escapes are read correctly`() throws {
    let job = try read(#"{"tasks": [{"id": "größe", "command": ["echo", "a\n\"\u20ac\ud83d\ude00", ""]}]}"#)
    #expect(job.command(0) == ["echo", "a\n\"€😀", ""] && job.taskNames[0] == "größe")
  }
}
