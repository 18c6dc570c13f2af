import ReeveEtcd
import Testing

@Suite("etcd: free space") struct EtcdUsageTests {
  private func use(_ bytes: Int64, file: Int64 = 0) -> EtcdUsage {
    EtcdUsage(bytes: bytes, fileBytes: max(bytes, file), quota: 1_000)
  }

  @Test func `etcd is nearly full if data exceeds 90 % or the file 98 % of the quota`() {
    #expect(!use(900).isNearlyFull && use(901).isNearlyFull)
    #expect(!use(10, file: 980).isNearlyFull && use(10, file: 981).isNearlyFull)
  }

  @Test func `a snapshot can fill the quota up to 95 %`() {
    #expect(use(500).hasRoom(for: 450) && !use(500).hasRoom(for: 451))
  }
}
