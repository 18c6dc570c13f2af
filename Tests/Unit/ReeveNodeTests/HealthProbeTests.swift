import Foundation
import Glibc
import ReeveNode
import Testing

@Suite("Health check of a node", .timeLimit(.minutes(5))) struct HealthProbeTests {
  private func probe(_ line: String, timeout: Duration = .seconds(120)) -> HealthProbe {
    HealthProbe(line, environment: ["REEVE_NODE": "n-17"], timeout: timeout)
  }

  @Test func `exit code 0 means healthy, whatever the output`() {
    #expect(probe("echo all is well; echo really >&2").run() == nil)
    #expect(probe("exec true").run() == nil)
  }

  @Test(arguments: [
    ("echo one; echo two >&2; exit 1", "two"),
    ("printf 'scratch is \\033[31mgone\\n\\n  \\n'; exit 3", "scratch is [31mgone"),
    ("echo \"$REEVE_NODE is ill\"; false", "n-17 is ill"),
    ("exit 7", "the health check exited with 7"),
    ("kill -9 $$", "the health check was killed by signal 9"),
    ("no-such-program-at-all 2>/dev/null", "the health check exited with 127"),
    ("yes x | head -c 100000; echo; echo last; exit 1", "last"),
  ])
  func `a failed check gives its last line or its exit status as reason`(_ line: String, _ reason: String) {
    #expect(probe(line).run() == reason)
  }

  @Test func `a check that hangs is killed with its children, and the next one runs`() throws {
    let file = "\(NSTemporaryDirectory())/probe-\(UUID().uuidString)"
    defer { try? FileManager.default.removeItem(atPath: file) }
    let line = "if [ -e '\(file)' ]; then exit 0; fi; sleep 1000 & echo $! > '\(file)'; trap '' TERM; wait"
    let hanging = probe(line, timeout: .milliseconds(300))
    // On a busy machine, a check may need more than its time to start.
    repeat {
      try #require(hanging.run() == "the health check timed out after 300 ms")
    } while !FileManager.default.fileExists(atPath: file)
    let text = try String(contentsOfFile: file, encoding: .utf8)
    let child = try #require(pid_t(text.trimmingCharacters(in: .whitespacesAndNewlines)))
    for _ in 0..<6_000 where isThere(child) { usleep(10_000) }
    #expect(!isThere(child))
    let hasPassed = (0..<100).contains { _ in hanging.run() == nil }
    #expect(hasPassed)
  }

  @Test func `a check doesn't wait for the processes that it leaves behind, and they are killed`() throws {
    let file = "\(NSTemporaryDirectory())/probe-\(UUID().uuidString)"
    defer { try? FileManager.default.removeItem(atPath: file) }
    #expect(probe("sleep 1000 & echo $! > '\(file)'").run() == nil)
    let text = try String(contentsOfFile: file, encoding: .utf8)
    let child = try #require(pid_t(text.trimmingCharacters(in: .whitespacesAndNewlines)))
    for _ in 0..<6_000 where isThere(child) { usleep(10_000) }
    #expect(!isThere(child))
  }

  /// Whether the process exists and isn't a zombie.
  private func isThere(_ pid: pid_t) -> Bool {
    guard let stat = try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8) else { return false }
    return !stat.contains(") Z ")
  }
}

@Suite("The directory of a node") struct NodeDirectoryTests {
  @Test func `a usable directory can be written to and has free space`() async throws {
    try await TestNode.run { node in
      let directory = NodeDirectory(node.directory)
      try directory.write()
      try directory.write()
      let room = try directory.room()
      #expect(room.available <= room.total && room.total > 0 && !room.hasNoInodes)
    }
  }

  @Test func `the error about an unusable directory names its path`() throws {
    let directory = NodeDirectory("/proc/self")
    let error = #expect(throws: FileError.self) { try directory.write() }
    #expect("\(try #require(error))".contains("/proc/self/health"))
    #expect(throws: FileError.self) { try NodeDirectory("/nowhere/at/all").room() }
  }
}
