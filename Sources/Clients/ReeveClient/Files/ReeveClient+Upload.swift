import FoundationEssentials
import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveAPI
package import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// A complete tar archive with files for tasks.
package struct PackedArchive: Sendable {
  package let bytes: [UInt8]
  package let checksum: DataChecksum
  /// Identifies the files of the whole directory without their times. `nil`: the archive has no times.
  package var digest: DataChecksum?

  package init(_ tar: consuming TarArchive) {
    tar.finish()
    bytes = tar.bytes
    checksum = .sha256(of: bytes)
  }
}

extension ReeveClient {
  /// Each part costs a round trip. On a slow link, a small one loses less time if the connection breaks.
  private static var uploadPartBytes: (slow: Int, fast: Int) { (1 << 20, 4 << 20) }
  /// Answers without progress, such as while the nodes that keep an archive change.
  private static var idleAnswersMax: Int { 20 }

  /// Sends an archive, unless the cluster has it.
  /// - Throws: `Refusal` if no node can keep it.
  @concurrent package func upload(_ archive: PackedArchive) async throws {
    // The first request has no data. It only asks how much the nodes have.
    var part = 0..<0
    var idleAnswers = 0
    while true {
      let request = Reeve_Api_V1_WriteUploadRequest.with {
        $0.sha256 = archive.checksum.description
        $0.sizeBytes = Int64(archive.bytes.count)
        $0.offset = Int64(part.lowerBound)
        $0.data = Data(archive.bytes[part])
      }
      let start = BootClock.boot()
      let reply = try await callOnConnection { connection in
        try await connection.callFileService { try await $0.writeUpload(request, options: callOptions) }
      }.get()
      if reply.complete { return }
      let received = Int(reply.receivedBytes)
      idleAnswers = received > part.lowerBound ? 0 : idleAnswers + 1
      guard idleAnswers < Self.idleAnswersMax, (0...archive.bytes.count).contains(received) else {
        throw Refusal(.unavailable, "the nodes didn't accept the uploaded files", hint: "try again later")
      }
      let isFast = !part.isEmpty && BootClock.boot() - start < TimeSpan.seconds(1)
      let partBytes = isFast ? Self.uploadPartBytes.fast : Self.uploadPartBytes.slow
      part = received..<min(received + partBytes, archive.bytes.count)
    }
  }
}
