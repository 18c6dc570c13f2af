import Foundation
import ReeveAPI
import ReeveClient
import ReeveFramework

/// Counts the words of a text with map-reduce, and runs as many tasks as the cluster offers room for.
///
/// Each map task counts one piece of the text. Each reduce task adds up the counts for a range of initial letters.
/// All state is in `directory`, so a restarted program skips the pieces that already have an output file.
struct WordCount: Sendable {
  let directory: URL
  let options: FrameworkOptions
  /// The time that each task waits before its work, so that you can watch the run.
  let pauseSeconds: Double
  /// The resources of each task. They are small, so that tasks fit on nearly full nodes.
  let shape = Resources(cpus: 1, memoryBytes: 32 << 20)

  private static let pieceBytes = 64 << 10
  private static let reduces = ["a-d", "e-h", "i-l", "m-p", "q-t", "u-z"]

  struct Outcome {
    var counts: [String: Int]
    var tasks: Int
    /// The highest number of tasks that were started and had not ended.
    var mostRunning: Int
  }

  func run(over text: String) async throws -> Outcome {
    let pieces = try writePieces(of: text)
    return try await Framework.with(options) { framework in
      let run = TaskRun(framework, shape: shape, log: try TaskLog(directory.appending(path: "tasks")))
      let maps = pieces.map { piece in
        Work(id: piece, command: mapCommand(piece), output: directory.appending(path: "\(piece).count"))
      }
      try await run.finish(maps)
      let reduces = Self.reduces.enumerated().map { i, letters in
        Work(
          id: "reduce-\(i)",
          command: reduceCommand(letters, pieces, "reduce-\(i)"),
          output: directory.appending(path: "reduce-\(i).count")
        )
      }
      try await run.finish(reduces)
      // Failed tasks were repeated, so they don't count.
      try await framework.tearDown(as: .completed)
      return Outcome(
        counts: try readCounts(reduces.map(\.output)),
        tasks: await run.started,
        mostRunning: await run.mostRunning
      )
    }
  }

  /// Splits the text at whitespace. Existing files are kept, so that a restarted program has the same pieces.
  private func writePieces(of text: String) throws -> [String] {
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    var names: [String] = []
    var rest = Substring(text)
    while !rest.isEmpty {
      let limit = rest.utf8.index(rest.startIndex, offsetBy: Self.pieceBytes, limitedBy: rest.endIndex)
      let end = limit.flatMap { rest[$0...].firstIndex(where: \.isWhitespace) } ?? rest.endIndex
      let name = "map-\(names.count)"
      let file = directory.appending(path: name)
      if !FileManager.default.fileExists(atPath: file.path) {
        try Data(rest[..<end].utf8).write(to: file, options: .atomic)
      }
      names.append(name)
      rest = rest[end...]
    }
    return names
  }

  private func mapCommand(_ piece: String) -> [String] {
    shell(
      "LC_ALL=C tr -cs 'A-Za-z' '\\n' <\"$0/\(piece)\" | tr A-Z a-z | grep . | sort | uniq -c",
      into: "\(piece).count"
    )
  }

  private func reduceCommand(_ letters: String, _ pieces: [String], _ name: String) -> [String] {
    shell(
      "cd \"$0\" && cat map-*.count | awk '$2 ~ /^[\(letters)]/ { n[$2] += $1 } END { for (w in n) print n[w], w }'",
      into: "\(name).count"
    )
  }

  /// Writes to a temporary file and renames it, so that a killed task leaves no partial output.
  private func shell(_ script: String, into output: String) -> [String] {
    let whole = "set -e; part=\"$0/\(output).$$\"; { \(script); } >\"$part\"; mv \"$part\" \"$0/\(output)\""
    return ["sh", "-c", "sleep \(pauseSeconds); \(whole)", directory.path]
  }

  private func readCounts(_ files: [URL]) throws -> [String: Int] {
    var counts: [String: Int] = [:]
    for file in files {
      for line in try String(contentsOf: file, encoding: .utf8).split(separator: "\n") {
        let parts = line.split(separator: " ")
        if parts.count == 2, let count = Int(parts[0]) { counts[String(parts[1])] = count }
      }
    }
    return counts
  }
}

/// A command that is retried until its output file exists.
struct Work: Sendable {
  let id: String
  let command: [String]
  let output: URL
  var isDone: Bool { FileManager.default.fileExists(atPath: output.path) }
}

/// A file with the ids of all submitted tasks. The framework reads it after a crash.
final class TaskLog {
  private let file: FileHandle
  /// The number of tasks for each `Work`, by its id.
  private var counts: [String: Int] = [:]

  init(_ url: URL) throws {
    if !FileManager.default.fileExists(atPath: url.path) { try Data().write(to: url) }
    // A crash can truncate the last line. Its task was never started.
    for line in try String(contentsOf: url, encoding: .utf8).split(separator: "\n") {
      if let dot = line.lastIndex(of: "."), let n = Int(line[line.index(after: dot)...]) {
        counts[String(line[..<dot]), default: 0] = max(n, counts[String(line[..<dot])] ?? 0)
      }
    }
    file = try FileHandle(forWritingTo: url)
    try file.seekToEnd()
  }

  func lastTask(of work: String) -> String? { counts[work].map { "\(work).\($0)" } }

  func newTask(of work: String) throws -> String {
    counts[work, default: 0] += 1
    let id = "\(work).\(counts[work] ?? 1)"
    try file.write(contentsOf: Data("\(id)\n".utf8))
    return id
  }
}

/// Runs work as tasks on the offers of the master.
actor TaskRun {
  private let framework: Framework
  private let shape: Resources
  private let log: TaskLog
  private(set) var started = 0
  private(set) var mostRunning = 0
  private var waiting: [Work] = []
  /// The work of unfinished tasks, by task id.
  private var running: [String: Work] = [:]
  /// The number of tries in this process, by the id of the work.
  private var tries: [String: Int] = [:]
  private var failure: WorkFailed?

  struct WorkFailed: Error, CustomStringConvertible {
    let description: String
  }

  init(_ framework: Framework, shape: Resources, log: TaskLog) {
    self.framework = framework
    self.shape = shape
    self.log = log
  }

  /// Returns when all work is done.
  func finish(_ work: [Work]) async throws {
    for work in work where !work.isDone {
      // A task from before a restart may still run. Ask the master for its state before starting another.
      if let id = log.lastTask(of: work.id) { running[id] = work } else { waiting.append(work) }
    }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await self.takeOffers() }
      group.addTask { try await self.hearUpdates() }
      group.addTask { try await self.leaveNodes() }
      if !running.isEmpty { try await framework.reconcile(Array(running.keys)) }
      try await demand()
      defer { group.cancelAll() }
      while !isFinished {
        if let failure { throw failure }
        try await Task.sleep(for: .milliseconds(5))
      }
    }
  }

  private var isFinished: Bool { waiting.isEmpty && running.isEmpty }

  private func demand() async throws {
    try await framework.demand([Demand(resources: shape, count: waiting.count)])
  }

  private func takeOffers() async throws {
    for await offers in framework.offers {
      for offer in offers {
        let batch = try takeWaiting(Int(offer.count))
        guard !batch.isEmpty else {
          try? await framework.decline([offer])
          continue
        }
        do {
          try await framework.accept(
            [offer],
            batch.map { TaskSpec(id: $0.id, command: $0.work.command) }
          )
        } catch let error as ClusterError where error.code == "conflict" {
          // The offer is no longer valid.
          giveBack(batch.map(\.id))
        }
      }
    }
  }

  /// Takes waiting work and logs its new task ids. The log is written before the tasks start.
  private func takeWaiting(_ most: Int) throws -> [(id: String, work: Work)] {
    let batch = waiting.prefix(most)
    waiting.removeFirst(batch.count)
    started += batch.count
    return try batch.map { work in
      tries[work.id, default: 0] += 1
      let id = try log.newTask(of: work.id)
      running[id] = work
      mostRunning = max(mostRunning, running.count)
      return (id, work)
    }
  }

  private func giveBack(_ ids: [String]) {
    for id in ids { if let work = running.removeValue(forKey: id) { waiting.append(work) } }
  }

  /// Kills tasks that the cluster is going to stop, so that their work starts elsewhere at once.
  private func leaveNodes() async throws {
    for await offers in framework.inverseOffers {
      for offer in offers where offer.hasTimeLeft && offer.reason != .maintenance {
        try await framework.kill(offer.taskIds)
      }
    }
  }

  private func hearUpdates() async throws {
    for await updates in framework.updates {
      for update in updates where update.hasEnded || update.state == .unspecified {
        try await ended(update)
      }
    }
  }

  private func ended(_ update: TaskUpdate) async throws {
    guard let work = running.removeValue(forKey: update.taskID), !work.isDone else { return }
    if update.state == .cancelled { tries[work.id]? -= 1 }
    if tries[work.id] ?? 0 >= 3 {
      failure = WorkFailed(description: "\(work.id) failed three times: \(update.reason) on \(update.node)")
    }
    waiting.append(work)
    try await demand()
  }
}
