import FoundationEssentials
import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveAPI
package import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// The sandbox of an attempt, as the public API names it.
package struct AttemptSandbox: Sendable {
  let job: String
  let task: String
  /// Empty: the latest attempt that has started.
  var attempt: String

  package init(job: String, task: String, attempt: String) {
    self.job = job
    self.task = task
    self.attempt = attempt
  }
}

extension ReeveClient {
  /// Lists the files of a sandbox, each directory before its content.
  ///
  /// The path is a file, a directory or a pattern. `nil`: everything. The error is `notFound` if nothing is
  /// there, and `unavailable` if the node is gone.
  @concurrent package func files(in sandbox: AttemptSandbox, path: String? = nil) async throws -> [TaskFile] {
    try await listFiles(in: sandbox, path: path ?? "").files.map { TaskFile($0) }
  }

  /// Returns all messages of ListFiles as one.
  @concurrent func listFiles(in sandbox: AttemptSandbox, path: String) async throws
    -> Reeve_Api_V1_ListFilesResponse
  {
    let request = Reeve_Api_V1_ListFilesRequest.with {
      $0.jobID = sandbox.job
      $0.taskID = sandbox.task
      $0.attemptID = sandbox.attempt
      $0.path = path
    }
    return try await callOnConnection { connection in
      try await connection.callFileService { service in
        try await service.listFiles(request, options: callOptions) { response in
          var listing = Reeve_Api_V1_ListFilesResponse()
          for try await page in response.messages {
            listing.files += page.files
            listing.attemptID = page.attemptID
          }
          return listing
        }
      }
    }.get()
  }

  /// Copies the files that a directory lacks. If a connection is lost, it continues with the first incomplete file.
  /// - Throws: `Refusal`, or `UnwritableFile`.
  @concurrent package func copy(
    _ sandbox: AttemptSandbox,
    to target: TargetDirectory,
    outagePolicy: OutagePolicy
  ) async throws {
    try target.prepare()
    while !target.missingFiles.isEmpty {
      try await persist(outagePolicy, heard: { target.partCount }) { [self] outage in
        try await callNowOnConnection(outage) { connection in
          var request = Reeve_Api_V1_ReadFilesRequest()
          request.jobID = sandbox.job
          request.taskID = sandbox.task
          request.attemptID = sandbox.attempt
          request.paths = target.missingFiles.prefix(TaskFile.readsMax).map(\.path)
          return try await connection.callFileService { service -> Void in
            // The connection may have been lost after the last part.
            guard !request.paths.isEmpty else { return }
            try await service.readFiles(request, options: callOptions) { response in
              for try await part in response.messages { try target.write(part) }
            }
          }
        }
      }.get()
    }
  }
}

extension ReeveClient.Connection {
  /// Makes a call, and returns the failure of a node as a value. Otherwise it would count as an outage of the master.
  func callFileService<Response: Sendable>(
    _ body: (Reeve_Api_V1_FileService.Client<HTTP2ClientTransport.Posix>) async throws -> Response
  ) async throws -> Result<Response, Refusal> {
    do { return .success(try await body(.init(wrapping: channel))) } catch let error as RPCError {
      guard error.code == .failedPrecondition, let refusal = Refusal(status: error) else { throw error }
      return .failure(refusal)
    }
  }
}

extension TaskFile {
  init(_ file: Reeve_Api_V1_TaskFile) {
    let kind: Kind =
      switch file.kind {
      case .file: .file
      case .directory: .directory
      case .link: .link
      case .other, .unspecified, .UNRECOGNIZED: .other
      }
    let time = file.modifyTime
    self.init(
      path: file.path,
      kind: kind,
      size: file.sizeBytes,
      modified: WallTime(microseconds: time.seconds &* 1_000_000 &+ Int64(time.nanos / 1_000)),
      isExecutable: file.executable,
      target: file.linkTarget,
      problem: file.problem
    )
  }
}
