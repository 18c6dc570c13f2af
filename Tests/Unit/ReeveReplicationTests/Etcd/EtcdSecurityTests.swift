import ReeveEtcd
import ReeveReplication
import ReeveRuntime
import Testing

/// Uses a real etcd that requires certificates and users.
@Suite("etcd: TLS and users") struct EtcdSecurityTests {
  @Test func `a client with certificate and password writes, and others get a helpful error`() async throws {
    let etcd = try EtcdMember(isSecured: true)
    let anybody = try etcd.store(options: etcd.security)
    var tries = 0
    while (try? await anybody.masters()) == nil, tries < 200 {
      tries += 1
      try await Task.sleep(for: .milliseconds(100))
    }
    try etcd.control("user", "add", "root:r")
    try etcd.control("user", "add", "reeve:s3:cret")
    try etcd.control("role", "add", "reeve")
    try etcd.control("role", "grant-permission", "reeve", "--prefix=true", "readwrite", "/test/")
    try etcd.control("user", "grant-role", "reeve", "reeve")
    try etcd.control("user", "grant-role", "root", "root")
    try etcd.control("auth", "enable")

    let store = try etcd.store(user: "reeve:s3:cret@", options: etcd.security)
    #expect(try await store.cluster(orElse: 7, token: "t") == 7)
    let lease = try await EtcdLease.registerStandby(at: "127.0.0.1:1", in: store)
    #expect(try await lease.lead())
    let log = EtcdLog(store, cluster: 7) { _ in }
    try await log.append([1], at: 1, under: lease)
    try await lease.keepAlive()
    #expect(lease.isHeld)

    let wrong = try etcd.store(user: "reeve:other@", options: etcd.security)
    await expect(.unwritable, "rejected the user", of: wrong)
    let elsewhere = try etcd.store(prefix: "other", user: "reeve:s3:cret@", options: etcd.security)
    await expect(.unwritable, "rejected the user", of: elsewhere)
    await expect(.unreachable, "doesn't answer", of: try etcd.store())
  }

  private func expect(_ code: JournalError.Code, _ words: String, of store: EtcdStore) async {
    let error = await #expect(throws: JournalError.self) {
      _ = try await store.cluster(orElse: 8, token: "t")
    }
    #expect(error?.code == code && error?.description.contains(words) == true, "\(String(describing: error))")
  }
}
