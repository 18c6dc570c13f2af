import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveAPI
import ReeveModel
import ReeveRuntime
import SwiftProtobuf
import Testing

/// Calls JobService and TaskService with generated stubs. Requests are written in JSON, with `'` for `"`.
struct JobAPI: Sendable {
  let jobs: Reeve_Api_V1_JobService.Client<HTTP2ClientTransport.Posix>
  let tasks: Reeve_Api_V1_TaskService.Client<HTTP2ClientTransport.Posix>

  static func run(
    _ cluster: TemporaryCluster,
    as rank: GateUser.Rank = .owner,
    _ body: @Sendable (JobAPI) async throws -> Void
  ) async throws {
    try await withGRPC(API.port(cluster.address), token: "\(GateUser(rank, of: cluster).login.token)") {
      try await body(JobAPI(jobs: .init(wrapping: $0), tasks: .init(wrapping: $0)))
    }
  }

  static func request<Request: Message>(_ fields: String) throws -> Request {
    try Request(jsonString: "{\(fields.replacing("'", with: "\""))}")
  }

  @discardableResult func create(_ fields: String) async throws -> Reeve_Api_V1_Job {
    try await jobs.createJob(Self.request(fields))
  }

  func create(stream messages: [String]) async throws -> Reeve_Api_V1_Job {
    try await jobs.createJobFromStream { writer in
      for fields in messages { try await writer.write(Self.request(fields)) }
    }
  }

  /// - Returns: the last message of `WatchJob`.
  @discardableResult func wait(_ job: String) async throws -> Reeve_Api_V1_Job {
    try await jobs.watchJob(Self.request("'jobId': '\(job)'")) { try #require(await Self.all($0).last) }
  }

  func task(_ job: String, _ task: String) async throws -> Reeve_Api_V1_Task {
    try await tasks.getTask(Self.request("'jobId': '\(job)', 'taskId': '\(task)'"))
  }

  /// Reads all pages of `ListTasks`.
  func list(_ fields: String) async throws -> [Reeve_Api_V1_Task] {
    var request: Reeve_Api_V1_ListTasksRequest = try Self.request(fields)
    var found: [Reeve_Api_V1_Task] = []
    repeat {
      let page = try await tasks.listTasks(request)
      #expect(request.pageSize == 0 || page.tasks.count <= request.pageSize)
      found += page.tasks
      request.pageToken = page.nextPageToken
    } while !request.pageToken.isEmpty
    return found
  }

  func taskIDs(_ fields: String) async throws -> [String] { try await list(fields).map(\.taskID) }

  /// Reads all pages of `ListJobs`.
  func jobIDs(_ fields: String) async throws -> [String] {
    var request: Reeve_Api_V1_ListJobsRequest = try Self.request(fields)
    var found: [String] = []
    repeat {
      let page = try await jobs.listJobs(request)
      found += page.jobs.map(\.jobID)
      request.pageToken = page.nextPageToken
    } while !request.pageToken.isEmpty
    return found
  }

  func watch(_ fields: String) async throws -> [Reeve_Api_V1_Task] {
    try await tasks.watchTasks(Self.request(fields)) { try await Self.all($0).flatMap(\.tasks) }
  }

  func output(_ fields: String) async throws -> String {
    let responses = try await tasks.streamLogs(Self.request(fields)) { try await Self.all($0) }
    #expect(responses.last?.hasTask == true)
    return String(decoding: responses.flatMap(\.data), as: UTF8.self)
  }

  static func all<Response>(_ stream: StreamingClientResponse<Response>) async throws -> [Response] {
    var all: [Response] = []
    for try await response in stream.messages { all.append(response) }
    return all
  }

  /// Expects that a call fails with a gRPC code and names a field.
  static func expect(
    _ code: RPCError.Code,
    _ field: String,
    sourceLocation: SourceLocation = #_sourceLocation,
    _ call: () async throws -> any Sendable
  ) async {
    let error = await #expect(throws: RPCError.self, "\(field)", sourceLocation: sourceLocation) {
      _ = try await call()
    }
    guard let error else { return }
    let named = Refusal(status: error)?.field
    #expect(
      error.code == code && named == field,
      "\(error.code) \(named ?? "") \(error.message)",
      sourceLocation: sourceLocation
    )
  }
}
