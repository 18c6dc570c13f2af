import Foundation
import Glibc
import ReeveModel
import ReeveNode
import Testing

@Suite struct `A task that spoils its sandbox harms no later one` {
  /// Scripts that damage their sandbox. TARGET is a directory that other tasks must not write to.
  static let spoilers = [
    "rm -rf \"$PWD\"", "touch a; chmod 000 .", "mkdir -p d/e; touch d/e/f; chmod -R a-rwx d", "chmod 000 ..",
    "chmod 000 ../..", "rm -f ../stdout ../stderr; echo a", "rm -rf ../*", "rm -rf ../../*",
    "rm -rf ../../../slots",
    "cd ..; mv work elsewhere; ln -s TARGET work", "cd ..; rmdir work; ln -s TARGET work",
    "cd ..; rm stdout; mkfifo stdout", "cd ..; rm stdout; ln -s TARGET/file stdout",
    "cd ../..; mv 0 old; ln -s TARGET 0", "cd ../..; mv 1 old; ln -s TARGET 1; rm -rf 2; touch 2",
    "cd ../../1; rm -r stdout work; mkfifo stdout; ln -s TARGET work",
    "cd ../../1; rm stdout; mkdir -p stdout/full",
  ]

  @Test(arguments: spoilers) func `later tasks work after each kind of damage`(spoiler: String) async throws {
    try await TestNode.run { node in
      let target = "\(node.directory)/target"
      try FileManager.default.createDirectory(atPath: target, withIntermediateDirectories: false)
      let archive = try node.archive()
      var pool = try node.pool(archive)
      let log = OutputLog(directory: node.directory, archive: archive)
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      // Three slots are free, and the supervisor has their files open.
      let first = try (0..<3).map { _ in try pool.acquireSlot() }
      for slot in first.reversed() {
        supervisor.spawn([node.shell(UInt64(slot.number) + 1, "true", slot: slot.number)])
        let end = try await events.end(of: UInt64(slot.number) + 1)
        try pool.giveBack(slot, end.changes, of: Self.attempt(end))
      }
      let script = spoiler.replacingOccurrences(of: "TARGET", with: target)
      try await run(script, 10, &pool, node, supervisor, events)
      for attempt in UInt64(11)...14 {
        let end = try await run("touch x; ls; pwd", attempt, &pool, node, supervisor, events)
        #expect(end.exit == .code(0))
        let kept = OutputLog.Location.kept(task: "job/t", attempt: AttemptID(attempt))
        let output = String(decoding: try log.tail(.stdout, at: kept), as: UTF8.self)
        let errors = String(decoding: try log.tail(.stderr, at: kept), as: UTF8.self)
        #expect(output.hasPrefix("x\n\(node.directory)/slots/"), "\(output) \(errors)")
      }
      #expect(try FileManager.default.contentsOfDirectory(atPath: target).isEmpty)
      // Otherwise only root could remove the files of the test.
      try await run("chmod -R u+rwX '\(node.directory)/finished'", 15, &pool, node, supervisor, events)
    }
  }

  /// Runs a script in the next slot, and returns the slot to the pool like an agent.
  @discardableResult private func run(
    _ script: String,
    _ attempt: UInt64,
    _ pool: inout SlotPool,
    _ node: TestNode,
    _ supervisor: Supervisor,
    _ events: Events
  ) async throws -> ProcessEnd {
    let slot = try pool.acquireSlot()
    supervisor.spawn([node.shell(attempt, script, slot: slot.number)])
    let end = try await events.end(of: attempt)
    try pool.giveBack(slot, end.changes, of: Self.attempt(end))
    return end
  }

  private static func attempt(_ end: ProcessEnd) -> ArchivedAttempt {
    ArchivedAttempt(AttemptID(end.attempt), of: "job/t", hasFailed: false)
  }
}
