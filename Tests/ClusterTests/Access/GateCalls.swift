import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveModel
import ReeveRuntime
import ReeveTestSupport
import ReeveWire
import SwiftProtobuf

/// A gRPC call of a user, and the rank that it needs. It returns the code of its problem, or an empty text.
struct GateCall: Sendable {
  typealias Scheduler = Reeve_V1_Scheduler.Client<HTTP2ClientTransport.Posix>

  let method: String
  let detail: String
  let needs: GateUser.Rank
  private let call: @Sendable (Channel) async throws -> String

  private init(
    _ method: String,
    _ needs: GateUser.Rank,
    _ detail: String = "",
    call: @escaping @Sendable (Channel) async throws -> String
  ) { (self.method, self.needs, self.detail, self.call) = (method, needs, detail, call) }

  func isDenied(on channel: Channel) async throws -> Bool {
    do { return try await call(channel) == "denied" } catch let error as RPCError {
      guard let refusal = Refusal(status: error), refusal.code != .unavailable else { throw error }
      return refusal.code == .denied
    }
  }

  /// The calls on the owner's jobs: `done` has ended, and `busy` runs as `attempt`.
  static func all(attempt: AttemptID) -> [GateCall] { submissions + orders + reads + others(attempt) }

  private static var held: Reeve_V1_JobSpec {
    var job = JobSpec(id: JobID(""))
    job.isHeld = true
    job.templates = [TaskTemplate(command: ["true"])]
    job.append(name: "task", template: 0, arguments: [], after: [])
    return Reeve_V1_JobSpec(job)
  }

  private static let submissions = [
    GateCall("Submit", .other) {
      try await Scheduler(wrapping: $0).submit(.with { $0.job = held }).problem.code
    },
    GateCall("SubmitLarge", .other) {
      try await Scheduler(wrapping: $0).submitLarge { try await $0.write(.with { $0.head = held }) }.problem
        .code
    },
    GateCall("Submissions", .other) {
      try await Scheduler(wrapping: $0).submissions(
        requestProducer: { try await $0.write(.with { $0.job = held }) },
        onResponse: { try await $0.messages.reduce("") { $0 + $1.problem.code } }
      )
    },
  ]

  private static var orders: [GateCall] {
    let ofJobs: [OperatorCommand] = [
      .cancel, .hold, .release, .priority(1), .retry(alsoCancelled: false), .close,
    ]
    let ofCluster: [OperatorCommand] = [
      .policy(PolicySetting()), .placement(.pack), .role(RoleChange(name: "r", weight: 2)), .forgetRole("r"),
      .drain(["none"], within: nil), .resume(["none"]), .moveRack("none", to: "127.0.0.1:1"),
      .moveNodes(["none"], to: nil),
    ]
    func order(_ command: OperatorCommand, _ jobs: [String], _ needs: GateUser.Rank) -> GateCall {
      let request = Reeve_V1_OrderRequest(command, of: jobs.map { TaskSelector(job: $0) })
      return GateCall("Order", needs, "\(command) \(jobs)") {
        try await Scheduler(wrapping: $0).order(request).problem.code
      }
    }
    return ofJobs.map { order($0, ["done"], .owner) } + ofCluster.map { order($0, [], .operator) } + [
      order(.cancel, ["done.0"], .owner), order(.deleteFiles, ["busy"], .owner),
      order(.removeFramework(JobID("done")), [], .owner),
    ]
  }

  private static let reads = [
    GateCall("Ask", .viewer) { try await Scheduler(wrapping: $0).ask(Reeve_V1_Query(.nodes)).problem.code },
    GateCall("Queries", .viewer) {
      try await Scheduler(wrapping: $0).queries(
        requestProducer: { try await $0.write(Reeve_V1_Query(.overview)) },
        onResponse: { try await $0.messages.reduce("") { $0 + $1.problem.code } }
      )
    },
    GateCall("Watch", .viewer) {
      try await Scheduler(wrapping: $0).watch(.with { $0.jobs = ["done"] }) {
        try await $0.messages.reduce("") { text, _ in text }
      }
    },
    GateCall("Events", .viewer) {
      try await Scheduler(wrapping: $0).events(.with { $0.cluster = true }) {
        try await $0.messages.first { _ in true }?.problem.code ?? ""
      }
    },
    GateCall("Logs", .owner) {
      try await Scheduler(wrapping: $0).logs(
        .with { ($0.job, $0.task, $0.stdout) = ("done", "task.0", true) }
      ) {
        try await $0.messages.reduce("") { $0 + $1.problem.code }
      }
    },
  ]

  private static func others(_ attempt: AttemptID) -> [GateCall] {
    [
      GateCall("Resize", .owner) {
        try await Scheduler(wrapping: $0).resize(
          .with { ($0.attempt, $0.node) = (attempt.rawValue, "node-0") }
        )
        .problem.code
      },
      GateCall("ForgetNode", .operator) {
        try await Scheduler(wrapping: $0).forgetNode(.with { $0.node = "none" }).problem.code
      },
      GateCall("List", .viewer) {
        try await Reeve_V1_Masters.Client(wrapping: $0).list(.init()).masters.isEmpty ? "denied" : ""
      },
      GateCall("Promote", .operator) {
        try await Reeve_V1_Masters.Client(wrapping: $0).promote(.init()).problem.code
      },
    ]
  }
}
