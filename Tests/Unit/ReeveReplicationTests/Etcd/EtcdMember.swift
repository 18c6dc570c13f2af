import Foundation
import Glibc
import ReeveEtcd
import ReeveFaults
import Testing

/// An etcd cluster with one member and its own directory. Both end with the value.
final class EtcdMember {
  let directory = FileManager.default.temporaryDirectory.path + "/reeve-etcd-" + UUID().uuidString
  private let process = Process()
  private let port: Int
  private let scheme: String

  /// Starts the member. If it `isSecured`, clients need TLS and a certificate.
  ///
  /// Skips the test on a machine without etcd.
  init(isSecured: Bool = false) throws {
    try skipTest(without: ["etcd"] + (isSecured ? ["etcdctl", "openssl"] : []))
    let ports = Loopback.freePorts(2)
    port = ports[0]
    scheme = isSecured ? "https" : "http"
    let client = "\(scheme)://127.0.0.1:\(port)"
    let peer = "http://127.0.0.1:\(ports[1])"
    var arguments = [
      "--data-dir", directory + "/data", "--listen-client-urls", client, "--advertise-client-urls", client,
      "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster",
      "default=\(peer)",
    ]
    if isSecured {
      try makeCertificates()
      arguments += [
        "--cert-file", file("own.pem"), "--key-file", file("own.key"), "--trusted-ca-file", file("ca.pem"),
        "--client-cert-auth",
      ]
    }
    process.executableURL = URL(filePath: "/usr/bin/etcd")
    process.arguments = arguments
    process.standardError = FileHandle.nullDevice
    process.standardOutput = FileHandle.nullDevice
    try process.run()
  }

  deinit {
    kill(process.processIdentifier, SIGKILL)
    process.waitUntilExit()
    try? FileManager.default.removeItem(atPath: directory)
  }

  func store(prefix: String = "test", user: String = "", options: String = "") throws -> EtcdStore {
    EtcdStore(try EtcdURL(parsing: "etcd://\(user)127.0.0.1:\(port)/\(prefix)\(options)"))
  }

  /// Options of the URL that name the certificates for a client.
  var security: String { "?ca=\(file("ca.pem"))&cert=\(file("own.pem"))&key=\(file("own.key"))" }

  /// Runs `etcdctl`.
  func control(_ arguments: String...) throws {
    let options = ["--endpoints", "\(scheme)://127.0.0.1:\(port)", "--cacert", file("ca.pem")]
    try run("/usr/bin/etcdctl", options + ["--cert", file("own.pem"), "--key", file("own.key")] + arguments)
  }

  private func file(_ name: String) -> String { "\(directory)/\(name)" }

  private func makeCertificates() throws {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    let new = ["req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj"]
    let authority = ["/CN=test", "-x509", "-days", "2", "-keyout", file("ca.key"), "-out", file("ca.pem")]
    try run("/usr/bin/openssl", new + authority)
    // etcd also uses this certificate when it connects to itself.
    let names = "subjectAltName=IP:127.0.0.1,DNS:localhost\nextendedKeyUsage=serverAuth,clientAuth\n"
    try Data(names.utf8).write(to: URL(filePath: file("names")))
    try run("/usr/bin/openssl", new + ["/CN=own", "-keyout", file("own.key"), "-out", file("own.csr")])
    try run(
      "/usr/bin/openssl",
      ["x509", "-req", "-in", file("own.csr"), "-CA", file("ca.pem"), "-CAkey", file("ca.key")]
        + ["-CAcreateserial", "-days", "2", "-extfile", file("names"), "-out", file("own.pem")]
    )
  }

  private struct Failed: Error { var command: [String] }

  private func run(_ program: String, _ arguments: [String]) throws {
    let process = Process()
    process.executableURL = URL(filePath: program)
    process.arguments = arguments
    process.standardError = FileHandle.nullDevice
    process.standardOutput = FileHandle.nullDevice
    try process.run()
    process.waitUntilExit()
    guard process.terminationStatus == 0 else { throw Failed(command: [program] + arguments) }
  }
}

private func skipTest(without programs: [String]) throws {
  guard let missing = programs.first(where: { access("/usr/bin/\($0)", X_OK) != 0 }) else { return }
  try Test.cancel("\(missing) isn't installed")
}
