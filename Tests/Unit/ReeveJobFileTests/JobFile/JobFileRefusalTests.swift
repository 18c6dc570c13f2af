import ReeveJobFile
import ReeveModel
import Testing

@Suite("Job files: errors") struct JobFileRefusalTests {
  private func refusal(_ text: String) throws -> Refusal {
    try #require(throws: Refusal.self) { try readJobFile(Array(text.utf8), id: nil, user: "ann") }
  }

  /// Returns the refusal of a task with these fields. The position is cut off its message.
  private func ofTask(_ fields: String) throws -> Refusal {
    var refusal = try refusal("{\"tasks\": [{\"command\": [\"x\"],\n\(fields)}]}")
    #expect(refusal.text.hasPrefix("line 2, column ") || refusal.text.hasPrefix("line 1, column "))
    refusal.message = refusal.message.split(separator: ": ", maxSplits: 1).last.map(String.init) ?? ""
    return refusal
  }

  @Test(
    arguments: [
      (#""memory": {"max": "8GiB"}"#, "memory", #"an object with a "request""#),
      (#""memory": {"request": "1GiB", "most": 1}"#, "memory.most", #"unknown key "most" in memory"#),
      (#""memory": {"request": "8GiB", "max": "1GiB"}"#, "memory.max", "1GiB is out of range"),
      (#""memory": {"request": 0, "max": "1GiB"}"#, "memory.max", "set the memory that it starts with"),
    ] as [(String, String, String)]
  )
  func `a maximum of memory needs a request that is not larger`(
    fields: String,
    field: String,
    message: String
  ) throws {
    let refusal = try refusal("{\"tasks\": [{\"command\": [\"x\"], \(fields)}]}")
    #expect(refusal.field == "tasks[0].\(field)" && refusal.text.contains(message), "\(refusal)")
  }

  @Test func `a syntax error is refused with its position`() throws {
    #expect(
      try refusal("{\"tasks\": [\n  {\"command\": [\"x\"},\n]}")
        == Refusal(
          .syntax,
          "line 2, column 19: expected ',' or the ']' that closes the value at line 2, column 15, found '}'"
        )
    )
  }

  @Test(
    arguments: [
      (
        "[]",
        #"line 1, column 1: a job file must be one object; use a form such as {"tasks": [{"command": […]}]}"#
      ),
      ("{}", #"line 1, column 1: the job has no "tasks"; add a list with at least one task"#),
      (
        #"{"tasks": {}}"#,
        #"line 1, column 11: "tasks" must be a list; use a form such as [{"command": […]}]"#
      ),
      (#"{"tasks": []}"#, "line 1, column 11: the job has no tasks; add at least one task"),
      (#"{"name": null}"#, "line 1, column 10: invalid value null; use a string in quotes"),
      (
        #"{"labels": ["a"]}"#,
        #"line 1, column 12: unexpected list; use an object of strings, such as {"MODE": "fast"}"#
      ),
      (
        #"{"labels": {"a": true}}"#, "line 1, column 18: invalid value true; use a string in quotes"
      ),
      (
        #"{"id": "a b", "tasks": [{"command": ["x"]}]}"#,
        #"line 1, column 8: invalid job ID "a b"; use 1 to 64 letters (a–z), digits, '-', '_' or '.', such as "nightly-2""#
      ),
      (
        #"{"id": "", "tasks": [{"command": ["x"]}]}"#,
        #"line 1, column 8: invalid value ""; use an ID such as "nightly", or leave it out"#
      ),
      (
        #"{"id": 12, "tasks": [{"command": ["x"]}]}"#,
        #"line 1, column 8: the job ID "12" is reserved, because jobs without an ID get numbers; add a letter, such as "job-12""#
      ),
      (
        #"{"name": "a\u0007", "tasks": [{"command": ["x"]}]}"#,
        "line 1, column 10: \"a\\u{07}\" contains unprintable characters; use one line of plain text"
      ),
    ] as [(String, String)]
  )
  func `an invalid job is refused with its position`(text: String, message: String) throws {
    #expect(try refusal(text).text == message)
  }

  @Test(
    arguments: [
      (#"{"taks": []}"#, "taks", #"line 1, column 2: unknown job key "taks"; did you mean "tasks"?"#),
      (
        #"{"colour": 1}"#, "colour",
        #"line 1, column 2: unknown job key "colour"; list all keys with `reeve schema`"#
      ),
      (
        #"{"env": {}}"#, "env",
        #"line 1, column 2: unknown job key "env"; move it into a task, or under "defaults""#
      ),
      (
        "{\"tasks\": [{\"command\": [\"x\"]},\n  {\"memroy\": 1}]}", "tasks[1].memroy",
        #"line 2, column 4: unknown task key "memroy"; did you mean "memory"?"#
      ),
      (
        #"{"defaults": {"cpu": 1}}"#, "defaults.cpu",
        #"line 1, column 15: unknown task key "cpu"; did you mean "cpus"?"#
      ),
      (
        #"{"tasks": [{"command": ["x"], "after": [{"taks": "a"}]}]}"#, "tasks[0].after",
        #"line 1, column 42: unknown dependency key "taks"; did you mean "task"?"#
      ),
    ] as [(String, String, String)]
  )
  func `an unknown key is refused with the nearest known one`(text: String, field: String, message: String)
    throws
  {
    let refusal = try refusal(text)
    #expect(refusal.code == .unknownKey && refusal.field == field && refusal.text == message)
  }

  @Test(
    arguments: [
      (#""array": "9-0""#, "array", "is descending"), (#""array": []"#, "array", "indices"),
      (#""array": "0-99999999""#, "tasks", "but the limit is"),
      (#""array": "0-3", "values": [1]"#, "values", "1 values for 4"),
      (#""values": []"#, "values", "at least one value"), (#""retries": -1"#, "retries", "from 0 to 1000"),
      (#""retries": 1001"#, "retries", "from 0 to 1000"),
      (#""retries": "x""#, "retries", "a number, such as 3"),
      (#""retries": {"delay": "1s"}"#, "retries", #"an object with a "limit""#),
      (#""retries": {"limit": 1, "exitCodes": [256]}"#, "retries.exitCodes", "from 0 to 255"),
      (#""retries": {"limit": 1, "reasons": ["cancelled"]}"#, "retries.reasons", "out-of-memory"),
      (#""retries": {"limit": 1, "dealy": 1}"#, "retries.dealy", "did you mean"),
      (#""warning": "KILL@5s""#, "warning", "USR1@60s"), (#""warning": "USR1@5s""#, "warning", "time limit"),
      (#""warning": "USR1@5s", "time": "5s""#, "warning", "less than the time limit"),
      (#""inputs": "x""#, "inputs", "a list of names"),
      (#""outputs": [""]"#, "outputs", #"data name """#),
      (#""labels": ["x"]"#, "labels", "an object of strings"),
      (#""after": [{"task": "0", "when": "done"}]"#, "after", "\"ended\""),
      (#""after": [{"job": "a/b"}]"#, "after", "invalid job ID"),
      (#""after": [{"task": "0", "each": 1}]"#, "after", "true or false"),
    ] as [(String, String, String)]
  )
  func `invalid arrays, retries, warnings, data and dependencies are refused`(
    fields: String,
    key: String,
    says: String
  ) throws {
    let refusal = try ofTask(fields)
    #expect(refusal.field == "tasks[0].\(key)" || refusal.field == key, "\(refusal)")
    #expect(refusal.text.contains(says), "\(refusal)")
  }

  @Test(arguments: ["id", "command", "after", "array", "values", "grid"])
  func `keys that belong to a single task are refused as defaults`(key: String) throws {
    #expect(
      try refusal("{\"defaults\": {\"\(key)\": 1}}")
        == Refusal(
          .invalid,
          field: "defaults.\(key)",
          "line 1, column 15: \(key.quoted) can't have a default",
          hint: "move it from \"defaults\" into the tasks"
        )
    )
  }

  @Test(
    arguments: [
      (
        "1",
        #"invalid value 1; use a list of strings, such as ["echo", "hello"], or one string for the shell"#
      ),
      (
        "[]",
        #"the command is empty; use a list of strings, such as ["echo", "hello"], or one string for the shell"#
      ),
      (
        "\"\"",
        #"the command is empty; use a list of strings, such as ["echo", "hello"], or one string for the shell"#
      ),
      ("[[\"x\"]]", "unexpected list; use a string in quotes for each word of the command"),
      ("[\"x\", true]", "invalid value true; use a string in quotes for each word of the command"),
      ("[\"\"]", #"the command is empty; give a program and its arguments, such as ["echo", "hello"]"#),
      ("[\"x\", \"a\\u0000\"]", "the argument \"a\\0\" contains a NUL byte; remove the NUL byte"),
    ] as [(String, String)]
  )
  func `an invalid command is refused with a correction`(command: String, message: String) throws {
    let refusal = try refusal("{\"tasks\": [{\"command\": \(command)}]}")
    #expect(refusal.field == "tasks[0].command")
    #expect(
      refusal.text.hasPrefix("line 1, column ") && refusal.text.hasSuffix(": " + message),
      "\(refusal)"
    )
  }

  @Test func `a task without a command is refused`() throws {
    #expect(
      try refusal("{\"tasks\": [\n {\"id\": \"a\"}]}")
        == Refusal(
          .invalid,
          field: "tasks[0].command",
          "line 2, column 2: the task has no \"command\"",
          hint: "add one, such as [\"echo\", \"hello\"]"
        )
    )
  }

  @Test(
    arguments: [
      (
        "memory", "\"512\"",
        #"size "512" has no unit; use "512MiB" or "512B""#
      ),
      ("memory", "true", #"invalid value true; use a size, such as "512MiB", or a number of bytes"#),
      ("memory", "-1", "-1 is negative; use a number with a unit, such as 512MiB, 1.5GiB or 100MB"),
      ("memory", "512", "memory 512B is out of range; use 1MiB to 1EiB, or 0 to request none"),
      (
        "disk", "1e40",
        "size 1e40 is more than 1EiB; use a number with a unit, such as 512MiB, 1.5GiB or 100MB"
      ),
      ("cpus", "0", "number of CPUs 0 is out of range; use more than 0 and at most 1000000"),
      (
        "cpus", "\"two\"",
        #"invalid number of CPUs "two"; use a number such as 2 or 0.5, or thousandths such as 500m"#
      ),
      ("cpus", "[]", #"unexpected list; use a number of CPUs, such as 2, 0.5 or "500m""#),
      ("time", "0", "invalid time limit 0s; use more than 0, or leave it out for no limit"),
      (
        "time", "\"90\"",
        #"duration "90" has no unit; use "90s" or "90m""#
      ),
      (
        "time", "null",
        #"invalid value null; use a duration, such as "10m" or "1h30m", or a number of seconds"#
      ),
      (
        "onNodeLoss", "\"retry\"",
        #"invalid value "retry"; use "requeue", "wait" or "fail""#
      ),
      ("grace", "\"2h\"", "grace period 2h is out of range; use 0s to 1h"),
      ("priority", "1.5", "invalid value 1.5; use a whole number from -1000000 to 1000000"),
      ("priority", "\"high\"", #"invalid value "high"; use a whole number from -1000000 to 1000000"#),
      (
        "priority", "2000000",
        "priority 2000000 is out of range; use -1000000 to 1000000; higher is more urgent"
      ),
      (
        "directory", "\"out\"",
        #"directory "out" isn't an absolute path; start it with '/', or leave it out to use the task's sandbox"#
      ),
      ("directory", "{}", "unexpected object; use a string in quotes"),
      (
        "env", "{\"A=\": \"\"}",
        #"invalid variable name "A="; use 1 to 256 printable ASCII characters without '=', such as "MODE""#
      ),
      ("env", "[]", #"unexpected list; use an object of strings, such as {"MODE": "fast"}"#),
      (
        "id", "\"a b\"",
        #"invalid task name "a b"; use 1 to 256 bytes of printable characters without spaces and '/', such as "tile-3""#
      ),
      ("id", "null", #"invalid value null; use a string, such as "fetch""#),
      ("after", "\"a\"", #"invalid value "a"; use a list of task IDs, such as ["fetch"]"#),
      ("after", "[null]", #"invalid value null; use a task ID, such as "fetch""#),
      (
        "after", "[{\"when\": \"succeeded\"}]",
        #"unexpected object; use {"task": "fetch", "when": "succeeded"}, or only the task ID"#
      ),
      (
        "after", "[{\"task\": \"0\", \"when\": \"soon\"}]",
        #"invalid value "soon"; use one of "succeeded", "failed", "ended""#
      ),
      ("after", "[\"0\"]", #"task "0" depends on itself; remove it from its own dependencies"#),
    ] as [(String, String, String)]
  )
  func `an invalid value is refused with a correction`(key: String, value: String, message: String) throws {
    let refusal = try ofTask("\"\(key)\": \(value)")
    #expect(refusal.field == "tasks[0].\(key)" && refusal.text == message)
  }

  @Test func `a value out of range is refused at its position, even in the defaults`() throws {
    let text = """
      {"defaults": {"cpus": 1,
                    "memory": 512},
       "tasks": [{"command": ["x"], "memory": "1GiB"},
                 {"command": ["x"]}]}
      """
    #expect(
      try refusal(text)
        == Refusal(
          .invalid,
          field: "tasks[1].memory",
          "line 2, column 25: memory 512B is out of range",
          hint: "use 1MiB to 1EiB, or 0 to request none"
        )
    )
  }

  @Test func `an unknown dependency is refused with the nearest id`() throws {
    let text =
      "{\"tasks\": [{\"id\": \"fetch\", \"command\": [\"x\"]},\n{\"command\": [\"x\"], \"after\": [\"fetsch\"]}]}"
    #expect(
      try refusal(text)
        == Refusal(
          .unknownDependency,
          field: "tasks[1].after",
          "line 2, column 30: task \"fetsch\" not found in this job",
          hint: "did you mean \"fetch\"?"
        )
    )
  }

  @Test func `a repeated task ID is refused, even if it comes from the task's index`() throws {
    let text = "{\"tasks\": [{\"id\": \"1\", \"command\": [\"x\"]},\n{\"command\": [\"x\"]}]}"
    #expect(
      try refusal(text)
        == Refusal(
          .duplicate,
          field: "tasks[1].id",
          "line 2, column 1: task ID \"1\" is already used by tasks[0]",
          hint: "give each task of a job its own ID"
        )
    )
  }

  @Test func `a circular dependency is refused with the names of its tasks`() throws {
    let text = """
      {"tasks": [{"id": "a", "command": ["x"], "after": ["b"]},
                 {"id": "b", "command": ["x"], "after": ["c"]}, {"id": "c", "command": ["x"], "after": ["a"]}]}
      """
    #expect(
      try refusal(text)
        == Refusal(
          .cycle,
          field: "tasks[0].after",
          "line 1, column 51: dependency cycle: a → b → c → a",
          hint: "remove one of these dependencies"
        )
    )
  }
}
