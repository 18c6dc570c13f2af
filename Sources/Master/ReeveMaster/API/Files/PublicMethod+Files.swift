import GRPCCore
import ReeveAPI
import ReeveModel
import ReeveRuntime

extension PublicMethod {
  private typealias FileRPC = Reeve_Api_V1_FileService.Method

  /// The methods of FileService.
  static var fileService: [PublicMethod] {
    [
      .unary(FileRPC.WriteUpload.descriptor, .submit) { (request: Reeve_Api_V1_WriteUploadRequest, call) in
        try await call.writeUpload(request)
      },
      .unary(FileRPC.WriteStdin.descriptor, .manageJob) { (request: Reeve_Api_V1_WriteStdinRequest, call) in
        try await call.writeStdin(request)
      },
      .serverStream(FileRPC.ListFiles.descriptor, .readJob) {
        (request: Reeve_Api_V1_ListFilesRequest, call, writer: ResponseWriter<Reeve_Api_V1_ListFilesResponse>)
        in
        try await call.listFiles(request, to: writer)
      },
      .serverStream(FileRPC.ReadFiles.descriptor, .readJob) {
        (request: Reeve_Api_V1_ReadFilesRequest, call, writer: ResponseWriter<Reeve_Api_V1_ReadFilesResponse>)
        in
        try await call.readFiles(request, to: writer)
      },
      .bidirectional(FileRPC.Exec.descriptor, .enterJob) { try await $1.exec($0, to: $2) },
    ]
  }
}

extension RPCError {
  /// Reports that nodes can't do the work. Clients would take the status `unavailable` for an outage of the master.
  static func nodesUnavailable(_ message: String, hint: String = "") -> RPCError {
    RPCError(Refusal(.unavailable, message, hint: hint).shortened, as: .failedPrecondition)
  }
}

extension Refusal {
  /// Rejects a field with too many bytes or entries.
  static func check(count: Int, of unit: String, atMost limit: Int, field: String) throws(Refusal) {
    if count > limit {
      throw Refusal(.tooLarge, field: field, "\(field) has \(count) \(unit)", hint: "send at most \(limit)")
    }
  }
}
