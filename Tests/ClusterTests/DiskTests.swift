import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  /// Puts the master's files on a small file system in memory. Only root can mount it.
  @Suite(
    "Nearly full disk of a master",
    .timeLimit(.minutes(2)),
    .enabled(if: geteuid() == 0, "only root can mount a tmpfs")
  )
  struct DiskTests {
    /// The first segment takes 4 MiB. The rest is too small for another one.
    private static let small = "size=7m"
    private static let large = "size=64m"

    @Test func `new jobs are refused and running tasks can end until there is space again`() async throws {
      try await TemporaryCluster.prepare(nodes: 1, cpus: 4) { cluster in
        let directory = "\(cluster.data)/master"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        guard mount("reeve", directory, "tmpfs", 0, Self.small) == 0 else {
          try Test.cancel("this user can't mount a tmpfs")
        }
        defer { umount2(directory, Int32(MNT_DETACH)) }
        try await cluster.start()
        let script = "while [ ! -e \(cluster.directory)/go ]; do sleep 0.05; done; echo over"
        #expect(try await cluster.reeve("submit", "--id", "long", "--", "sh", "-c", script).status == 0)
        try await waitUntil("it runs") { try await cluster.job("long").running == 1 }
        let refusal = try await fill(cluster)
        #expect(
          refusal.status == 6 && refusal.stderr.contains("disk or its etcd is nearly full"),
          "\(refusal)"
        )
        // Results are written to the free half of the segment, and shown.
        _ = try cluster.write("", to: "go")
        #expect(try await cluster.reeve("wait", "long").status == 0)
        #expect(mount("reeve", directory, "tmpfs", UInt(MS_REMOUNT), Self.large) == 0)
        try await waitUntil("it takes jobs again") {
          try await cluster.reeve("submit", "--", "true").status == 0
        }
        #expect(try await cluster.reeve("run", "--", "echo", "on").stdout == "on\n")
        #expect(cluster.log("master").contains("disk space recovered"))
      }
    }

    /// Submits incompressible jobs until one is refused.
    private func fill(_ cluster: TemporaryCluster) async throws -> Ended {
      for _ in 0..<60 {
        let ended = try await cluster.reeve(
          "submit",
          "--",
          "true",
          noise(bytes: 54_000).base64EncodedString()
        )
        if ended.status != 0 { return ended }
      }
      throw TestFailure("nothing was refused")
    }
  }
}
