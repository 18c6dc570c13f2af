import Foundation
import ReeveFaults
import Testing

/// Runs a cluster of real processes under random faults.
///
/// `REEVE_CHAOS_SEED` and `REEVE_CHAOS_FAULTS` set the seed and the number of faults. `REEVE_CHAOS_STORE`
/// chooses the store of the masters. The processes behave a little differently each time, but a failing seed
/// usually fails again.
@Suite("Chaos", .serialized, .timeLimit(.minutes(120))) struct ChaosTests {
  private static let seed: UInt64 = 81_423
  private static let faults = 60

  private static func setting<N: FixedWidthInteger>(_ name: String, _ standard: N) -> N {
    ProcessInfo.processInfo.environment[name].flatMap { N($0) } ?? standard
  }

  private static let stores = Store.allCases.filter { store in
    ProcessInfo.processInfo.environment["REEVE_CHAOS_STORE"].map { $0 == store.rawValue } ?? true
  }

  @Test(arguments: stores)
  func `every invariant holds while processes and connections fail`(store: Store) async throws {
    let seed = Self.setting("REEVE_CHAOS_SEED", Self.seed)
    let faults = Self.setting("REEVE_CHAOS_FAULTS", Self.faults)
    let again =
      "REEVE_CHAOS_SEED=\(seed) REEVE_CHAOS_FAULTS=\(faults) REEVE_CHAOS_STORE=\(store) Scripts/test --optimised --filter ChaosTests"
    print("chaos: \(again)")
    try await ChaosCluster.run(store) { cluster in
      let run = try ChaosRun(seed: seed, faults: faults, on: cluster)
      do {
        let (record, report) = try await run.run()
        print("chaos on \(store): \(report.text)")
        for finding in report.findings { Issue.record("\(finding)") }
        #expect(report.count == faults && report.tasksStarted > ChaosRun.scriptsPerFault * faults)
        if !report.findings.isEmpty {
          attach(record, run, again)
          cluster.attachLogs()
        }
      } catch {
        attach(nil, run, again)
        throw error
      }
    }
  }

  /// A server that shuts down waits for its open answers and connections. Here a stopped core gives no
  /// answer, and a connection that was cut off never closes.
  @Test func `a role ends on SIGTERM, whatever its clients do`() async throws {
    try await ChaosCluster.run { cluster in
      try await withThrowingTaskGroup(of: Void.self) { group in
        cluster.keep(in: &group)
        let client = Client(cluster.address)
        defer { client.close() }
        try await waitUntil("nodes are up") { await client.nodesUp() == Layout.nodes }
        let isOver = Shared(false)
        for _ in 0..<8 {
          group.addTask {
            while !isOver.withLock({ $0 }), !Task.isCancelled { _ = await client.unfinished() }
          }
        }
        for role in Layout.roles(.files) + [.master, .master] {
          let process = try #require(cluster.roles[role])
          try await waitUntil("\(role) is there") { process.pid > 0 }
          let silent = cluster.connect(to: role)
          defer { silent.map { _ = close($0) } }
          for line in Layout.lines(.files) where line != .clientToMaster {
            cluster.begin(.cut(line, .mute, 0))
          }
          // A role that has just started has no clients yet.
          try await Task.sleep(for: .milliseconds(300))
          let pid = process.pid
          process.send(SIGTERM)
          try await waitUntil("\(role) has ended") { process.pid != pid }
        }
        isOver.withLock { $0 = true }
        cluster.end()
        try await group.waitForAll()
      }
    }
  }

  /// A client must not wait forever for the first message on a stream.
  @Test func `a connection that is silent from the start is given up`() async throws {
    try await ChaosCluster.run { cluster in
      try await withThrowingTaskGroup(of: Void.self) { group in
        cluster.keep(in: &group)
        let client = Client(cluster.address)
        defer { client.close() }
        try await waitUntil("nodes are up") { await client.nodesUp() == Layout.nodes }
        let cuts: [Fault] = [.cut(.nodeToRack(0), .swallow, 0), .cut(.rackToMaster(1), .swallow, 0)]
        for cut in cuts { cluster.begin(cut) }
        try await waitUntil("both roles notice the silence") {
          [Role.node(0), .rack(1)].allSatisfy { cluster.log(of: $0).contains("silent for") }
        }
        // They open new connections, which are silent, too.
        try await Task.sleep(for: .seconds(3))
        for cut in cuts { cluster.heal(cut) }
        try await waitUntil("nodes are up again") { await client.nodesUp() == Layout.nodes }
        cluster.end()
        try await group.waitForAll()
      }
    }
  }

  private func attach(_ record: Record?, _ run: ChaosRun, _ again: String) {
    print("chaos: run it again with: \(again)")
    let plan = run.plan.steps.enumerated().map { "\($0 + 1): after \($1.wait) ms \($1.fault)" }
    Attachment.record(plan.joined(separator: "\n"), named: "plan")
    if let record {
      let log = record.faults.entries.map { "\($0.from) to \($0.to): \($0.fault)" }
      Attachment.record(log.joined(separator: "\n"), named: "faults")
      let entries = record.entries.map { "\($0.at): \($0.entry)" }
      Attachment.record(entries.joined(separator: "\n"), named: "journal")
    }
  }
}
