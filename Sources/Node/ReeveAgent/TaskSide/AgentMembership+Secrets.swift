import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

extension AgentMembership {
  /// Fetches the secrets of an attempt, as `NAME=value`. They must never reach a file or a log.
  ///
  /// Without a master, it waits until it is cancelled, so that an outage fails no task.
  /// - Throws: `Refusal` if a secret was removed or can't be decrypted.
  func secrets(of spawn: AgentEffect.Spawn) async throws -> [String] {
    guard !spawn.template.secrets.isEmpty else { return [] }
    var request = Reeve_V1_ReadSecretsRequest()
    (request.node, request.task, request.attempt) = (node, spawn.task.rawValue, spawn.attempt.rawValue)
    var options = callOptions
    options.timeout = .seconds(10)
    while true {
      do {
        return try await masters.withChannel(credentials: credentials) { [request, options] in
          try await Reeve_V1_Directory.Client(wrapping: $0).readSecrets(request, options: options).variables
        }
      } catch {
        if let refusal = Refusal(error), refusal.code == .invalid { throw refusal }
        try await Task.sleep(for: .seconds(1))
      }
    }
  }
}
