import Crypto
import Foundation
package import ReeveModel
import Synchronization

/// The private key of a process.
package struct ProcessKey: Sendable {
  private let key: P256.Signing.PrivateKey

  /// Creates a random key.
  package init() { key = P256.Signing.PrivateKey() }

  /// Reads `privateBytes`. `nil`: the bytes aren't a key.
  package init?(privateBytes: [UInt8]) {
    guard let key = try? P256.Signing.PrivateKey(derRepresentation: privateBytes) else { return nil }
    self.key = key
  }

  /// The key in PKCS #8 and DER.
  package var privateBytes: [UInt8] { Array(key.derRepresentation) }
  /// The public key in the format of ANSI X9.63.
  package var publicBytes: [UInt8] { Array(key.publicKey.x963Representation) }

  /// The SHA-256 hash of `publicBytes`. `nil`: the bytes aren't a public key.
  package static func digest(ofPublic bytes: [UInt8]) -> String? {
    (try? P256.Signing.PublicKey(x963Representation: bytes)).map {
      SHA256.hash(data: $0.x963Representation).hexadecimal
    }
  }
}

/// The key and the current certificate with which a process proves its name.
package final class ProcessCertificate: Sendable {
  private struct Issued {
    var bytes: [UInt8]
    var time: Date

    /// A certificate from the future is renewed too, because the clock may have been set back.
    func isDue(at now: WallTime) -> Bool {
      now.date < time - Authority.lead / 24 || now.date > time + Authority.renewalAge
    }
  }

  package let name: ProcessName
  package let authority: AuthorityKey
  /// The private key in DER.
  let key: [UInt8]
  /// Makes a new certificate. `nil`: only a master can do that.
  private let issue: (@Sendable (WallTime) throws(Refusal) -> [UInt8])?
  private let issued: Mutex<Issued?>

  /// Creates a key in memory, for a process that has the cluster's token. It renews its own certificate.
  package init(_ name: ProcessName, issuedBy issuer: Authority) {
    let key = ProcessKey()
    self.name = name
    authority = issuer.fingerprint
    self.key = key.privateBytes
    issue = { now throws(Refusal) in try issuer.issue(to: name, publicKey: key.publicBytes, at: now) }
    issued = Mutex(nil)
  }

  /// Uses a certificate that a master has issued. It may have expired.
  /// - Throws: `denied` if the certificate isn't from this authority.
  package init(key: ProcessKey, certificate: [UInt8], authority: AuthorityKey) throws(Refusal) {
    let (process, validity) = try authority.read(certificate)
    name = process.name
    self.authority = authority
    self.key = key.privateBytes
    issue = nil
    issued = Mutex(Issued(bytes: certificate, time: validity.lowerBound + Authority.lead))
  }

  /// Whether the process should ask a master for a new certificate.
  package func isDueForRenewal(at now: WallTime = .machine) -> Bool {
    issue == nil && issued.withLock { $0?.isDue(at: now) ?? true }
  }

  /// Uses a renewed certificate for all new connections.
  /// - Throws: `denied` if the certificate isn't from the same authority, or has another name.
  package func replace(_ certificate: [UInt8]) throws(Refusal) {
    let (process, validity) = try authority.read(certificate)
    guard process.name == name else {
      throw Refusal(.denied, field: "certificate", "the certificate is for \(process.name), not for \(name)")
    }
    issued.withLock { $0 = Issued(bytes: certificate, time: validity.lowerBound + Authority.lead) }
  }

  /// The certificate for a new connection, in DER.
  package func current(at now: WallTime = .machine) throws(Refusal) -> [UInt8] {
    let lastIssued = issued.withLock { $0 }
    guard let issue, lastIssued?.isDue(at: now) ?? true else { return lastIssued?.bytes ?? [] }
    let bytes = try issue(now)
    issued.withLock { $0 = Issued(bytes: bytes, time: now.date) }
    return bytes
  }
}
