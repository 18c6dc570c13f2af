import Foundation
import ReeveTestSupport
import Testing

@Suite("Units for systemd") struct ServiceUnitTests {
  /// These keep setgid programs from gaining privileges in a service that isn't root's. See systemd.exec(5).
  private static let restrictions: Set<Substring> = [
    "NoNewPrivileges", "DynamicUser", "LockPersonality", "MemoryDenyWriteExecute", "PrivateDevices",
    "PrivateUsers", "ProtectClock", "ProtectHostname", "ProtectKernelLogs", "ProtectKernelModules",
    "ProtectKernelTunables", "RestrictAddressFamilies", "RestrictNamespaces", "RestrictRealtime",
    "RestrictSUIDSGID", "SystemCallArchitectures", "SystemCallFilter", "SystemCallLog",
  ]

  @Test func `the server's unit lets sendmail gain privileges`() throws {
    let file = Repository.file("Scripts/packages/reeve-server.service")
    let lines = try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
    #expect(Self.restrictions.intersection(lines.map { $0.prefix { $0 != "=" } }) == [])
  }
}
