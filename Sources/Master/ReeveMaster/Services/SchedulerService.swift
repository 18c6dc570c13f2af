import GRPCCore
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Accepts jobs as columns. It parses and validates them outside of the core's thread.
struct SchedulerService: Reeve_V1_Scheduler.SimpleServiceProtocol {
  let gate: LeaderGate

  /// The maximum number of unanswered requests per stream.
  private static let unansweredRequestsMax = 64

  @concurrent func submit(request: Reeve_V1_SubmitRequest, context: ServerContext) async throws
    -> Reeve_V1_SubmitReply
  {
    do throws(Refusal) {
      return Reeve_V1_SubmitReply(await (try gate.enter(context, for: .submit)).submit(request.job).value)
    } catch { return Reeve_V1_SubmitReply(.failure(error)) }
  }

  @concurrent func submitLarge(
    request: RPCAsyncSequence<Reeve_V1_SubmitChunk, any Error>,
    context: ServerContext
  ) async throws -> Reeve_V1_SubmitReply {
    let call = try gate.enter(context, for: .submit)
    let pass = await call.cluster.admitLargeJob()
    defer { pass?.release() }
    var staging = JobStaging()
    for try await chunk in request {
      do {
        guard let spec = try staging.addChunk(chunk) else { continue }
        return Reeve_V1_SubmitReply(await call.submit(spec).value)
      } catch {
        return Reeve_V1_SubmitReply(.failure(Refusal(ofRequest: error)))
      }
    }
    let message =
      "the upload of the job ended before its commit, so nothing was submitted"
    return Reeve_V1_SubmitReply(
      .failure(
        Refusal(.invalid, field: "commit", message, hint: "send the number of tasks as the last chunk")
      )
    )
  }

  @concurrent func submissions(
    request: RPCAsyncSequence<Reeve_V1_SubmitRequest, any Error>,
    response: RPCWriter<Reeve_V1_SubmitReply>,
    context: ServerContext
  ) async throws {
    let call = try gate.enter(context, for: .submit)
    // Requests are read up to the window, and answered in order.
    let pendingAnswers = Outbox<Promise<Result<Submission, Refusal>>>()
    let room = FlowWindow(Self.unansweredRequestsMax)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        defer { pendingAnswers.close() }
        for try await message in request {
          await room.enter()
          pendingAnswers.post(call.submit(message.job))
        }
      }
      group.addTask {
        while let replies = await pendingAnswers.next() {
          for reply in replies {
            let value = await reply.value
            room.leave()
            try await response.write(Reeve_V1_SubmitReply(value))
          }
        }
      }
      try await group.waitForAll()
    }
  }
}

extension Reeve_V1_SubmitReply {
  fileprivate init(_ result: Result<Submission, Refusal>) {
    self.init()
    switch result {
    case .success(let submission):
      id = submission.id.text
      tasks = UInt64(submission.tasks)
      known = submission.isDuplicate
    case .failure(let refusal): problem = Reeve_V1_Problem(refusal)
    }
  }
}
