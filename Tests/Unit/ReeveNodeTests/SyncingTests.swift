import Foundation
import ReeveNode
import Synchronization
import Testing

@Suite("Syncs") struct SyncingTests {
  @Test func `each local file system is synced once, and no other`() {
    let mounts = """
      1 0 8:1 / / rw - ext4 /dev/sda1 rw
      2 1 8:1 /home /bound rw shared:1 - ext4 /dev/sda1 rw
      3 1 0:40 / /nfs rw - nfs4 server:/ rw,hard
      4 1 8:2 / /my\\040disk ro - xfs /dev/sda2 rw
      5 1 8:3 / /old ro - ext4 /dev/sda3 ro
      6 1 0:41 / /tank rw - zfs tank rw
      7 1 0:42 / /var/lib/docker/merged rw - overlay overlay rw
      8 1 8:4 / /hidden rw - ext4 /dev/sda4 rw
      9 8 0:43 / /hidden rw - nfs4 server:/ rw
      """
    let types = "nodev\tnfs4\n\text4\n\txfs\nnodev\tzfs\nnodev\toverlay\n"
    #expect(LocalFileSystems.mountPoints(in: mounts, types: types) == ["/", "/my disk", "/tank"])
  }

  @Test func `callers share syncs, but never one that began before their call`() {
    let counts = Mutex((written: 0, durable: 0, syncs: 0, early: 0))
    let group = GroupSync { _ in
      let written = counts.withLock { $0.written }
      usleep(20_000)
      counts.withLock {
        $0.durable = written
        $0.syncs = $0.syncs + 1
      }
      return 0
    }
    let callers = 16
    let done = DispatchSemaphore(value: 0)
    for _ in 0..<callers {
      Thread.detachNewThread {
        let own = counts.withLock { counts in
          counts.written += 1
          return counts.written
        }
        try? group.sync(["/"])
        counts.withLock { if $0.durable < own { $0.early += 1 } }
        done.signal()
      }
    }
    for _ in 0..<callers { done.wait() }
    #expect(counts.withLock { $0.early == 0 && $0.syncs < callers })
  }

  @Test func `a failed sync is an error`() {
    let group = GroupSync { _ in
      errno = EIO
      return -1
    }
    #expect(throws: FileError.self) { try group.sync(["/"]) }
  }
}
