import GRPCCore
import ReeveModel
import ReeveRuntime
import ReeveWire

extension DirectoryService {
  /// Decrypts the secrets of an attempt for the agent that starts it. Values leave the master only here.
  @concurrent func readSecrets(request: Reeve_V1_ReadSecretsRequest, context: ServerContext) async throws
    -> Reeve_V1_ReadSecretsReply
  {
    try context.peer.check(isNode: request.node)
    let lookup = AccessRequest.readSecrets(
      TaskNumber(request.task),
      AttemptID(request.attempt),
      node: request.node
    )
    var reply = Reeve_V1_ReadSecretsReply()
    for secret in try await runtime.access(lookup).compactMap(\.secret) {
      guard let value = runtime.token.decrypt(secret) else {
        throw Refusal(
          .invalid,
          "secret \(secret.name.quoted) was encrypted with an earlier token of the cluster",
          hint: "store it again with `reeve secret set \(secret.name)`"
        )
      }
      reply.variables.append("\(secret.name)=\(value)")
    }
    // With a false rank, a node gets at most the key of an ended attempt of the same task.
    if request.wantsGangKey, request.attempt >= request.rank {
      let first = AttemptID(request.attempt - UInt64(request.rank))
      reply.gangKey = runtime.token.gangKey(of: TaskNumber(request.task), first: first)
    }
    return reply
  }
}
