import ReeveEtcd
import ReeveModel
import ReeveRuntime
import Testing

@Suite("etcd: URL of the store") struct EtcdURLTests {
  @Test func `a URL contains members, a prefix, a user and files for TLS`() throws {
    let url = try EtcdURL(
      parsing: "etcd://reeve:s3:cret@10.0.0.1:2379,10.0.0.2:2379/a/b?ca=/ca.pem&cert=/own.pem&key=/own.key"
    )
    #expect(url.endpoints.map(\.description) == ["10.0.0.1:2379", "10.0.0.2:2379"])
    #expect(url.prefix == "/a/b/")
    #expect(url.user?.name == "reeve" && url.user?.password == "s3:cret")
    #expect(url.security?.authority == "/ca.pem" && url.security?.clientIdentity?.key == "/own.key")
    let plain = try EtcdURL(parsing: "etcd://localhost:2379")
    #expect(plain.prefix == "/reeve/" && plain.quota == 2 << 30 && plain.security == nil)
    let large = try EtcdURL(parsing: "etcd://localhost:2379?quota=8GiB&lease=10s")
    #expect(large.quota == 8 << 30 && large.security == nil)
    #expect(plain.lease == .seconds(3) && large.lease == .seconds(10))
  }

  @Test(arguments: [
    ("http://a:1", "doesn't start with etcd://"), ("etcd://", "HOST:PORT is missing"),
    ("etcd://user@a:1", "expected USER:PASSWORD"), ("etcd://a", "invalid address"),
    ("etcd://a:1?cert=x&key=y", "need ca"), ("etcd://a:1?ca=x&key=y", "must be set together"),
    ("etcd://a:1?tls=on", #"unknown option "tls=on""#), ("etcd://a:1?quota=much", "invalid size"),
    ("etcd://a:1?lease=1s", "from 2s to 60s"), ("etcd://a:1?lease=2500ms", "whole number"),
  ])
  func `an invalid URL is refused with a reason`(text: String, reason: String) {
    let refusal = #expect(throws: Refusal.self) { try EtcdURL(parsing: text) }
    #expect(refusal?.description.contains(reason) == true, "\(refusal?.description ?? "")")
  }
}
