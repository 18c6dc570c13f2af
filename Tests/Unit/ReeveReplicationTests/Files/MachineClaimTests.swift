import Foundation
import ReeveReplication
import Synchronization
import Testing

/// Simulates a running leader by updating its record again and again.
private final class Beat: Sendable {
  private let isOver = Atomic(false)

  init(of record: MasterRecord, in file: FileHandle) {
    let thread = Thread { [self] in
      var record = record
      while !isOver.load(ordering: .relaxed) {
        record.count += 1
        try? file.seek(toOffset: 0)
        try? file.write(contentsOf: Data(record.encoded))
        usleep(3_000)
      }
    }
    thread.start()
  }

  func end() { isOver.store(true, ordering: .relaxed) }
}

@Suite("Lease on a network file system") struct MachineClaimTests {
  private static let timing = MachineClaim.Timing(
    silence: .milliseconds(60),
    validity: .milliseconds(500),
    interval: .milliseconds(10)
  )

  /// The record of a master on another machine.
  private func foreign(count: UInt64 = 1) -> MasterRecord {
    var record = MasterRecord(address: "10.0.0.9:7070")
    record.machine = "feedfacefeedface"
    record.host = "other"
    record.count = count
    return record
  }

  @Test func `network file systems are recognised by their mounts`() {
    let mounts = """
      22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
      30 22 0:40 / /home rw shared:2 master:3 - nfs4 host:/home rw,vers=4.2
      31 30 0:41 / /home/local rw - xfs /dev/sdb1 rw
      32 22 0:42 / /mnt/two\\040words rw - fuse.sshfs me@host: rw
      33 22 0:43 / /mnt/safe rw - fuse.gocryptfs /safe rw
      34 22 0:44 / /scratch rw - lustre host@tcp:/scratch rw
      35 22 0:45 / /again rw - cifs //host/again rw
      36 35 0:46 / /again rw - tmpfs tmpfs rw
      """
    for (path, name) in [
      ("/", nil), ("/homes/data", nil), ("/home", "nfs4"), ("/home/me/data", "nfs4"),
      ("/home/local/data", nil),
      ("/mnt/two words/data", "sshfs"), ("/mnt/safe/data", nil), ("/scratch/data", "lustre"),
      ("/again/data", nil),
    ] as [(String, String?)] {
      #expect(NetworkFileSystem.name(of: path, mounts: mounts) == name, "\(path)")
    }
    #expect(NetworkFileSystem.name(of: "/proc") == nil)
  }

  @Test func `a master on another machine counts as long as its record changes`() {
    var watch = MachineWatch(silence: .seconds(20))
    func look(_ record: MasterRecord?, _ seconds: Int = 1) -> MachineWatch.Verdict {
      watch.check(record, from: "own", after: .seconds(seconds))
    }
    #expect(look(nil) == .isFree)
    // On the same machine, the lock is enough. A master that has ended leaves an empty record.
    var own = foreign()
    own.machine = "own"
    #expect(look(own) == .isFree && look(MasterRecord()) == .isFree)
    #expect(look(foreign()) == .isUnclear)
    for _ in 0..<19 { #expect(look(foreign()) == .isUnclear) }
    #expect(look(foreign()) == .isFree)
    watch = MachineWatch(silence: .seconds(20))
    #expect(look(foreign()) == .isUnclear && look(foreign(count: 2)) == .isTaken)
    // A record names no machine if its master sees the directory on a local disk.
    watch = MachineWatch(silence: .seconds(20))
    #expect(look(MasterRecord(address: "10.0.0.9:7070")) == .isUnclear)
  }

  @Test func `a record contains the machine, also if its addresses are long`() throws {
    #expect(MasterRecord(foreign().encoded) == foreign())
    var long = foreign()
    long.address = String(repeating: "a", count: 90) + ":1"
    long.http = String(repeating: "b", count: 90) + ":2"
    #expect(MasterRecord(long.encoded)?.machine == long.machine)
  }

  @Test func `a second master is refused with advice, and a dead one is replaced`() throws {
    let files = try TemporaryJournal()
    let path = files.directory + "/lock"
    func take() throws -> FileLease { try FileLease(taking: files.directory, on: "nfs", timing: Self.timing) }
    var lease: FileLease? = try take()
    #expect(lease?.isHeld == true)
    let error = #expect(throws: JournalError.self) { try take() }
    for words in ["network file system (nfs)", "--store etcd://"] {
      #expect(error?.description.contains(words) == true, "\(words)")
    }
    lease = nil
    // The lock of a master on another machine has no effect here.
    try files.write(foreign().encoded, to: path)
    lease = try take()
    #expect(lease?.isHeld == true)
    // Simulates that another machine took over while this one slept.
    try files.write(foreign(count: 9).encoded, to: path)
    let deadline = ContinuousClock.now + .seconds(60)
    while lease?.isHeld == true, .now < deadline {
      usleep(5_000)
      lease?.renew()
    }
    #expect(lease?.isHeld == false)
    #expect(FileLease.holder(of: files.directory)?.machine == foreign().machine)
  }

  @Test func `a leader on another machine keeps this one from leading`() throws {
    let files = try TemporaryJournal()
    let path = files.directory + "/lock"
    try files.write(foreign().encoded, to: path)
    let beat = Beat(of: foreign(), in: try FileHandle(forUpdating: URL(filePath: path)))
    defer { beat.end() }
    let error = #expect(throws: JournalError.self) {
      try FileLease(taking: files.directory, on: "nfs", timing: Self.timing)
    }
    #expect(error?.description.contains("on other") == true)
  }
}
