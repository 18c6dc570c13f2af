import Foundation
import GRPCCore
import ReeveAPI
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

extension SchedulerService {
  /// Submits a job, and continues as `WatchJobs` or `StreamLogs`. It is served like them, within the same budgets.
  var foreground: PublicServices {
    let run = PublicMethod(
      descriptor: Reeve_V1_Foreground.Method.Run.descriptor,
      action: .submit,
      requestType: Reeve_V1_RunRequest.self,
      handler: .serverStream { bytes, call, send in
        let (reply, task) = try await submit(bytes, in: call)
        try await ResponseWriter(send: send).write(Reeve_V1_RunReply.with { $0.submitted = reply })
        guard !reply.id.isEmpty else { return }
        let sendUpdates: PublicHandler.Send = { updates in
          let replies = try updates.map { update in
            try Reeve_V1_RunReply.with { $0.update = try update.message.serializedBytes() }
          }
          return try send(replies.map { PublicResponse($0) })
        }
        guard !task.isEmpty else {
          let watch = Reeve_Api_V1_BatchJobsRequest.with { $0.jobIds = [reply.id] }
          return try await BatchJobMethods.watchJobs(watch, call, ResponseWriter(send: sendUpdates))
        }
        let logs = Reeve_Api_V1_StreamLogsRequest.with {
          $0.jobID = reply.id
          $0.taskID = task
          $0.follow = true
        }
        try await call.streamLogs(logs, to: ResponseWriter(send: sendUpdates))
      }
    )
    return PublicServices(methods: [run], gate: gate)
  }

  /// Releases the decoded job, because the budget of a waiting call counts only its bytes.
  private func submit(_ bytes: [UInt8], in call: UserCall) async throws -> (
    Reeve_V1_SubmitReply, task: String
  ) {
    guard let request = try? Reeve_V1_RunRequest(serializedBytes: bytes), let context = call.context else {
      throw Refusal(.syntax, "can't read the request of Run", hint: "use the cluster's version of `reeve`")
    }
    return (try await submit(request: request.submission, context: context), request.outputTask)
  }
}
