import Foundation
import GRPCCore
import ReeveAPI
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

// The methods of FileService that read a sandbox.
extension UserCall {
  func listFiles(
    _ request: Reeve_Api_V1_ListFilesRequest,
    to writer: ResponseWriter<Reeve_Api_V1_ListFilesResponse>
  ) async throws {
    let paths = request.path.isEmpty ? [] : [request.path]
    for path in paths { try Self.check(path: path, field: "path") }
    let sandbox = try await SandboxRelay(
      jobID: request.jobID,
      taskID: request.taskID,
      attemptID: request.attemptID,
      for: self
    )
    let sent = LatestValue<Int64>()
    @Sendable func send(_ files: [Reeve_V1_TaskFile], isLast: Bool) async throws {
      var page = Reeve_Api_V1_ListFilesResponse()
      page.files = try files.map { Reeve_Api_V1_TaskFile(try TaskFile(wire: $0)) }
      page.attemptID = sandbox.attempt.description
      page.offset = sent.value ?? 0
      page.last = isLast
      sent.value = page.offset + Int64(files.count)
      try await writer.write(page)
    }
    try await sandbox.relay(.with { $0.paths = paths }) { try await send($0.files, isLast: false) }
    try await send([], isLast: true)
  }

  func readFiles(
    _ request: Reeve_Api_V1_ReadFilesRequest,
    to writer: ResponseWriter<Reeve_Api_V1_ReadFilesResponse>
  ) async throws {
    let paths = request.paths
    guard !paths.isEmpty else { throw Refusal.missing("paths", hint: "find them with ListFiles") }
    try Refusal.check(count: paths.count, of: "entries", atMost: TaskFile.readsMax, field: "paths")
    for (i, path) in paths.enumerated() { try Self.check(path: path, field: "paths[\(i)]") }
    let sandbox = try await SandboxRelay(
      jobID: request.jobID,
      taskID: request.taskID,
      attemptID: request.attemptID,
      for: self
    )
    let pass = try await ConnectionBudget.current?.downloads.passUnlessCancelled()
    defer { pass?.release() }
    let position = LatestValue<(file: Int, offset: Int64)>()
    try await sandbox.relay(
      .with {
        $0.paths = paths
        $0.content = true
      }
    ) { reply in
      let (file, offset) = position.value ?? (0, 0)
      guard file < paths.count else { throw Refusal.unexpectedAnswer }
      var part = Reeve_Api_V1_ReadFilesResponse()
      part.path = paths[file]
      part.offset = offset
      part.data = reply.data
      part.problem = reply.problem
      part.last = reply.ends || !reply.problem.isEmpty
      position.value = part.last ? (file + 1, 0) : (file, offset + Int64(reply.data.count))
      try await writer.write(part)
    }
    guard position.value?.file == paths.count else {
      throw RPCError.nodesUnavailable(
        "the node of \(request.jobID)/\(request.taskID) didn't send all files",
        hint: "try again"
      )
    }
  }

  private static func check(path: String, field: String) throws(Refusal) {
    guard TaskFile(path: path, kind: .file).isPathValid else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid sandbox path \(path.quoted)",
        hint: "use a relative path without .., such as results/a.csv"
      )
    }
  }
}

extension Reeve_Api_V1_TaskFile {
  fileprivate init(_ file: TaskFile) {
    self.init()
    kind =
      switch file.kind {
      case .file: .file
      case .directory: .directory
      case .link: .link
      case .other: .other
      }
    path = file.path
    sizeBytes = file.size
    executable = file.isExecutable
    linkTarget = file.target
    problem = file.problem
    // Tasks can give their files times that protobuf's JSON can't express.
    let validSeconds = WallTime.validSeconds
    modifyTime = Google_Protobuf_Timestamp(file.modified)
    modifyTime.seconds = min(max(modifyTime.seconds, validSeconds.lowerBound), validSeconds.upperBound)
  }
}
