import Foundation
import GRPCCore
import Logging
import ReeveModel
package import ReeveRuntime
import ReeveWire

/// The certificate of a node that has joined with an invitation, and the addresses of its masters.
package struct JoinedIdentity: Sendable {
  package let certificate: ProcessCertificate
  package let masters: MasterEndpoints
  private let file: IdentityFile
  private let directory: String

  /// The interval of checks whether the certificate is due. There are 60 days to renew it.
  private static let renewalInterval = TimeSpan.seconds(3_600)

  /// Reads the identity of a node. With an invitation that is new to the node, it joins first.
  /// - Parameters:
  ///   - node: The name of the node.
  ///   - directory: The node's directory.
  ///   - invitation: The value of `--join`.
  ///   - addresses: The addresses of the masters. `nil`: those of the invitation.
  /// - Returns: `nil` if the node has never joined, and has no invitation.
  /// - Throws: The reason why the node can't join. If no master answers, the function keeps trying.
  @concurrent package static func open(
    node: String,
    in directory: String,
    invitation: Invitation?,
    masters addresses: [Address]?
  ) async throws -> JoinedIdentity? {
    var storedIdentity = try IdentityFile(in: directory)
    if let invitation, storedIdentity?.invitation != invitation.id || storedIdentity?.certificate == [] {
      var file = try prepare(for: invitation, after: storedIdentity, in: directory)
      let masters = MasterEndpoints(addresses ?? invitation.addresses)
      let cluster = try FencingRecord(directory: directory).cluster
      file.certificate = try await join(as: node, of: cluster, key: file.key, with: invitation, at: masters)
      try file.save(in: directory)
      storedIdentity = file
    }
    guard let file = storedIdentity, !file.certificate.isEmpty else { return nil }
    let certificate = try ProcessCertificate(
      key: file.key,
      certificate: file.certificate,
      authority: file.authority
    )
    guard certificate.name == ProcessName(.node, node) else {
      throw Refusal(
        .denied,
        field: "name",
        "the certificate in \"\(directory)\" is for \(certificate.name), not for node \(node)",
        hint: "delete the file `identity` there, and join with a new invitation"
      )
    }
    let masters = MasterEndpoints(addresses ?? file.addresses, storedIn: directory)
    return JoinedIdentity(certificate: certificate, masters: masters, file: file, directory: directory)
  }

  /// Saves the key before the master sees it, so that the request can be repeated after a lost answer.
  private static func prepare(
    for invitation: Invitation,
    after storedIdentity: IdentityFile?,
    in directory: String
  ) throws(Refusal) -> IdentityFile {
    var file = IdentityFile(key: storedIdentity?.key ?? ProcessKey(), invitation)
    guard var storedIdentity, !storedIdentity.certificate.isEmpty else {
      try file.save(in: directory)
      return file
    }
    file.retired = storedIdentity.retired
    guard storedIdentity.authority != invitation.authority else { return file }
    guard !file.retired.contains("\(invitation.authority)") else {
      throw Refusal(
        .denied,
        field: "join",
        "the invitation is from before the cluster's token was replaced",
        hint: "start the agent without --join and REEVE_JOIN"
      )
    }
    // The old identity stays until the master accepts, because the invitation may be for another cluster.
    file.key = storedIdentity.nextKey ?? ProcessKey()
    file.retired.append("\(storedIdentity.authority)")
    storedIdentity.nextKey = file.key
    try storedIdentity.save(in: directory)
    return file
  }

  @concurrent private static func join(
    as node: String,
    of cluster: ClusterID?,
    key: ProcessKey,
    with invitation: Invitation,
    at masters: MasterEndpoints
  ) async throws -> [UInt8] {
    var request = Reeve_V1_JoinRequest()
    request.invitation = invitation.id
    request.secret = invitation.secret
    request.node = node
    request.publicKey = Data(key.publicBytes)
    request.cluster = Data(cluster?.bytes ?? [])
    let log = Logger(label: "reeve.agent.\(node)")
    var backoff = Backoff()
    while true {
      do {
        let reply = try await masters.withChannel(credentials: Credentials(anonymous: invitation.authority)) {
          [request] in try await Reeve_V1_Access.Client(wrapping: $0).join(request, options: shortCall)
        }
        log.notice("node joined", metadata: ["name": "\(node)", "master": "\(masters.current)"])
        return Array(reply.certificate)
      } catch let server as UntrustedServer {
        throw server.refusal
      } catch  where MasterEndpoints.isGone(error) {
        log.warning(
          "join failed, retrying",
          metadata: ["addresses": "\(masters.addresses.list)", "reason": "\(error)"]
        )
        try await Task.sleep(for: backoff.delay())
      }
    }
  }

  private static var shortCall: CallOptions {
    var options = callOptions
    options.timeout = .seconds(20)
    return options
  }

  /// Renews the certificate whenever it is due, until the task is cancelled.
  @concurrent package func keepRenewed() async {
    let log = Logger(label: "reeve.agent.\(certificate.name.name)")
    while !Task.isCancelled {
      if certificate.isDueForRenewal() {
        do {
          try await renew()
          log.info("certificate renewed")
        } catch { log.warning("certificate not renewed", metadata: ["reason": "\(error)"]) }
      }
      try? await Task.sleep(Self.renewalInterval)
    }
  }

  @concurrent private func renew() async throws {
    var request = Reeve_V1_RenewRequest()
    request.publicKey = Data(file.key.publicBytes)
    let reply = try await masters.withChannel(credentials: Credentials(certificate)) { [request] in
      try await Reeve_V1_Access.Client(wrapping: $0).renew(request, options: Self.shortCall)
    }
    var renewed = file
    renewed.certificate = Array(reply.certificate)
    // The file comes first. Otherwise a failed write wouldn't be repeated.
    try renewed.save(in: directory)
    try certificate.replace(renewed.certificate)
  }
}
