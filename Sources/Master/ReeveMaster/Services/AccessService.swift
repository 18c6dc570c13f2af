import Foundation
import GRPCCore
import Logging
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Issues the certificates of nodes.
struct AccessService: Reeve_V1_Access.SimpleServiceProtocol {
  let runtime: MasterRuntime
  /// Gets the requests to join, which have no user.
  let audit: AuditLog

  @concurrent func join(request: Reeve_V1_JoinRequest, context: ServerContext) async throws
    -> Reeve_V1_NodeCertificateReply
  {
    let key = Array(request.publicKey)
    let record: CredentialRecord
    do throws(Refusal) { record = try await enrol(request, key: key) } catch {
      auditJoin(request, from: context.peer, result: error.code.rawValue)
      throw error
    }
    auditJoin(request, from: context.peer, result: AuditRecord.success)
    runtime.log.notice(
      "node joined",
      metadata: ["name": "\(request.node)", "peer": "\(context.peer.address)"]
    )
    return try certify(request.node, key: key, id: record.id)
  }

  private func auditJoin(_ request: Reeve_V1_JoinRequest, from peer: Peer, result: String) {
    let object = "invitation=\(CredentialRecord.text(ofID: request.invitation)) node=\(request.node)"
    let actor = result == AuditRecord.success ? "node \(request.node)" : ""
    audit.record(
      AuditRecord(actor: actor, peer: peer.address, action: "join", object: object, result: result)
    )
  }

  private func enrol(_ request: Reeve_V1_JoinRequest, key: [UInt8]) async throws(Refusal) -> CredentialRecord
  {
    // The secret comes first, so that strangers cause no work in the core.
    try Invitation.verify(id: request.invitation, secret: request.secret, with: runtime.token)
    try TaskName.validate(request.node, of: "node", field: "name")
    guard request.cluster.isEmpty || ClusterID(bytes: request.cluster) == runtime.cluster else {
      throw Refusal(
        .conflict,
        field: "join",
        "the files of node \(request.node.quoted) belong to another cluster than the invitation",
        hint: "use another --data directory, or delete this one"
      )
    }
    guard let digest = ProcessKey.digest(ofPublic: key) else {
      throw Refusal(
        .invalid,
        field: "key",
        "can't read the public key",
        hint: "send a P-256 key in X9.63 format"
      )
    }
    let join = AccessRequest.join(
      invitation: request.invitation,
      id: CredentialRecord.randomID(),
      node: request.node,
      keyDigest: digest
    )
    guard let record = try await runtime.access(join).first else {
      throw Refusal(.unavailable, "the credential wasn't recorded", hint: "try again")
    }
    return record
  }

  @concurrent func renew(request: Reeve_V1_RenewRequest, context: ServerContext) async throws
    -> Reeve_V1_NodeCertificateReply
  {
    let key = Array(request.publicKey)
    guard let process = context.peer.process, let digest = ProcessKey.digest(ofPublic: key),
      try await runtime.access(.renew(process.id)).first?.purpose
        == .node(name: process.name.name, keyDigest: digest)
    else {
      throw Refusal(
        .denied,
        field: "key",
        "no node has joined with this name and key",
        hint: "join again with an invitation from `reeve nodes invite`"
      )
    }
    return try certify(process.name.name, key: key, id: process.id)
  }

  private func certify(_ node: String, key: [UInt8], id: UInt64) throws -> Reeve_V1_NodeCertificateReply {
    var reply = Reeve_V1_NodeCertificateReply()
    reply.certificate = Data(
      try runtime.logins.authority.issue(to: ProcessName(.node, node), publicKey: key, id: id)
    )
    return reply
  }
}
