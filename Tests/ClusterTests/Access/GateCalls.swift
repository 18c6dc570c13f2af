import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveAPI
import ReeveModel
import ReeveRuntime
import ReeveTestSupport
import ReeveWire
import SwiftProtobuf

/// A gRPC call of a user, and the rank that it needs. It returns the code of its problem, or an empty text.
struct GateCall: Sendable {
  typealias Scheduler = Reeve_V1_Scheduler.Client<HTTP2ClientTransport.Posix>

  let method: String
  let needs: GateUser.Rank
  private let call: @Sendable (Channel) async throws -> String

  private init(
    _ method: String,
    _ needs: GateUser.Rank,
    call: @escaping @Sendable (Channel) async throws -> String
  ) {
    self.method = method
    self.needs = needs
    self.call = call
  }

  func isDenied(on channel: Channel) async throws -> Bool {
    do { return try await call(channel) == "denied" } catch let error as RPCError {
      guard let refusal = Refusal(status: error), refusal.code != .unavailable else { throw error }
      return refusal.code == .denied
    }
  }

  /// The internal methods, and the public one that selects a task of the owner's job `done` by its index.
  static let all = submissions + byIndex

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
    GateCall("Run", .other) {
      try await Reeve_V1_Foreground.Client(wrapping: $0).run(Reeve_V1_RunRequest()) { response in
        try await response.messages.reduce("") { $0 + $1.submitted.problem.code }
      }
    },
    GateCall("Submissions", .other) {
      try await Scheduler(wrapping: $0).submissions(
        requestProducer: { try await $0.write(.with { $0.job = held }) },
        onResponse: { try await $0.messages.reduce("") { $0 + $1.problem.code } }
      )
    },
  ]

  private static let byIndex = [
    GateCall("CancelTasks", .owner) { channel in
      let selector = Reeve_Api_V1_TaskSelector.with { $0.jobID = "done.0" }
      _ = try await Reeve_Api_V1_TaskService.Client(wrapping: channel).cancelTasks(
        .with { $0.selectors = [selector] }
      )
      return ""
    }
  ]
}
