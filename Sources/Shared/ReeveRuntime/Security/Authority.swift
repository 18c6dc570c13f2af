import Crypto
import Foundation
package import ReeveModel
import SwiftASN1
import X509

/// The certificate authority of a cluster.
///
/// Its P-256 key is derived from the cluster's token with HKDF (RFC 5869). All masters therefore have the same
/// authority, and it needs no file of its own.
package struct Authority: Sendable {
  /// Certificates are valid from a day before they are made, because clocks differ.
  static let lead: TimeInterval = 86_400
  static let lifetime: TimeInterval = 90 * 86_400
  /// Certificates are renewed at this age. A node can then be off for 60 days.
  static let renewalAge: TimeInterval = 30 * 86_400

  private let key: P256.Signing.PrivateKey
  package let fingerprint: AuthorityKey

  package init(_ token: Token) {
    key = Self.derive(from: token, counter: 0)
    fingerprint = AuthorityKey(key.publicKey)
  }

  private static func derive(from token: Token, counter: Int) -> P256.Signing.PrivateKey {
    let bytes = HKDF<SHA256>.deriveKey(
      inputKeyMaterial: SymmetricKey(data: Data(token.text.utf8)),
      info: Data("reeve authority \(counter)".utf8),
      outputByteCount: 32
    )
    // About one of four billion values is too large for the curve.
    return bytes.withUnsafeBytes { try? P256.Signing.PrivateKey(rawRepresentation: $0) }
      ?? derive(from: token, counter: counter + 1)
  }

  /// Signs the certificate of a process.
  /// - Parameters:
  ///   - name: The process.
  ///   - publicKey: Its key, as `ProcessKey.publicBytes`.
  ///   - id: The number by which the certificate can be revoked. 0: the process has the cluster's token.
  ///   - now: The time of issue.
  /// - Returns: The certificate in DER.
  /// - Throws: `invalid` if the key can't be read.
  package func issue(
    to name: ProcessName,
    publicKey: [UInt8],
    id: UInt64 = 0,
    at now: WallTime = .machine
  ) throws(Refusal) -> [UInt8] {
    do {
      let certificate = try sign(
        P256.Signing.PublicKey(x963Representation: publicKey),
        subject: distinguishedName(name.description),
        valid: now.date - Self.lead...now.date + Self.lifetime,
        Certificate.Extensions {
          Critical(BasicConstraints.notCertificateAuthority)
          Critical(KeyUsage(digitalSignature: true))
          try ExtendedKeyUsage([.serverAuth, .clientAuth])
          SubjectAlternativeNames([
            .dnsName(name.kind.host),
            .uniformResourceIdentifier(CertifiedProcess(name, id: id).uri(in: fingerprint)),
          ])
        }
      )
      return try certificate.serializeAsPEM().derBytes
    } catch {
      throw Refusal(.invalid, field: "key", "can't create a certificate for the key of \(name): \(error)")
    }
  }

  /// The authority's own certificate in PEM, for clients that verify a chain.
  ///
  /// It is valid from 2020 to 2120, so that it never has to be replaced.
  package func certificate() throws(Refusal) -> String {
    do {
      let certificate = try sign(
        key.publicKey,
        subject: distinguishedName("authority"),
        valid: Date(timeIntervalSince1970: 1_577_836_800)...Date(timeIntervalSince1970: 4_733_510_400),
        Certificate.Extensions {
          Critical(BasicConstraints.isCertificateAuthority(maxPathLength: 0))
          Critical(KeyUsage(keyCertSign: true))
        }
      )
      return try certificate.serializeAsPEM().pemString + "\n"
    } catch {
      throw Refusal(.unavailable, "can't create the cluster's certificate: \(error)")
    }
  }

  /// Writes the authority's certificate to a file, unless the file already has one with this key.
  package func saveCertificate(to path: String) throws(Refusal) {
    func isSaved() -> Bool {
      let savedCertificate = try? Certificate(pemEncoded: String(contentsOfFile: path, encoding: .utf8))
      return savedCertificate?.publicKey == Certificate.PublicKey(key.publicKey)
    }
    guard !isSaved() else { return }
    let text = try certificate()
    // Another master may write the same file at the same time.
    do { try writeWhole(text, to: path, mode: 0o644) } catch { if !isSaved() { throw error } }
  }

  private func sign(
    _ publicKey: P256.Signing.PublicKey,
    subject: DistinguishedName,
    valid: ClosedRange<Date>,
    _ extensions: Certificate.Extensions
  ) throws -> Certificate {
    try Certificate(
      version: .v3,
      serialNumber: Certificate.SerialNumber(),
      publicKey: Certificate.PublicKey(publicKey),
      notValidBefore: valid.lowerBound,
      notValidAfter: valid.upperBound,
      issuer: distinguishedName("authority"),
      subject: subject,
      signatureAlgorithm: .ecdsaWithSHA256,
      extensions: extensions,
      issuerPrivateKey: Certificate.PrivateKey(key)
    )
  }

  private func distinguishedName(_ name: String) throws -> DistinguishedName {
    try DistinguishedName {
      OrganizationName("Reeve cluster \(fingerprint.cluster)")
      // X.509 allows 64 characters.
      CommonName(String(name.prefix(64)))
    }
  }
}

extension WallTime {
  /// The current time of this machine's clock, which can run backwards.
  package static var machine: WallTime { BootClock().now().machineWall }

  /// Whole seconds since 1970.
  package var wholeSeconds: Int64 { microseconds / 1_000_000 }

  var date: Date { Date(timeIntervalSince1970: TimeInterval(wholeSeconds)) }
}

/// Formats seconds since 1970 for messages, as in `2026-01-31 12:00:00 UTC`.
func utcText(_ seconds: Int64) -> String {
  var time = time_t(seconds)
  var parts = tm()
  guard gmtime_r(&time, &parts) != nil else { return "\(seconds) s after 1970" }
  var text = [UInt8](repeating: 0, count: 64)
  let count = strftime(&text, 64, "%F %T UTC", &parts)
  return String(decoding: text[..<count], as: UTF8.self)
}
