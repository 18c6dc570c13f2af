import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import SwiftProtobuf
import Synchronization
import Testing

extension TemporaryCluster {
  /// Runs `body` with a client in this process. Otherwise, a thousand calls would start a thousand programs.
  func withClient<R: Sendable>(_ body: @Sendable (ClusterClient) async throws -> R) async throws -> R {
    let cluster = try ClusterAddress.find { name in
      switch name {
      case "REEVE_ADDRESS": address
      case "REEVE_TOKEN_FILE": token
      default: nil
      }
    }
    return try await ClusterClient.with(cluster, body: body)
  }

  /// Expects that each task has written `out ID` and nothing else.
  func checkOutput(of tasks: [TaskRecord]) async throws {
    let wrong = try await withClient { client in
      var wrong: [String] = []
      for task in tasks {
        let output = Mutex<[UInt8]>([])
        let job = String(task.id.prefix { $0 != "/" })
        let wanted = Reeve_Api_V1_StreamLogsRequest.with {
          $0.jobID = job
          $0.taskID = task.name
        }
        _ = try await client.logs(wanted) { piece in output.withLock { $0 += piece.bytes } }
        let text = String(decoding: output.withLock { $0 }, as: UTF8.self)
        if text != "out \(task.name)\n" { wrong.append("\(task.name): \(text)") }
      }
      return wrong
    }
    #expect(wrong.isEmpty, "the output of \(wrong.count) tasks is not their own")
  }
}
