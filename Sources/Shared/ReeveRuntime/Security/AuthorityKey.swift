import Crypto
import Foundation
package import ReeveModel
import SwiftASN1
import X509

/// The public key of a cluster's authority. It verifies the certificates of all processes.
///
/// Its text is the cluster's fingerprint: the compressed key, which is as short as a hash.
package struct AuthorityKey: Sendable, Equatable, CustomStringConvertible {
  private let key: P256.Signing.PublicKey

  init(_ key: P256.Signing.PublicKey) { self.key = key }

  /// Reads a fingerprint. `nil`: the text isn't one.
  package init?(text: some StringProtocol) {
    guard let bytes = [UInt8](base64URL: text),
      let key = try? P256.Signing.PublicKey(compressedRepresentation: bytes)
    else { return nil }
    self.key = key
  }

  /// 44 letters, digits, hyphens and underscores.
  package var description: String { Array(key.compressedRepresentation).base64URL }

  /// Eight hexadecimal digits that name the cluster in certificates and messages.
  package var cluster: String { key.rawRepresentation.prefix(4).hexadecimal }

  package static func == (a: AuthorityKey, b: AuthorityKey) -> Bool {
    a.key.rawRepresentation == b.key.rawRepresentation
  }

  /// Checks that this authority has issued a certificate to a process, and that it is valid now.
  /// - Parameters:
  ///   - bytes: The certificate in DER.
  ///   - now: The time of this machine.
  /// - Returns: The process that the certificate names.
  /// - Throws: `denied` with the reason and the next step.
  package func verify(_ bytes: [UInt8], at now: WallTime = .machine) throws(Refusal) -> CertifiedProcess {
    let (process, validity) = try read(bytes)
    guard validity.contains(now.date) else {
      let from = validity.lowerBound.timeIntervalSince1970
      let until = validity.upperBound.timeIntervalSince1970
      let hasExpired = now.date > validity.upperBound && process.id != 0
      throw Refusal(
        .denied,
        field: "certificate",
        "the certificate of \(process.name) is valid from \(utcText(Int64(from))) to "
          + "\(utcText(Int64(until))), but the clock of its peer shows \(utcText(now.wholeSeconds))",
        hint: "check the clocks of both machines"
          + (hasExpired ? "; if they are right, remove the node, and let it join with a new invitation" : "")
      )
    }
    return process
  }

  /// Like `verify`, but returns the period of validity instead of checking it.
  func read(_ bytes: [UInt8]) throws(Refusal) -> (process: CertifiedProcess, valid: ClosedRange<Date>) {
    guard let certificate = try? Certificate(derEncoded: bytes),
      certificate.notValidBefore <= certificate.notValidAfter,
      let (process, cluster) = CertifiedProcess.read(certificate)
    else {
      throw Refusal(
        .denied,
        field: "certificate",
        "the certificate isn't from Reeve",
        hint: "check the address"
      )
    }
    guard Certificate.PublicKey(key).isValidSignature(certificate.signature, for: certificate) else {
      throw Refusal(
        .denied,
        field: "certificate",
        "the certificate belongs to another cluster: \(cluster.quoted) instead of \(self.cluster.quoted)",
        hint:
          "use the address and the token or login of the same cluster; after `reeve token replace`, get a new "
          + "login or invitation"
      )
    }
    return (process, certificate.notValidBefore...certificate.notValidAfter)
  }
}

/// The content of a process's certificate.
package struct CertifiedProcess: Hashable, Sendable {
  package var name: ProcessName
  /// The number by which the certificate can be revoked. 0: the process has the cluster's token.
  package var id: UInt64

  package init(_ name: ProcessName, id: UInt64) {
    self.name = name
    self.id = id
  }

  /// The alternative name in the certificate: `reeve://CLUSTER/KIND/NAME/ID`.
  func uri(in authority: AuthorityKey) -> String {
    let safeCharacters = CharacterSet(charactersIn: "-._").union(.alphanumerics)
    let ascii = name.name.addingPercentEncoding(withAllowedCharacters: safeCharacters) ?? ""
    return "reeve://\(authority.cluster)/\(name.kind.rawValue)/\(ascii)/\(id)"
  }

  fileprivate static func read(_ certificate: Certificate) -> (CertifiedProcess, cluster: String)? {
    guard let names = try? certificate.extensions.subjectAlternativeNames else { return nil }
    for case .uniformResourceIdentifier(let uri) in names {
      let parts = uri.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
      guard parts.count == 5, parts[0] == "reeve:", let kind = ProcessName.Kind(rawValue: parts[2]),
        let name = parts[3].removingPercentEncoding, let id = UInt64(parts[4])
      else { continue }
      return (CertifiedProcess(ProcessName(kind, name), id: id), parts[1])
    }
    return nil
  }
}
