import Foundation
import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveSimulation
import Synchronization

extension BenchCluster {
  /// Runs `body` with a new cluster, and then compares the journal with the answers that clients got.
  static func audited(
    _ setting: BenchSetting,
    _ scenario: String,
    _ report: @Sendable (Figure) -> Void,
    body: @escaping @Sendable (BenchCluster) async throws -> Void
  ) async throws {
    try await audited(
      scenario,
      report,
      start: { (try await BenchCluster(setting, directory: $0), ()) },
      body: { cluster, _ in try await body(cluster) }
    )
  }

  /// Runs `body` with a cluster that `start` creates, and then checks it.
  ///
  /// If there is a problem, the files of the cluster are kept. `review` adds checks of the journal.
  static func audited<More: Sendable>(
    _ scenario: String,
    _ report: @Sendable (Figure) -> Void,
    start: @Sendable (_ directory: String) async throws -> (BenchCluster, More),
    body: @escaping @Sendable (BenchCluster, More) async throws -> Void,
    review: (JournalArchive) throws -> Void = { _ in }
  ) async throws {
    let directory = try TemporaryDirectory(scenario)
    var isKept = false
    defer { if !isKept { directory.remove() } }
    let (cluster, companion) = try await start(directory.path)
    let record = JournalArchive(of: cluster.masterDirectory, in: "\(directory.path)/record")
    var flaws: [String] = []
    do { try await cluster.withStallCheck(scenario) { try await body(cluster, companion) } } catch {
      flaws.append("\(error)")
    }
    cluster.end()
    await record.finish()
    try Task.checkCancellation()
    let begin = ContinuousClock.now
    var audit = RecordAudit()
    do { try record.read { for entry in $0 { audit.checkEntry(entry) } } } catch { flaws.append("\(error)") }
    cluster.observations.close(&audit)
    flaws += audit.findings
    do { if flaws.isEmpty { try review(record) } } catch { flaws.append("\(error)") }
    guard flaws.isEmpty else {
      isKept = true
      throw Refusal(
        .conflict,
        "\(scenario): \(flaws.joined(separator: "; "))",
        hint: "the files of the cluster are kept in \(directory.path)"
      )
    }
    report(Figure("\(scenario).audited", Double(audit.taskCount), "tasks"))
    report(Figure("\(scenario).audit", (ContinuousClock.now - begin).seconds, "s"))
  }

  private static let timeout = Duration.seconds(60)

  /// Runs `body`, and throws if unfinished tasks make no progress for a minute.
  private func withStallCheck(_ scenario: String, _ body: @escaping @Sendable () async throws -> Void)
    async throws
  {
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await body() }
      group.addTask { try await followProgress(of: scenario) }
      defer { group.cancelAll() }
      try await group.next()
    }
  }

  /// Shows the progress on standard error, and throws when there is none.
  private func followProgress(of scenario: String) async throws {
    var last = Reeve_Api_V1_TaskCounts()
    var since = ContinuousClock.now
    var state = ""
    // Without tasks, a scenario may be preparing. But its clients can hang, too.
    while ContinuousClock.now - since < Self.timeout * (last.unfinished > 0 ? 1 : 3) {
      try await Task.sleep(for: .seconds(10))
      do {
        let counts = try await client.overview().taskCounts
        if (counts.ended, counts.total) != (last.ended, last.total) {
          last = counts
          since = .now
        }
        state = "\(counts.ended) of \(counts.total) tasks have ended, and \(counts.running) are running"
      } catch { state = "the master doesn't answer: \(error)" }
      try Task.checkCancellation()
      try? FileHandle.standardError.write(contentsOf: Data("\(scenario): \(state)\n".utf8))
    }
    let path = "\(directory)/stall.txt"
    for view in [["ps", "--state", "pending"], ["frameworks"], ["users"], ["racks"], ["nodes"]] {
      try Program(["/usr/bin/env", "timeout", "10", executable] + view, variables: variables, log: path)
        .wait()
    }
    throw Refusal(.unavailable, "no progress for \(Self.timeout): \(state) (see \(path))")
  }
}

/// The answers that clients got: accepted jobs, and how they ended.
final class ClientObservations: Sendable {
  private struct ReceivedAnswers {
    var acknowledged: [JobID: Int] = [:]
    var latest: [String] = []
    var shown: [Reeve_Api_V1_Job] = []
  }

  private let received = Mutex(ReceivedAnswers())

  func recordAnswer(_ answer: Submitted) {
    received.withLock { receivedAnswers in
      receivedAnswers.acknowledged[answer.id] = answer.tasks
      receivedAnswers.latest = receivedAnswers.latest.suffix(ClientLoad.jobsPerQuery - 1) + [answer.id.text]
    }
  }

  /// The IDs of the jobs that were acknowledged last.
  var latest: [String] { received.withLock { $0.latest } }

  func recordAnswer(_ ends: [Reeve_Api_V1_Job]) { received.withLock { $0.shown += ends } }

  /// Compares a journal with these answers.
  fileprivate func close(_ audit: inout RecordAudit) {
    let receivedAnswers = received.withLock { $0 }
    audit.close(acknowledged: receivedAnswers.acknowledged, shown: receivedAnswers.shown.map(\.journalCounts))
  }
}

/// Keeps the whole journal of the masters, including the parts that they trim.
///
/// Each segment gets a second name (a hard link).
final class JournalArchive: Sendable {
  private let directory: String
  private let source: String
  private let copying: Task<Void, Never>
  /// The pause between two passes. A segment exists for much longer, because it is deleted only after two
  /// snapshots.
  private static let pause = Duration.milliseconds(100)

  init(of source: String, in directory: String) {
    self.source = source
    self.directory = directory
    copying = Task { @concurrent in
      while !Task.isCancelled {
        Self.link(from: source, to: directory)
        try? await Task.sleep(for: Self.pause)
      }
    }
  }

  /// Adds the last segments. Call this when no master is writing.
  func finish() async {
    copying.cancel()
    await copying.value
    Self.link(from: source, to: directory)
    Glibc.link("\(source)/cluster", "\(directory)/cluster")
  }

  /// Passes the entries of each turn to `body`. Call `finish` before.
  func read(_ body: ([JournalEntry]) throws -> Void) throws { try readWholeJournal(in: directory, body) }

  private static func link(from source: String, to directory: String) {
    for path in [directory, "\(directory)/journal"] { mkdir(path, 0o700) }
    let names = (try? FileManager.default.contentsOfDirectory(atPath: "\(source)/journal")) ?? []
    for name in names where name.hasSuffix(".segment") {
      let oldPath = "\(source)/journal/\(name)"
      let newPath = "\(directory)/journal/\(name)"
      // A segment that was too short for its first entry has been replaced under the same name.
      if inode(newPath) != inode(oldPath) { unlink(newPath) }
      Glibc.link(oldPath, newPath)
    }
  }

  /// Returns the inode number. `nil`: there is no such file.
  private static func inode(_ path: String) -> Int? {
    (try? FileManager.default.attributesOfItem(atPath: path))?[.systemFileNumber] as? Int
  }
}
