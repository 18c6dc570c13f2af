import Foundation
import GRPCCore
import ReeveAPI
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf
import Testing

extension BadRequest {
  private static let head = Reeve_V1_SubmitChunk.with {
    $0.head = job
    $0.head.id = "bad"
    $0.head.clearTasks()
  }
  private static let tasks = Reeve_V1_SubmitChunk.with { $0.tasks = job.tasks }
  private static func commit(_ count: UInt64) -> Reeve_V1_SubmitChunk { .with { $0.commit.tasks = count } }

  static let chunks: [BadRequest] = [
    stage("no chunk", .invalid, "commit", "ended before") { [] },
    stage("a head and no more", .invalid, "commit", "ended before") { [head] },
    stage("no commit", .invalid, "commit", "ended before") { [head, tasks] },
    stage("a chunk of nothing", .invalid, "", "empty, or unknown") { [head, .init()] },
    stage("tasks before their head", .invalid, "tasks", "before the head") { [tasks, head, commit(3)] },
    stage("a commit before its head", .invalid, "commit", "before the head") { [commit(0)] },
    stage("two heads", .invalid, "head", "duplicate head") { [head, head] },
    stage("a commit of fewer", .invalid, "commit.tasks", "says 2 tasks, but 3 were sent") {
      [head, tasks, commit(2)]
    },
    stage("a commit of more", .invalid, "commit.tasks", "but 3 were sent") {
      [head, tasks, commit(.max)]
    },
    stage("a dependency past the end", .invalid, "tasks.dependencies", "index 9") {
      [
        head,
        .with {
          $0.tasks = job.tasks
          $0.tasks.dependencies = [9]
        }, commit(3),
      ]
    },
    stage("a template that is not in the head", .invalid, "tasks.templates", "index 5") {
      [
        head,
        .with {
          $0.tasks = job.tasks
          $0.tasks.templates = [0, 5, 0]
        },
      ]
    },
    stage("the same tasks twice", .duplicate, "tasks[3].id", #""a" is already used by tasks[0]"#) {
      [head, tasks, tasks, commit(6)]
    },
  ]

  static let calls: [BadRequest] = [
    call(
      "garbage for a job",
      .invalidArgument,
      .syntax,
      "",
      "Submit",
      "can't read",
      ".proto file"
    ) {
      try await $0.send([[0xff, 0xff, 0xff]], to: "Submit")
    },
    call("a job cut in the middle", .invalidArgument, .syntax, "", "ends in the middle") {
      let whole: [UInt8] = try Reeve_V1_SubmitRequest.with { $0.job = job }.serializedBytes()
      try await $0.send([whole.dropLast(3)], to: "Submit")
    },
    call("an id that is not UTF-8", .invalidArgument, .syntax, "", "isn't UTF-8") {
      try await $0.send([[0x0a, 4, 0x0a, 2, 0xff, 0xfe]], to: "Submit")
    },
    call("a field of the wrong type", .invalidArgument, .syntax, "", "Submit", "can't read") {
      try await $0.send([[0x0a, 4, 0x0a, 0xff, 0xff, 0xff]], to: "Submit")
    },
    call("garbage among jobs", .invalidArgument, .syntax, "", "Submissions", "can't read") {
      try await $0.send([[], [7, 7, 7]], to: "Submissions")
    },
    call("garbage among chunks", .invalidArgument, .syntax, "", "SubmitLarge", "can't read") {
      let head: [UInt8] = try head.serializedBytes()
      try await $0.send([head, [7, 7, 7]], to: "SubmitLarge")
    },
    call("a question without a token", .unauthenticated, .denied, "token", "REEVE_TOKEN_FILE") {
      _ = try await Reeve_Api_V1_ClusterService.Client(wrapping: $0.stranger).getPolicy(.init())
    },
    call("a job without a token", .unauthenticated, .denied, "token", "REEVE_TOKEN_FILE") {
      _ = try await Reeve_V1_Scheduler.Client(wrapping: $0.stranger).submit(.with { $0.job = job })
    },
    call("an order without a token", .unauthenticated, .denied, "token", "REEVE_TOKEN_FILE") {
      _ = try await Reeve_Api_V1_ClusterService.Client(wrapping: $0.stranger).updatePolicy(
        .with { $0.policy.order = .fcfs }
      )
    },
    call("a location without a token", .unauthenticated, .denied, "token", "REEVE_TOKEN_FILE") {
      _ = try await Reeve_V1_Directory.Client(wrapping: $0.stranger).locate(.with { $0.node = "x" })
    },
    call("checkpoints for a node that is none", .invalidArgument, .invalid, "node", "\"a/b\"") {
      _ = try await Reeve_V1_Directory.Client(wrapping: $0.asNode).findHolders(.with { $0.node = "a/b" })
    },
    call("needed files of a job that is none", .invalidArgument, .invalid, "jobs", "\"a/b\"") {
      _ = try await Reeve_V1_Directory.Client(wrapping: $0.asNode).findFileNeeds(.with { $0.jobs = ["a/b"] })
    },
    locate("a location for a node that is none", .invalid, "node", "\"a/b\"") { $0.node = "a/b" },
    locate("a location in a rack that is none", .invalid, "rack", "\"a b\"") { $0.rack = "a b" },
    locate("a location in another cluster", .conflict, "", "\"x\"", "belongs to cluster") {
      $0.cluster = Data(repeating: 7, count: 16)
    },
    locate("a location in no cluster", .conflict, "", "\"x\"") { $0.cluster = Data([7]) },
  ]

  static let sessions: [BadRequest] = [
    rack("a rack that begins with a beat", .invalid, "", "must start with a hello") {
      [.with { $0.heartbeat = .init() }]
    },
    rack("a rack that says nothing", .invalid, "", "must start with a hello") { [.init()] },
    rack("a rack of another cluster", .conflict, "", "another cluster") {
      [hello { $0.cluster = Data([7]) }]
    },
    rack("a claim that there is not", .invalid, "claim", "9") { [hello { $0.claim = 9 }] },
    rack("a spare with a name", .invalid, "rack", "\"x\"") { [hello { $0.rack = "x" }] },
    rack("a rack with a name of two lines", .invalid, "rack", "\"a\\nb\"") {
      [
        hello {
          $0.claim = 0
          $0.rack = "a\nb"
        }
      ]
    },
    rack("a rack at no address", .invalid, "address", "\\u{1B}", "HOST:PORT") {
      [hello { $0.address = "\u{1b}[31m" }]
    },
    rack("a rack that says hello twice", .invalid, "", "only allowed at the start") { [hello(), hello()] },
    rack("a rack's columns that disagree", .invalid, "statement.running.tasks", "1 entries") {
      [hello(), .with { $0.statement.running.tasks = [1] }]
    },
    rack("a rack with less than nothing", .invalid, "report.offer.profiles[0].total.memory", "-1") {
      let node = NodeOffer(
        node: NodeNumber(UInt32(1)),
        free: .zero,
        profile: NodeProfile(name: "n", total: .zero)
      )
      var offer = Reeve_V1_RackOffer(RackOffer(nodes: [node]))
      offer.profiles[0].total.memory = -1
      return [hello(), .with { $0.report.offer = offer }]
    },
    rack("an end for a reason that there is not", .invalid, "report.ends.reasons[0]", "99") {
      [hello(), .with { $0.report.ends = end { $0.reasons = [99] } }]
    },
    rack("an end before the beginning of time", .invalid, "report.ends.ended_micros[0]", "-1") {
      [hello(), .with { $0.report.ends = end { $0.endedMicros = [-1] } }]
    },
    rack("a task whose number is none", .invalid, "report.ends.tasks[0]", "18446744073709551615") {
      [hello(), .with { $0.report.ends = end { $0.tasks = [.max] } }]
    },
    rack("a node in a state that there is not", .invalid, "report.nodes[0].state", "\"ill\"") {
      [hello(), .with { $0.report.nodes = [.with { $0.state = "ill" }] }]
    },
    node("a node of another cluster", .conflict, "", "another cluster") { $0.cluster = Data([1]) },
    node("a node of a rack that is elsewhere", .unavailable, "", "rack 7") { $0.rack = 7 },
    node("a node without a name", .invalid, "name", "\"\"") { $0.name = "" },
    node("a node with a control character", .invalid, "name", "\\u{1B}") { $0.name = "a\u{1b}" },
    node("a node at no address", .invalid, "address", "HOST:PORT") { $0.address = "here" },
    node("a node with less than nothing", .invalid, "total.cpu_millis", "-1") { $0.total.cpuMillis = -1 },
    node("a node with more than there is", .invalid, "total.memory", "9223372036854775807") {
      $0.total.memory = .max
    },
    node("a node's columns that disagree", .invalid, "running.tasks", "0 entries") {
      $0.running.attempts = [1]
    },
    node("what runs and holds nothing", .invalid, "held", "0 entries") {
      $0.running = .with {
        $0.attempts = [1]
        $0.tasks = [1]
        $0.nodes = [1]
        $0.startedMicros = [1]
      }
    },
    node("a generation that is none", .invalid, "obeyed.term", "4294967295") { $0.obeyed.term = .max },
  ]

  /// The status of a failed call or stream.
  private static func status(of code: Refusal.Code) -> Status.Code {
    switch code {
    case .conflict: .failedPrecondition
    case .unavailable: .unavailable
    default: .invalidArgument
    }
  }

  private static func locate(
    _ description: String,
    _ code: Refusal.Code,
    _ field: String,
    _ says: String...,
    change: @escaping @Sendable (inout Reeve_V1_LocateRequest) -> Void
  ) -> BadRequest {
    BadRequest(description: description, status: status(of: code), code: code, field: field, says: says) {
      api in
      var request = Reeve_V1_LocateRequest.with { $0.node = "x" }
      change(&request)
      _ = try await Reeve_V1_Directory.Client(wrapping: api.asNode).locate(request)
      Issue.record("\(description): is taken")
      return []
    }
  }

  /// The hello of a standby rack scheduler, which leaves no trace.
  private static func hello(_ change: (inout Reeve_V1_RackHello) -> Void = { _ in }) -> Reeve_V1_RackUp {
    .with {
      $0.hello.claim = UInt32(RackHello.Claim.standby.rawValue)
      $0.hello.address = "127.0.0.1:1"
      change(&$0.hello)
    }
  }

  private static func end(_ change: (inout Reeve_V1_EndColumns) -> Void) -> Reeve_V1_EndColumns {
    .with {
      $0.attempts = [1]
      $0.tasks = [1]
      $0.nodes = [1]
      $0.reasons = [1]
      $0.statuses = [1]
      $0.startedMicros = [1]
      $0.endedMicros = [2]
      change(&$0)
    }
  }

  private static func rack(
    _ description: String,
    _ code: Refusal.Code,
    _ field: String,
    _ says: String...,
    messages: @escaping @Sendable () -> [Reeve_V1_RackUp]
  ) -> BadRequest {
    BadRequest(description: description, status: status(of: code), code: code, field: field, says: says) {
      api in
      try await api.open(rack: messages())
      Issue.record("\(description): is taken")
      return []
    }
  }

  /// Opens a session with an invalid registration of a node.
  private static func node(
    _ description: String,
    _ code: Refusal.Code,
    _ field: String,
    _ says: String...,
    change: @escaping @Sendable (inout Reeve_V1_NodeStatement) -> Void
  ) -> BadRequest {
    BadRequest(description: description, status: status(of: code), code: code, field: field, says: says) {
      api in
      var up = Reeve_V1_NodeUp()
      up.statement.cluster = api.cluster
      up.statement.node = 99
      up.statement.name = "stranger"
      up.statement.address = "127.0.0.1:1"
      up.statement.rack = 1
      change(&up.statement)
      try await api.open(node: up)
      Issue.record("\(description): is taken")
      return []
    }
  }
}
