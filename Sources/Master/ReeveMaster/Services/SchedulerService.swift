import Foundation
import GRPCCore
import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// Accepts jobs as columns. It parses and validates them outside of the core's thread.
struct SchedulerService: Reeve_V1_Scheduler.SimpleServiceProtocol {
  let gate: LeaderGate

  /// The maximum number of unanswered requests per stream.
  private static let unansweredRequestsMax = 64

  @concurrent func submit(request: Reeve_V1_SubmitRequest, context: ServerContext) async throws
    -> Reeve_V1_SubmitReply
  {
    try await gate.runHandler {
      do {
        let call = try gate.enter(context, for: .submit)
        guard request.resume.isEmpty else {
          return await call.resume(try JobSpec(wire: request.job), request.resume)
        }
        return Reeve_V1_SubmitReply(await call.submit(request.job).value)
      } catch { return Reeve_V1_SubmitReply(.failure(error as? Refusal ?? Refusal(ofRequest: error))) }
    }
  }

  @concurrent func submitLarge(
    request: RPCAsyncSequence<Reeve_V1_SubmitChunk, any Error>,
    context: ServerContext
  ) async throws -> Reeve_V1_SubmitReply {
    let call = try gate.enter(context, for: .submit)
    return try await gate.runHandler { try await Self.submit(request, in: call) }
  }

  private static func submit(_ request: RPCAsyncSequence<Reeve_V1_SubmitChunk, any Error>, in call: UserCall)
    async throws -> Reeve_V1_SubmitReply
  {
    let pass = await call.cluster.admitLargeJob()
    defer { pass?.release() }
    var staging = JobStaging()
    for try await chunk in request {
      do {
        guard let spec = try staging.addChunk(chunk) else { continue }
        if chunk.commit.forecast {
          // A small job must not delay large submissions while it waits.
          if spec.wireBytesMax < 1 << 20 { pass?.release() }
          return await call.forecastReply(for: spec)
        }
        guard chunk.commit.resume.isEmpty else { return await call.resume(spec, chunk.commit.resume) }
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
          var results: [Result<Submission, Refusal>] = []
          for reply in replies {
            results.append(await reply.value)
            room.leave()
          }
          try await response.write(results) { Reeve_V1_SubmitReply($0) }
        }
      }
      try await group.waitForAll()
    }
  }
}

extension UserCall {
  fileprivate func forecastReply(for spec: JobSpec) async -> Reeve_V1_SubmitReply {
    do {
      let bytes: Data = try await forecast(of: { spec }).serializedBytes()
      return .with { $0.forecast = bytes }
    } catch { return Reeve_V1_SubmitReply(.failure(error as? Refusal ?? Refusal(ofRequest: error))) }
  }

  fileprivate func resume(_ spec: JobSpec, _ options: Data) async -> Reeve_V1_SubmitReply {
    do {
      let (submission, report) = try await submit(
        spec,
        resuming: APISchema.shared.decode([UInt8](options)) as Reeve_Api_V1_ResumeOptions
      )
      var reply = submission.map { Reeve_V1_SubmitReply(.success($0)) } ?? Reeve_V1_SubmitReply()
      reply.resumeReport = try report.serializedBytes()
      return reply
    } catch { return Reeve_V1_SubmitReply(.failure(error as? Refusal ?? Refusal(ofRequest: error))) }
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
      warnings = submission.warnings.map { Reeve_V1_Problem($0) }
    case .failure(let refusal): problem = Reeve_V1_Problem(refusal)
    }
  }
}
