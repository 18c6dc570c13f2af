import FoundationEssentials
package import ReeveModel
import ReeveRuntime
import ReeveWire

extension ReeveClient {
  private static var uploadPartBytes: Int64 { 1 << 20 }
  /// Answers without progress, such as while the nodes that keep an archive change.
  private static var idleAnswersMax: Int { 20 }

  /// Sends an archive with files for tasks, unless the cluster has it.
  /// - Parameters:
  ///   - archive: The archive.
  ///   - read: Returns a range of the archive.
  /// - Throws: `Refusal` if no node can keep it.
  @concurrent package func upload(
    _ archive: UploadedArchive,
    read: @Sendable (Range<Int64>) -> [UInt8]
  ) async throws {
    var request = Reeve_V1_WriteInputRequest()
    request.upload = Reeve_V1_Upload(archive)
    // The first request has no data. It only asks how much the nodes have.
    var part: Range<Int64> = 0..<0
    var idleAnswers = 0
    while true {
      request.offset = UInt64(part.lowerBound)
      request.data = Data(read(part))
      let next = request
      let reply = try await call { try await $0.writeInput(next, options: callOptions) }
      if reply.hasProblem { throw try Refusal(wire: reply.problem) }
      if reply.stored { return }
      let taken = min(Int64(clamping: reply.taken), archive.size)
      idleAnswers = taken > part.lowerBound ? 0 : idleAnswers + 1
      guard idleAnswers < Self.idleAnswersMax else {
        throw Refusal(.unavailable, "the nodes didn't accept the uploaded files", hint: "try again later")
      }
      part = taken..<min(taken + Self.uploadPartBytes, archive.size)
    }
  }
}
