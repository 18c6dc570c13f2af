import Foundation
import GRPCCore
import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveStorage
import ReeveWire
import SwiftProtobuf

// Passes uploaded files on to the nodes that keep them, or else to the object storage.
extension UserCall {
  /// As for checkpoints, a second node has a copy.
  static let uploadCopyCount = 2
  /// The master has each part in memory until the nodes have answered.
  private static let uploadPartBytesMax = 4 << 20
  /// The time in which racks report their nodes to a new leader.
  private static let reconnectionTimeout = Duration.seconds(3)

  /// Passes a part of an archive on.
  ///
  /// The nodes follow from the checksum, so that an unchanged archive is found again. The client continues
  /// where the slower node is, because nodes ignore bytes that they have.
  @concurrent func writeUpload(_ request: Reeve_Api_V1_WriteUploadRequest) async throws
    -> Reeve_Api_V1_WriteUploadResponse
  {
    let archive = try Self.archive(of: request)
    _ = try await runtime.access(.admitUpload(archive, caller), by: caller.user)
    let part = Reeve_V1_WriteInputRequest.with {
      $0.upload = Reeve_V1_Upload(archive)
      $0.offset = UInt64(request.offset)
      $0.data = request.data
      $0.owner = caller.user
    }
    var replies: [Reeve_V1_WriteInputReply] = []
    var mismatches: [Refusal] = []
    var problem = "no node is up to store the uploaded files"
    for holder in try await holders(of: archive) {
      do {
        let reply = try await runtime.nodes.call(holder.node) { node in
          try await node.writeInput(part, options: callOptions)
        }
        if reply.hasProblem { throw try Refusal(wire: reply.problem) }
        replies.append(reply)
      } catch let refusal as Refusal where refusal.code == .invalid {
        mismatches.append(refusal)
      } catch {
        let reason = (error as? Refusal)?.message ?? "it doesn't answer"
        problem = "node \(holder.node.quoted) can't store the uploaded files: \(reason)"
      }
      if max(replies.count, mismatches.count) == Self.uploadCopyCount { break }
    }
    // If another node has accepted the same bytes, the fault isn't the client's.
    if let mismatch = mismatches.first, !replies.contains(where: \.stored) {
      throw Self.mismatch(mismatch.message)
    }
    guard let received = replies.map(\.taken).min() else {
      if let storage = runtime.storage { return try await write(request, of: archive, to: storage.files) }
      throw RPCError.nodesUnavailable(
        problem,
        hint: "try again later, or ask an operator to start the cluster with --storage"
      )
    }
    return .with {
      $0.receivedBytes = Int64(clamping: received)
      $0.complete = replies.allSatisfy(\.stored)
    }
  }

  private static func mismatch(_ message: String) -> Refusal {
    Refusal(.invalid, field: "sha256", message, hint: "send the archive again, with its own SHA-256")
  }

  private func write(
    _ request: Reeve_Api_V1_WriteUploadRequest,
    of archive: UploadedArchive,
    to storage: JobStorage
  )
    async throws -> Reeve_Api_V1_WriteUploadResponse
  {
    // For its last part, the whole archive is in memory.
    let pass = await cluster.admitLargeJob()
    defer { pass?.release() }
    let received: Int64?
    do { received = try await storage.write([UInt8](request.data), at: request.offset, of: archive) } catch {
      let problem = "neither a node nor the object storage can store the uploaded files: \(error)"
      throw RPCError.nodesUnavailable(problem, hint: "try again later")
    }
    guard let received else { throw Self.mismatch("the archive doesn't match its checksum") }
    return .with {
      $0.receivedBytes = received
      $0.complete = received == archive.size
    }
  }

  /// The connected nodes that should keep an archive, the best first. After a failover, it waits for them.
  private func holders(of archive: UploadedArchive) async throws -> [(node: String, address: String)] {
    let deadline = ContinuousClock.now + Self.reconnectionTimeout
    while true {
      let answer = await runtime.ask(runtime.holders) { .holdersSought($0, archive.seed, node: "") }.value
      let connected = answer.holders.filter { !$0.address.isEmpty }.map { ($0.node, $0.address) }
      guard connected.isEmpty, runtime.storage == nil || runtime.storage?.problem.value != nil,
        ContinuousClock.now < deadline
      else { return connected }
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  /// Validates the whole request.
  private static func archive(of request: Reeve_Api_V1_WriteUploadRequest) throws(Refusal) -> UploadedArchive
  {
    let checksum = try DataChecksum(requested: request.sha256, field: "sha256")
    let size = try Refusal.check(request.sizeBytes, in: 1...Limits.archiveBytes, field: "size_bytes")
    let offset = try Refusal.check(request.offset, in: 0...size, field: "offset")
    try Refusal.check(count: request.data.count, of: "bytes", atMost: uploadPartBytesMax, field: "data")
    let end = offset + Int64(request.data.count)
    guard end <= size else {
      throw Refusal(
        .invalid,
        field: "data",
        "the part ends at byte \(end), but the archive has \(size) bytes",
        hint: "correct offset or size_bytes"
      )
    }
    return UploadedArchive(checksum: checksum, size: size)
  }
}

extension DataChecksum {
  fileprivate init(requested text: String, field: String) throws(Refusal) {
    guard let checksum = DataChecksum(hexadecimal: text) else {
      let hint = "write 64 hexadecimal digits in lower case, as `sha256sum` does"
      throw Refusal(.invalid, field: field, "invalid SHA-256 \(text.quoted)", hint: hint)
    }
    self = checksum
  }
}

extension DataName {
  /// A node starts `tar` for each archive of each attempt.
  private static var uploadsMax: Int { 1_000 }

  /// Converts the checksums of archives to the inputs of a task.
  static func uploads(_ checksums: [String], field: String) throws(Refusal) -> [String] {
    try Refusal.check(count: checksums.count, of: "entries", atMost: uploadsMax, field: field)
    return try checksums.indices.map { i throws(Refusal) in
      let texts = checksums[i].split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
      let sums = try texts.map { text throws(Refusal) in
        try DataChecksum(requested: String(text), field: "\(field)[\(i)]")
      }
      return DataName.input(upload: sums[0], digest: sums.dropFirst().first)
    }
  }
}

extension UploadedArchive {
  /// Chooses the nodes as for a task with this number, which no task ever has.
  fileprivate var seed: TaskNumber {
    TaskNumber(checksum.bytes.prefix(7).reduce(0) { $0 << 8 | UInt64($1) } | 1 << 61)
  }
}
