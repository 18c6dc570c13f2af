import NIOSSL
package import ReeveModel

/// The host names and the certificate of the web page.
package struct WebSettings: Sendable {
  /// Host names at which browsers may open the page, besides those of this machine.
  package let names: [String]
  /// `nil`: the page uses HTTP without TLS.
  let tls: TLSConfiguration?

  /// Creates the settings for a page without a certificate.
  package init(names: [String] = []) {
    self.names = names
    tls = nil
  }

  /// Reads a certificate chain and its key from PEM files.
  /// - Throws: if a file is unusable, or the key doesn't belong to the certificate.
  package init(names: [String], certificate: String, key: String) throws(Refusal) {
    guard let chain = try? NIOSSLCertificate.fromPEMFile(certificate), !chain.isEmpty else {
      throw Refusal(
        .invalid,
        field: "--http-cert",
        "can't read a certificate from \(certificate.quoted)",
        hint: "use a readable file in PEM format"
      )
    }
    guard let privateKey = try? NIOSSLPrivateKey(file: key, format: .pem) else {
      throw Refusal(
        .invalid,
        field: "--http-key",
        "can't read a private key from \(key.quoted)",
        hint: "use a readable file in PEM format, without a password"
      )
    }
    var tls = TLSConfiguration.makeServerConfiguration(
      certificateChain: chain.map { .certificate($0) },
      privateKey: .privateKey(privateKey)
    )
    tls.minimumTLSVersion = .tlsv12
    guard (try? NIOSSLContext(configuration: tls)) != nil else {
      throw Refusal(
        .invalid,
        field: "--http-key",
        "the key in \(key.quoted) doesn't match the certificate in \(certificate.quoted)",
        hint: "use the certificate's key"
      )
    }
    self.names = names
    self.tls = tls
  }

  package var usesHTTPS: Bool { tls != nil }
}
