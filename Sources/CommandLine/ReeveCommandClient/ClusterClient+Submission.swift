import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
package import ReeveAPI
package import ReeveClient
package import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf
import Synchronization

/// The result of a submission.
package struct Submitted: Sendable {
  package var id: JobID
  package var tasks: Int
  /// Whether an earlier call had the same key, or had made the same addition.
  package var isDuplicate: Bool
  /// The options that won't act.
  package var warnings: [Refusal] = []
  /// `nil`: the job resumes no other one.
  package var report: Reeve_Api_V1_ResumeReport?
  /// The rest of the call of `start`, for `watch` or `logs`. `nil`: the call has ended.
  package var updates: JobUpdates?

  package init(id: JobID, tasks: Int, isDuplicate: Bool) {
    self.id = id
    self.tasks = tasks
    self.isDuplicate = isDuplicate
  }

  init(wire: Reeve_V1_SubmitReply) throws {
    if wire.hasProblem { throw try Refusal(wire: wire.problem) }
    self.init(id: JobID(wire.id), tasks: Int(clamping: wire.tasks), isDuplicate: wire.known)
    warnings = try wire.warnings.map { try Refusal(wire: $0) }
    if !wire.resumeReport.isEmpty {
      report = try Reeve_Api_V1_ResumeReport(serializedBytes: wire.resumeReport)
    }
  }
}

// Submits jobs as columns, which cost a tenth of the public messages.
extension ClusterClient {
  /// Larger jobs are sent in chunks.
  private static var unaryBytesMax: Int { 900 << 10 }

  /// Submits a job. If the answer is lost, the call is repeated with the same key, so that there is one job.
  @concurrent package func submit(_ job: JobSpec, resuming options: Reeve_Api_V1_ResumeOptions? = nil)
    async throws -> Submitted
  {
    var job = job
    job.addKey()
    let resume: Data = try options?.serializedBytes() ?? Data()
    return job.wireBytesMax > Self.unaryBytesMax
      ? try await submitLarge(job, resume) : try await submitSmall(job, resume)
  }

  private func submitSmall(_ job: JobSpec, _ resume: Data) async throws -> Submitted {
    let request = Reeve_V1_SubmitRequest.with {
      $0.job = Reeve_V1_JobSpec(job)
      $0.resume = resume
    }
    let reply = try await call { services in
      try await services.scheduler.submit(request, options: callOptions).unlessRateLimited()
    }
    return try Submitted(wire: reply)
  }

  /// Forecasts a job without submitting it.
  @concurrent package func forecast(ofNew job: JobSpec) async throws -> Reeve_Api_V1_Forecast {
    let reply = try await sendChunks(of: job) { $0.forecast = true }
    if reply.hasProblem { throw try Refusal(wire: reply.problem) }
    return try Reeve_Api_V1_Forecast(serializedBytes: reply.forecast)
  }

  private func submitLarge(_ job: JobSpec, _ resume: Data) async throws -> Submitted {
    try Submitted(wire: await sendChunks(of: job) { $0.resume = resume })
  }

  private func sendChunks(of job: JobSpec, finish: @escaping @Sendable (inout Reeve_V1_SubmitCommit) -> Void)
    async throws -> Reeve_V1_SubmitReply
  {
    try await call { services in
      try await services.scheduler.submitLarge(
        options: callOptions,
        requestProducer: { writer in
          var chunks = job.chunks()
          finish(&chunks[chunks.count - 1].commit)
          for chunk in chunks { try await writer.write(chunk) }
        }
      ).unlessRateLimited()
    }
  }

  /// Submits a job like `submit`. The same call then brings its progress, or the output of `task`.
  @concurrent package func start(
    _ job: JobSpec,
    resuming options: Reeve_Api_V1_ResumeOptions? = nil,
    outputOf task: String = ""
  ) async throws -> Submitted {
    var job = job
    job.addKey()
    guard job.wireBytesMax <= Self.unaryBytesMax else { return try await submit(job, resuming: options) }
    let request = try Reeve_V1_RunRequest.with {
      $0.submission = Reeve_V1_SubmitRequest(job)
      $0.outputTask = task
      $0.submission.resume = try options?.serializedBytes() ?? Data()
    }
    let (reply, updates) = try await call { try await $0.open(request) }
    var submitted = try Submitted(wire: reply)
    submitted.updates = updates
    return submitted
  }

  /// Maximum number of unanswered submissions.
  package static var window: Int { 64 }

  /// Submits many jobs on one stream, because unary calls cost ten times as much.
  ///
  /// It takes jobs from `next` until it returns `nil`. Answers arrive in the same order.
  @concurrent package func submissions(
    _ next: @escaping @Sendable () async -> JobSpec?,
    onAnswer: @escaping @Sendable (Result<Submitted, Refusal>) async throws -> Void
  ) async throws {
    let window = SubmissionWindow(Self.window)
    try await call(once: true) { services in
      try await services.scheduler.submissions(
        options: callOptions,
        requestProducer: { writer in
          while await window.enter(), let job = await next() {
            try await writer.write(Reeve_V1_SubmitRequest(job))
          }
        },
        onResponse: { response in
          defer { window.close() }
          for try await reply in response.messages {
            window.leave()
            try await onAnswer(try Self.result(reply))
          }
        }
      )
    }
  }

  private static func result(_ reply: Reeve_V1_SubmitReply) throws -> Result<Submitted, Refusal> {
    do {
      return .success(try Submitted(wire: reply))
    } catch let refusal as Refusal {
      return .failure(refusal)
    }
  }
}

extension ClusterClient.Services {
  fileprivate var scheduler: some Reeve_V1_Scheduler.ClientProtocol {
    Reeve_V1_Scheduler.Client(wrapping: channel)
  }

  /// Calls `Run`, and returns at its first reply. Flow control holds the others back until they have a reader.
  fileprivate func open(_ request: Reeve_V1_RunRequest) async throws -> (Reeve_V1_SubmitReply, JobUpdates) {
    let answer = Promise<Result<Reeve_V1_SubmitReply, any Error>>()
    let reader = Promise<@Sendable (Data) async throws -> Void>()
    let call = Task { @concurrent in
      do {
        try await Reeve_V1_Foreground.Client(wrapping: channel).run(request, options: options) { response in
          for try await reply in response.messages {
            if reply.hasSubmitted {
              answer.fulfill(.success(reply.submitted))
            } else {
              try await reader.value(reply.update)
            }
          }
        }
        throw Refusal(.unavailable, "the master ended the stream")
      } catch { answer.fulfill(.failure(error)) }
    }
    let updates: JobUpdates = { read in
      reader.fulfill(read)
      await withTaskCancellationHandler(operation: { await call.value }, onCancel: { call.cancel() })
    }
    return (try await answer.value.get().unlessRateLimited(), updates)
  }
}

extension Reeve_V1_SubmitReply {
  /// Throws `rate-limited` within the call, which then waits and is repeated.
  fileprivate func unlessRateLimited() throws -> Self {
    if hasProblem, let refusal = try? Refusal(wire: problem), refusal.code == .rateLimited { throw refusal }
    return self
  }
}

extension Reeve_V1_SubmitRequest {
  init(_ spec: JobSpec) {
    self.init()
    job = Reeve_V1_JobSpec(spec)
  }
}

/// A counting semaphore that can be closed. Only one task may call `enter`.
private final class SubmissionWindow: Sendable {
  private struct State {
    var free: Int
    var isClosed = false
    var sleeper: CheckedContinuation<Void, Never>?
  }

  private let state: Mutex<State>

  init(_ size: Int) { state = Mutex(State(free: size)) }

  /// Waits for a free slot. `false`: the window is closed.
  func enter() async -> Bool {
    await withCheckedContinuation { continuation in
      let isReady = state.withLock { state in
        if state.isClosed { return true }
        if state.free > 0 {
          state.free -= 1
          return true
        }
        state.sleeper = continuation
        return false
      }
      if isReady { continuation.resume() }
    }
    return state.withLock { !$0.isClosed }
  }

  func leave() {
    let sleeper = state.withLock { state -> CheckedContinuation<Void, Never>? in
      if let sleeper = state.sleeper.take() { return sleeper }
      state.free += 1
      return nil
    }
    sleeper?.resume()
  }

  func close() {
    let sleeper = state.withLock { state in
      state.isClosed = true
      return state.sleeper.take()
    }
    sleeper?.resume()
  }
}
