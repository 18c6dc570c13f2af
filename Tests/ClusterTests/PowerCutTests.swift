import Foundation
import Glibc
import ReeveTestSupport
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Power cuts", .timeLimit(.minutes(4)), .enabled(if: geteuid() == 0, "needs root for loop devices"))
  struct PowerCutTests {
    private static let namespaces = "unshare --mount --pid --fork --kill-child --mount-proc"

    /// Runs a script in one boot of a machine with its own disk, boot ID and processes.
    ///
    /// `cut` copies the device, which lacks what is only in the page cache. Otherwise the machine shuts down.
    private func boot(_ cluster: TemporaryCluster, _ script: String) async throws -> Ended {
      let file = try cluster.write(
        """
        set -e
        mount -o loop,noinit_itable disk mnt
        cat /proc/sys/kernel/random/uuid > boot-id
        mount --bind boot-id /proc/sys/kernel/random/boot_id
        : > up
        reeve up --data "$PWD/mnt/data" --nodes 2 --cpus 2 > up &
        until grep -q 'export REEVE_TOKEN_FILE' up; do kill -0 $!; sleep 0.02; done
        eval "$(grep '^export' up)"
        trap 'kill -TERM -1; wait; while kill -0 -1 2>/dev/null; do sleep 0.02; done' EXIT
        sync -f mnt
        cd mnt
        cut() { trap - EXIT; kill -STOP -1; cp --sparse=always ../disk ../copy; mv ../copy ../disk; exit 0; }
        \(script)
        """,
        to: "boot"
      )
      let ended = try await cluster.shell("\(Self.namespaces) bash \(file)", within: .seconds(180))
      try #require(ended.status == 0, "\(ended.stdout) \(ended.stderr)")
      return ended
    }

    @Test func `acknowledged files survive, and other writes are marked and repeated`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let disk = try await cluster.shell(
          "mkdir mnt; truncate -s 4G disk; /sbin/mkfs.ext4 -q -J size=8 -E lazy_itable_init=1 disk"
            + " && \(Self.namespaces) mount -o loop,noinit_itable disk mnt"
        )
        if disk.status != 0 { try Test.cancel("needs loop devices and namespaces: \(disk.stderr)") }
        _ = try await boot(cluster, "reeve submit -q --id early --wait -- sh -c 'seq 7 > early'")
        _ = try await boot(cluster, Self.beforeCut)
        let after = try await boot(cluster, Self.afterCut)
        #expect(
          after.stdout.split(separator: "\n") == [
            "log: 1000", "1000 result", "uploaded: 1000", "7 early", "marked: first", "warned: 1 1 0",
            "second: data-missing 1", "1000 numbers", "marked:",
          ],
          "\(after.stderr)"
        )
      }
    }

    private static let beforeCut = """
      mkdir ../project; seq 1000 > ../project/numbers
      reeve submit -q --id uploaded --hold --upload ../project -- tail -1 numbers
      reeve submit -q --id made --wait --output result -- sh -c 'seq 1000 | tee result'
      reeve submit -q --id first --wait -- sh -c 'seq 1000 | tee numbers'
      reeve submit -q --id second --hold --after first -- wc -l numbers
      cut
      """

    private static let afterCut = """
      marked() {
        echo marked: $(for job in early first; do reeve show $job/sh --json | grep -q '"powerCut": true' && echo $job; done)
      }
      reeve release second uploaded > /dev/null
      reeve wait -q second 2> /dev/null || true
      echo log: $(reeve logs made | wc -l)
      reeve run -n --after made --input made:result -- wc -l result
      reeve wait -q uploaded && echo uploaded: $(reeve logs uploaded)
      reeve run -n --after early -- wc -l early
      marked
      echo warned: $(for words in 'show first' 'logs first' 'logs made'; do reeve $words 2>&1 | grep -c 'power cut' || true; done)
      echo second: $(reeve ps second --json | grep -o data-missing) $(reeve show second | grep -c 'power cut')
      reeve retry second > /dev/null
      reeve wait -q second && reeve logs second
      marked
      """
  }
}
