import Foundation
import ReeveAPI
import ReeveJobFile
import ReeveMaster
import ReeveModel
import ReeveTestSupport
import SwiftProtobuf
import Testing

@Suite("Job specs of the public API") struct JobSpecBuilderTests {
  private static let upload = String(repeating: "ab", count: 32)
  private static let uploadInput = "upload-\(upload.prefix(16)):\(upload).tar"

  /// All settings of a task, each with another value than its default.
  private static let settings = """
    "cpus": 2.5, "memoryBytes": 1073741824, "maxMemoryBytes": 2147483648, "diskBytes": 4096,
    "customResources": {"fpga": 1}, "gpus": 0.5, "timeLimit": "600s", "warning": {"signal": "USR1", "leadTime": "60s"},
    "gracePeriod": "1.5s", "deadline": "7200s", "beginTime": "2030-01-02T03:04:05Z", "priority": -7,
    "retry": {"limit": 3, "delay": "10s", "exitCodes": [75], "reasons": ["FAILURE_REASON_OUT_OF_MEMORY"]},
    "secrets": ["KEY", "ID"],
    "onNodeLoss": "NODE_LOSS_ACTION_WAIT", "env": {"B": "2", "A": "1"}, "inheritedEnv": {"HOME": "/home/ada"},
    "directory": "/work", "stdin": "aGk=", "stdoutPath": "out-%{task}", "stderrPath": "err-%{task}",
    "umask": 63, "uploads": ["\(upload)"], "streamStdin": false,
    "appendOutput": true, "inputs": ["set:in"], "outputs": ["result"], "labels": {"team": "blue"},
    "checkpoint": {"directory": "state", "interval": "300s", "warning": {"signal": "HUP", "leadTime": "5s"}},
    "constraints": [{"attribute": "zone", "values": ["b", "a"], "negated": true}],
    "prefer": [{"attribute": "node", "values": ["n"]}],
    "placement": "PLACEMENT_RULE_SPREAD", "exclusive": true, "apart": "web", "apartBy": "FAILURE_DOMAIN_RACK",
    "image": "python:3.13", "driver": "podman", "mounts": [{"source": "/data", "target": "/mnt", "readOnly": true}],
    "network": "NETWORK_MODE_NONE", "pull": "PULL_POLICY_NEVER"
    """

  private static let fullMessage = """
    {"name": "all", "role": "lab",
     "labels": {"a": "b"}, "maxFailures": 4, "hold": true, "allowPending": true, "open": true,
     "defaults": {"env": {"C": "3"}}, "notify": {"events": ["MESSAGE_EVENT_FAILED"]},
     "localFiles": {"complete": true, "files": [
       {"name": "a.csv", "sizeBytes": 7, "changeTime": "1970-01-01T00:00:02Z"}]},
     "tasks": [
      {"taskId": "tile", "command": ["render", "%{value}"], \(settings),
       "array": {"indices": "1-5:2", "values": ["x", "y", "z"], "maxParallel": 2},
       "dependencies": [{"taskId": "1", "condition": "DEPENDENCY_CONDITION_ENDED", "each": true},
                        {"jobId": "earlier", "taskId": "t", "condition": "DEPENDENCY_CONDITION_FAILED"}]},
      {"shellCommand": "ls | wc", "array": {"count": 3, "grid": [{"name": "n", "values": ["1", "2", "3"]}]},
       "nodes": 4, "sameRack": true, "perNode": 2},
      {"command": ["join"], "dependencies": [{"taskId": "tile.3"}, {"taskId": "1"}]}]}
    """

  private static let terminalMessage = #"{"terminal": true, "tasks": [{"command": ["sh"]}]}"#

  /// The fields that job files lack.
  private static let scriptMessage = """
    {"name": "train", "comment": "note", "submitDirectory": "/work", "scriptPath": "/work/a.sh", "singleton": true,
     "notify": {"events": ["MESSAGE_EVENT_FAILED"], "channel": "mail", "recipients": ["a"], "bestEffort": true},
     "tasks": [{"command": ["a"], "dependencies": [{"jobId": "7", "alternative": true, "followsSlurm": true}]}]}
    """

  private static let fullFile = """
    {"name": "all", "role": "lab",
     "labels": {"a": "b"}, "maxFailures": 4, "hold": true, "allowPending": true, "open": true,
     "params": {"c": "3"}, "defaults": {"env": {"C": "%{params.c}"}}, "notify": "failed",
     "tasks": [
      {"id": "tile", "command": ["render", "%{value}"], "array": "1-5:2%2", "values": ["x", "y", "z"],
       "after": [{"task": "1", "when": "ended", "each": true}, {"job": "earlier", "task": "t", "when": "failed"}],
       "cpus": 2.5, "memory": {"request": "1GiB", "max": "2GiB"}, "disk": 4096, "resources": {"fpga": 1}, "gpus": 0.5,
       "time": "10m", "warning": "USR1@60s", "grace": "1500ms", "deadline": "2h", "begin": "2030-01-02T03:04:05Z",
       "priority": -7, "retries": {"limit": 3, "delay": "10s", "exitCodes": [75], "reasons": ["out-of-memory"]},
       "onNodeLoss": "wait", "env": {"A": "1", "B": "2"}, "directory": "/work", "stdin": "hi",
       "secrets": ["ID", "KEY"],
       "stdout": "out-%{task}", "stderr": "err-%{task}", "appendOutput": true, "inputs": ["set:in", "\(uploadInput)"],
       "outputs": ["result"], "labels": {"team": "blue"},
       "checkpoint": {"directory": "state", "every": "5m", "warning": "HUP@5s"}, "constraints": ["zone!=a,b"],
       "prefer": ["node=n"],
       "placement": "spread", "exclusive": true, "apart": "web", "apartBy": "rack",
       "image": "python:3.13", "driver": "podman", "mounts": ["/data:/mnt:ro"], "network": "none", "pull": "never"},
      {"command": "ls | wc", "array": "0-2", "grid": {"n": [1, 2, 3]}, "sandbox": true,
       "nodes": 4, "sameRack": true, "perNode": 2},
      {"command": ["join"], "after": ["tile.3", "1"]}]}
    """

  private func build(_ json: String) throws -> JobSpec {
    try JobSpecBuilder(Reeve_Api_V1_JobSpec(jsonString: json)).finish()
  }

  private func read(_ file: String) throws -> JobSpec { try readJobFile(Array(file.utf8), id: nil, user: "") }

  @Test func `a message with every field gives the same job as a job file with every key`() throws {
    for key in TaskKey.allCases.map(\.rawValue) + JobKey.allCases.map(\.rawValue) {
      #expect(Self.fullFile.contains("\"\(key)\":"), "the job file lacks \(key)")
    }
    var expected = try read(Self.fullFile)
    // Job files inherit their variables from the submitting process.
    expected.templates[0].inheritedEnvironment = [.init(name: "HOME", value: "/home/ada")]
    expected.templates[0].umask = 0o077
    expected.localFiles.isComplete = true
    expected.localFiles.stamps = [
      .init(name: "a.csv", bytes: 7, changed: WallTime(microseconds: 2_000_000))
    ]
    #expect(try build(Self.fullMessage) == expected)
  }

  @Test func `the description of a job builds the same job`() throws {
    var job = try build(Self.fullMessage)
    let described = try Reeve_Api_V1_GetJobSpecResponse([job], forOwner: true).spec
    // The files may have changed since, so another submission must record them again.
    job.isOpen = false
    job.localFiles = LocalFiles()
    #expect(try JobSpecBuilder(described).finish() == job)
  }

  @Test func `the fields that job files lack reach the job and its description`() throws {
    let job = try build(Self.scriptMessage)
    var notes = JobNotes(comment: "note", submitDirectory: "/work", scriptPath: "/work/a.sh")
    notes.notify = NotifyRule(channel: "mail", recipients: ["a"])
    notes.notify.events = [.failed]
    notes.notify.isBestEffort = true
    #expect(job.notes == notes)
    let kind = try #require(job.externalDependencies.first).kind
    #expect(job.isSingleton && kind.isAlternative && kind.followsSlurm)
    let described = try Reeve_Api_V1_GetJobSpecResponse([job], forOwner: true).spec
    #expect(try JobSpecBuilder(described).finish() == job)
  }

  @Test func `a message can set every property of a template`() throws {
    // A task on several nodes can't have all other settings.
    let templates = try build(Self.fullMessage).templates
    var all = templates[0]
    let gang = templates[1]
    all.nodes = gang.nodes
    all.sameRack = gang.sameRack
    all.ranksPerNode = gang.ranksPerNode
    all.hasTerminal = try build(Self.terminalMessage).templates[0].hasTerminal
    let full = Mirror(reflecting: all).children
    for (own, standard) in zip(full, Mirror(reflecting: TaskTemplate()).children) {
      #expect("\(own.value)" != "\(standard.value)", "TaskSpec can't set \(own.label ?? "")")
    }
  }

  @Test func `the full message has every field of job.proto`() throws {
    let proto = Repository.file("proto/reeve/api/v1/job.proto")
    let text = try String(contentsOf: proto, encoding: .utf8)
    let end = try #require(text.firstRange(of: "\nmessage Job {")).lowerBound
    let fields = text[..<end].matches(of: /\n  [^\/\n]+ ([a-z_]+) = \d+;/).map(\.1)
    #expect(fields.count > 50)
    let message = try [Self.fullMessage, Self.terminalMessage, Self.scriptMessage].map {
      try Reeve_Api_V1_JobSpec(jsonString: $0).textFormatString()
    }.joined()
    for field in fields {
      #expect(message.contains("\(field):") || message.contains("\(field) {"), "the message lacks \(field)")
    }
  }

  @Test func `fields that aren't set have the defaults of job files`() throws {
    let tasks = #"{"tasks": [{"command": ["a", "1"]}, {"command": ["a", "2"]}]}"#
    #expect(try build(tasks) == read(tasks))
    let message = """
      {"tasks": [{"command": ["a"], "retry": {"limit": 1}, "checkpoint": {"directory": "d"},
                  "array": {"values": ["x"]}}]}
      """
    let file = #"{"tasks": [{"command": ["a"], "retries": 1, "checkpoint": "d", "values": ["x"]}]}"#
    #expect(try build(message) == read(file))
  }

  @Test func `every setting can be a default`() throws {
    let own = try build(#"{"tasks": [{"command": ["a"], \#(Self.settings)}]}"#)
    #expect(try build(#"{"defaults": {\#(Self.settings)}, "tasks": [{"command": ["a"]}]}"#) == own)
  }

  @Test func `tasks override defaults as in job files, also with zero values`() throws {
    let message = """
      {"defaults": {"memoryBytes": 1048576, "maxMemoryBytes": 2097152, "priority": 5, "directory": "/a",
                    "exclusive": true, "env": {"A": "1", "B": "1"}, "retry": {"limit": 2}, "constraints": [
                      {"attribute": "zone", "values": ["a"]}, {"attribute": "os", "values": ["linux"]}]},
       "tasks": [{"command": ["a"], "memoryBytes": 0, "priority": 0, "directory": "", "exclusive": false,
                  "env": {"B": "2"}, "retry": {}, "constraints": [{"attribute": "zone", "values": ["b"]}]}]}
      """
    let file = """
      {"defaults": {"memory": {"request": "1MiB", "max": "2MiB"}, "priority": 5, "directory": "/a", "exclusive": true,
                    "env": {"A": "1", "B": "1"}, "retries": 2, "constraints": ["zone=a", "os=linux"]},
       "tasks": [{"command": ["a"], "memory": 0, "priority": 0, "sandbox": true, "exclusive": false,
                  "env": {"B": "2"}, "retries": 0, "constraints": ["zone=b"]}]}
      """
    #expect(try build(message) == read(file))
  }

  @Test func `a task with its own inputs keeps the uploads of the defaults`() throws {
    let message = """
      {"defaults": {"uploads": ["\(Self.upload)"], "inputs": ["set:a"], "streamStdin": true},
       "tasks": [{"command": ["a"], "inputs": ["set:b"]},
                 {"command": ["a"], "uploads": ["\(Self.upload)"], "streamStdin": false}]}
      """
    let templates = try build(message).templates
    #expect(templates.map(\.inputs) == [["set:b", Self.uploadInput], ["set:a", Self.uploadInput]])
    #expect(templates.map(\.standardInput) == [.stream, .empty])
  }

  @Test func `containers are merged as in job files, and need no command`() throws {
    let message = """
      {"defaults": {"image": "a", "mounts": [{"source": "/a"}, {"source": "/b"}]},
       "tasks": [{}, {"image": "b", "mounts": [{"source": "/c", "target": "/b"}]}, {"image": "", "command": ["x"]}]}
      """
    let file = """
      {"defaults": {"image": "a", "mounts": ["/a", "/b"]},
       "tasks": [{}, {"image": "b", "mounts": ["/c:/b"]}, {"image": "", "command": ["x"]}]}
      """
    #expect(try build(message) == read(file))
  }

  @Test func `tasks can arrive in parts`() throws {
    var spec = try Reeve_Api_V1_JobSpec(jsonString: Self.fullMessage)
    let tasks = spec.tasks
    spec.tasks = []
    var builder = try JobSpecBuilder(spec)
    for task in tasks { try builder.append([task]) }
    #expect(try builder.finish() == build(Self.fullMessage))
  }

  @Test(arguments: [
    (#""cpus": "NaN""#, "cpus"), (#""cpus": 1e300"#, "cpus"), (#""cpus": 0.0005"#, "cpus"),
    (#""memoryBytes": "-9223372036854775808""#, "memory_bytes"), (#""maxMemoryBytes": 1"#, "memory_bytes"),
    (#""shellCommand": "b""#, "shell_command"), (#""array": {}"#, "array"),
    (#""array": {"count": -1}"#, "array.count"), (#""array": {"count": 2, "indices": "1"}"#, "array.indices"),
    (#""array": {"indices": "5-1"}"#, "array.indices"), (#""retry": {"limit": 70000}"#, "retry.limit"),
    (#""retry": {"exitCodes": [256]}"#, "retry.exit_codes"), (#""retry": {"reasons": [0]}"#, "retry.reasons"),
    (#""warning": {"signal": "KILL"}"#, "warning.signal"),
    (#""warning": {"signal": "HUP"}"#, "warning.lead_time"),
    (#""checkpoint": {}"#, "checkpoint.directory"), (#""dependencies": [{}]"#, "dependencies[0].task_id"),
    (#""placement": 9"#, "placement"), (#""network": 9"#, "network"), (#""pull": 9"#, "pull"),
    (#""uploads": ["ab"]"#, "uploads[0]"), (#""streamStdin": true, "stdin": """#, "stream_stdin"),
    (#""beginTime": "9000-01-01T00:00:00Z""#, "begin_time"),
  ])
  func `a value that the model can't represent is rejected with its path`(fields: String, path: String) {
    let error = #expect(throws: Refusal.self) { try build(#"{"tasks": [{"command": ["a"], \#(fields)}]}"#) }
    #expect(error?.field == "tasks[0].\(path)" && error?.code == .invalid)
  }
}
