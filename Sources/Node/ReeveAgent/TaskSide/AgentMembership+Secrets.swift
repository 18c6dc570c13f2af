import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

extension AgentEffect.Spawn {
  var needsSecrets: Bool { member != nil || !template.secrets.isEmpty }
}

extension AgentMembership {
  /// Fetches the secrets of an attempt, and the key of its gang. The variables must never reach a file or a log.
  ///
  /// Without a master, it waits until it is cancelled, so that an outage fails no task.
  /// - Throws: `Refusal` if a secret was removed or can't be decrypted.
  func secrets(of spawn: AgentEffect.Spawn) async throws -> Reeve_V1_ReadSecretsReply {
    guard spawn.needsSecrets else { return Reeve_V1_ReadSecretsReply() }
    var request = Reeve_V1_ReadSecretsRequest()
    request.node = node
    request.task = spawn.task.rawValue
    request.attempt = spawn.attempt.rawValue
    if let member = spawn.member {
      request.wantsGangKey = true
      request.rank = UInt32(member.rank)
    }
    var options = callOptions
    options.timeout = .seconds(10)
    while true {
      do {
        return try await directory.call { [request, options] in
          try await $0.readSecrets(request, options: options)
        }
      } catch {
        if let refusal = Refusal(error), refusal.code == .invalid { throw refusal }
        try await Task.sleep(for: .seconds(1))
      }
    }
  }
}
