import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveAPI
import ReeveRuntime

/// An open call of `RunJobs`, which runs one job at a time. The call ends when this object is released.
final class JobStream: Sendable {
  let channel: Channel
  private let requests = Outbox<Reeve_Api_V1_CreateJobRequest>()
  private let results = Outbox<Result<Reeve_Api_V1_Job, any Error>>()
  private let stream = LatestValue<DirectStream>()
  private let call: Task<Void, Never>

  init(_ services: ClusterClient.Services) {
    channel = services.channel
    call = Task { @concurrent [requests, results, stream] in
      defer { results.close() }
      do {
        try await services.jobs.runJobs(options: services.options) { writer in
          try await writer.write(requests, on: stream) { $0 }
        } onResponse: { response in
          _ = try response.accepted.get()
          stream.value = DirectStream(response.metadata)
          try await stream.value?.read(response.messages) { results.post(.success($0)) }
        }
      } catch { results.post(.failure(error)) }
    }
  }

  deinit { call.cancel() }

  /// Whether a master has accepted the call.
  var isAccepted: Bool { stream.value != nil }

  /// - Returns: The ended job. `nil`: the master has ended the call.
  func run(_ request: Reeve_Api_V1_CreateJobRequest) async throws -> Reeve_Api_V1_Job? {
    requests.post(request)
    let result = await results.next()?.first
    try Task.checkCancellation()
    return try result?.get()
  }
}
