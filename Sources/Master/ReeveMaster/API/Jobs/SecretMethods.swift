import GRPCCore
import ReeveAPI
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// The methods of JobService for the caller's own secrets.
enum SecretMethods {
  private typealias Method = Reeve_Api_V1_JobService.Method

  static let all: [PublicMethod] = [
    .unary(Method.SetSecret.descriptor, .submit) { (request: Reeve_Api_V1_SetSecretRequest, call) in
      try EncryptedSecret.validate(name: request.name, field: "name")
      try EncryptedSecret.validate(value: request.value.utf8, field: "value")
      let secret = try call.runtime.token.encrypt(request.value, as: request.name, of: call.caller.user)
      let records = try await call.change(
        .setSecret(secret, id: CredentialRecord.randomID()),
        "set-secret",
        object: secret.name
      )
      return message(records.first?.secret ?? secret, call)
    },
    .unary(Method.ListSecrets.descriptor, .submit) { (_: Reeve_Api_V1_ListSecretsRequest, call) in
      let secrets = try await call.runtime.access(.listSecrets, by: call.caller.user).compactMap(\.secret)
      return Reeve_Api_V1_ListSecretsResponse.with { $0.secrets = secrets.map { message($0, call) } }
    },
    .unary(Method.DeleteSecret.descriptor, .submit) { (request: Reeve_Api_V1_DeleteSecretRequest, call) in
      try EncryptedSecret.validate(name: request.name, field: "name")
      let records = try await call.change(.removeSecret(request.name), "remove-secret", object: request.name)
      return records.first?.secret.map { message($0, call) } ?? Reeve_Api_V1_Secret()
    },
  ]

  private static func message(_ secret: EncryptedSecret, _ call: UserCall) -> Reeve_Api_V1_Secret {
    .with {
      $0.name = secret.name
      $0.updateTime = Google_Protobuf_Timestamp(secret.updated)
      $0.unreadable = !secret.ciphertext.isEmpty && call.runtime.token.decrypt(secret) == nil
    }
  }
}
