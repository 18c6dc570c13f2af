import Foundation
import Glibc
import ReeveNode
import Synchronization
import Testing

/// Tests a shutdown by `reboot`, a service manager or a cloud. All processes get SIGTERM at once.
@Suite struct `A node that is shut down` {
  enum Order: String, CaseIterable, CustomTestStringConvertible {
    case oldestFirst, newestFirst, supervisorOnly
    var testDescription: String { rawValue }
  }

  @Test(arguments: Order.allCases)
  func `each task reports whether the shutdown cut it short`(order: Order) async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      supervisor.ping()
      let loop = "while :; do sleep 0.01; done"
      supervisor.spawn([
        node.shell(1, "exit 0"), node.shell(2, "exit 5"), node.shell(3, "exec sleep 1000"),
        node.shell(4, "trap 'exit 3' TERM; echo; \(loop)"),
        node.shell(5, "trap 'exit 0' TERM; echo; \(loop)"),
        node.shell(6, "trap '' TERM; echo; \(Self.untilFile)"),
      ])
      var pids: [Int32] = []
      for attempt in UInt64(3)...6 { pids.append(try await events.pid(of: attempt)) }
      try await waitUntil("traps are set") {
        (4...6).allSatisfy { node.text("slots/\($0)/stdout") == "\n" }
      }
      _ = try await (events.end(of: 1), events.end(of: 2))
      // The supervisor holds an end back for a part of the run time.
      try await Task.sleep(for: .milliseconds(1_500))
      let own = [try #require(node.guardPID), try #require(node.supervisorPID)]
      switch order {
      case .oldestFirst: for pid in own + pids { kill(pid, SIGTERM) }
      case .newestFirst: for pid in pids.reversed() + own.reversed() { kill(pid, SIGTERM) }
      case .supervisorOnly: kill(own[1], SIGTERM)
      }
      try await waitUntil("it says so") { events.all.contains(.answered(isShuttingDown: true)) }
      makeFile(in: node)
      try await waitUntil("the supervisor is gone") { events.all.contains(.disconnected) }
      let reasons = Dictionary(uniqueKeysWithValues: events.ends.map { ($0.attempt, $0.reason) })
      let cut = ProcessEnd.shutdown
      #expect(reasons == [1: 0, 2: 0, 3: cut, 4: cut, 5: cut, 6: cut], "\(events.ends)")
    }
  }

  @Test func `a short task that removes its handler and exits with 0 is cut short`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      supervisor.spawn([node.shell(1, "trap 'trap - TERM; exit 0' TERM; echo; sleep 1000 & wait")])
      let task = try await events.pid(of: 1)
      try await waitUntil("the trap is set") { node.text("slots/1/stdout") == "\n" }
      for pid in [try #require(node.supervisorPID), task] { kill(pid, SIGTERM) }
      #expect(try await events.end(of: 1).reason == ProcessEnd.shutdown)
      try await waitUntil("the supervisor is gone") { events.all.contains(.disconnected) }
    }
  }

  @Test func `a success is held back, but the end of its processes is reported first`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let arrival = Mutex(0.0)
      let (supervisor, _) = try Supervisor.connect(directory: node.directory, executable: node.executable) {
        arrival.withLock { $0 = Date().timeIntervalSince1970 }
        events.add($0)
      }
      supervisor.spawn([node.shell(1, "sleep 2")])
      let end = try await events.end(of: 1)
      #expect(end.reason == 0)
      #expect(arrival.withLock { $0 } - Double(end.endedMicros) / 1e6 >= 0.19)
      #expect(events.all.contains(.gone(attempt: 1)))
    }
  }

  @Test func `a task that exits with 0 before the supervisor gets its signal is cut short`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      // The result waits for only half a second, and other tests can occupy all of Swift's threads for longer.
      let (supervisor, _) = try Supervisor.connect(directory: node.directory, executable: node.executable) {
        if $0.contains(.gone(attempt: 1)), let own = node.supervisorPID { kill(own, SIGTERM) }
        events.add($0)
      }
      // Like Python, the task removes its handler before it exits.
      supervisor.spawn([node.shell(1, "trap 'trap - TERM; exit 0' TERM; sleep 5; kill $$; sleep 1000 & wait")]
      )
      #expect(try await events.end(of: 1).reason == ProcessEnd.shutdown)
      try await waitUntil("the supervisor is gone") { events.all.contains(.disconnected) }
    }
  }

  @Test func `a task that is spawned during the shutdown fails with a reason`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      supervisor.spawn([stubbornTask(1, grace: .seconds(100), on: node)])
      try await waitUntil("it has begun") { node.text("slots/1/stdout") == "\n" }
      supervisor.shutdown(graceMax: .seconds(100))
      supervisor.spawn([node.shell(2, "true")])
      #expect(try await events.failure(of: 2).errno == ESHUTDOWN)
      makeFile(in: node)
    }
  }

  @Test func `each task gets its own grace period`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      defer { supervisor.close() }
      supervisor.spawn([
        stubbornTask(1, grace: .milliseconds(50), on: node), stubbornTask(2, grace: .seconds(100), on: node),
      ])
      try await waitUntil("traps are set") { (1...2).allSatisfy { node.text("slots/\($0)/stdout") == "\n" } }
      kill(try #require(node.supervisorPID), SIGTERM)
      #expect(try await events.end(of: 1).exit == .signal(SIGKILL))
      makeFile(in: node)
      #expect(try await events.end(of: 2).exit == .code(0))
    }
  }

  private func stubbornTask(_ attempt: UInt64, grace: Duration, on node: TestNode) -> SpawnRequest {
    var request = node.shell(attempt, "trap '' TERM; echo; \(Self.untilFile)")
    request.grace = grace
    return request
  }

  /// Exits with 0 as soon as the file exists.
  private static let untilFile = "while [ ! -e ../../../go ]; do sleep 0.01; done; exit 0"

  private func makeFile(in node: TestNode) {
    #expect(FileManager.default.createFile(atPath: "\(node.directory)/go", contents: nil))
  }
}
