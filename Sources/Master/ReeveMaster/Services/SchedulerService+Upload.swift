import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

// Passes uploaded files on to the nodes that keep them.
extension UserCall {
  /// As for checkpoints, a second node has a copy.
  private static let copies = 2

  /// Passes a part of an archive on.
  ///
  /// The nodes follow from the checksum, so that an unchanged archive is found again. The client continues
  /// where the slower node is, because nodes ignore bytes that they have.
  @concurrent func upload(_ request: Reeve_V1_WriteInputRequest) async throws -> Reeve_V1_WriteInputReply {
    let archive = try UploadedArchive(wire: request.upload)
    let found = await runtime.ask(runtime.holders) {
      .holdersSought($0, archive.seed, node: "")
    }.value
    var replies: [Reeve_V1_WriteInputReply] = []
    var problem = Refusal(.unavailable, "no node is up to store the uploaded files", hint: "try again later")
    for holder in found.holders where !holder.address.isEmpty {
      do {
        let reply = try await runtime.nodes.call(holder.address) { node in
          try await node.writeInput(request, options: callOptions)
        }
        if reply.hasProblem { throw try Refusal(wire: reply.problem) }
        replies.append(reply)
        if replies.count == Self.copies { break }
      } catch {
        let reason = (error as? Refusal)?.message ?? "it doesn't answer"
        problem.message = "node \(holder.node.quoted) can't store the uploaded files: \(reason)"
      }
    }
    guard var slowest = replies.min(by: { $0.taken < $1.taken }) else { throw problem }
    slowest.stored = replies.allSatisfy(\.stored)
    return slowest
  }
}

extension UploadedArchive {
  /// Chooses the nodes as for a task with this number, which no task ever has.
  fileprivate var seed: TaskNumber {
    TaskNumber(checksum.bytes.prefix(7).reduce(0) { $0 << 8 | UInt64($1) } | 1 << 61)
  }
}
