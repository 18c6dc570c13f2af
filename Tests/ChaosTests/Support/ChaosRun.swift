import Foundation
import ReeveClient
import ReeveCommandClient
import ReeveFaults
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire
import Synchronization

/// A run of a cluster with a workload and faults, determined by a seed.
final class ChaosRun: Sendable {
  let seed: UInt64
  let plan: FaultPlan
  private let cluster: ChaosCluster
  private let client: Client
  private let workload: Workload
  private let watcher: Watcher
  private let log = Mutex(FaultLog())
  private let active = Mutex(0)
  private let clock = BootClock()

  /// Maximum number of faults at the same time.
  private static let activeMax = 3
  /// Maximum number of unfinished tasks. Beyond it, no job is added, so that all tasks can end in time.
  private static let unfinishedMax = 150
  /// A run must start more scripts than this for each fault. With less activity, it proves nothing.
  static let scriptsPerFault = 5
  /// Number of faults that follow each other without waiting for scripts, so that they also hit recoveries.
  private static let burst = 10
  /// Maximum time until all accepted tasks have ended after the last fault.
  static let restMax = Duration.seconds(60)

  init(seed: UInt64, faults: Int, on cluster: ChaosCluster) throws {
    self.seed = seed
    self.cluster = cluster
    plan = FaultPlan(seed: seed, count: faults, on: cluster.store)
    let history = "\(cluster.directory)/history"
    let script = "\(cluster.directory)/task.sh"
    try Workload.scriptText(history: history).write(toFile: script, atomically: true, encoding: .utf8)
    workload = Workload(script: script, seed: seed)
    watcher = Watcher(history)
    client = Client(cluster.address)
  }

  /// Runs everything from the first start to the final record.
  @concurrent func run() async throws -> (record: Record, report: Report) {
    defer { client.close() }
    return try await withThrowingTaskGroup(of: Void.self) { group in
      cluster.keep(in: &group)
      group.addTask { await self.watcher.watch() }
      let began = ContinuousClock.now
      var record = try await live()
      let lasted = ContinuousClock.now - began
      cluster.end()
      try await waitForEnd { !$0.isEtcd }
      cluster.endStore()
      try await waitForEnd(\.isEtcd)
      group.cancelAll()
      record.entries = try entries(&record.wrongAnswers)
      let text = String(
        decoding: FileManager.default.contents(atPath: "\(cluster.directory)/history") ?? Data(),
        as: UTF8.self
      )
      record.history = History(text: text)
      return (record, Report(record, starts: watcher.starts, lasted: lasted))
    }
  }

  private func live() async throws -> Record {
    try await waitUntil("nodes are up") { await client.nodesUp() == Layout.nodes }
    let isOver = Shared(false)
    let jobs = try await withThrowingTaskGroup(of: Int.self) { group in
      group.addTask { try await self.submit { isOver.withLock { $0 } } }
      try await strike()
      isOver.withLock { $0 = true }
      cluster.healAll()
      group.addTask {
        try await Task.sleep(for: Self.restMax)
        throw ChaosError(
          "\(Self.restMax) after the last fault clients still wait for answers: \(self.client.waiting)"
        )
      }
      let jobs = try await group.next() ?? 0
      group.cancelAll()
      return jobs
    }
    let healed = clock.now().wall
    let (shown, isAtRest) = try await client.rest(within: Self.restMax)
    var record = client.told
    record.shown = shown.map(\.journalCounts)
    record.faults = log.withLock { $0 }
    for (role, process) in cluster.roles {
      record.faults.absences[role] = process.absences.map {
        ($0.from.microseconds, ($0.to ?? healed).microseconds)
      }
    }
    if !isAtRest {
      for job in record.shown where job.counts.unfinished > 0 {
        record.wrongAnswers.append("\(Self.restMax) after the last fault job \(job.id) has \(job.counts)")
      }
    }
    if record.acknowledged.count != jobs {
      record.wrongAnswers.append("of \(jobs) jobs \(record.acknowledged.count) were accepted")
    }
    return record
  }

  private func waitForEnd(_ isSelected: (Role) -> Bool) async throws {
    try await waitUntil("roles end after TERM") {
      !cluster.roles.contains { $0.value.pid > 0 && isSelected($0.key) }
    }
  }

  // MARK: The workload

  /// Submits jobs until `isOver`.
  /// - Returns: The number of jobs. All of them were accepted and handled completely.
  @concurrent private func submit(until isOver: @escaping @Sendable () -> Bool) async throws -> Int {
    try await withThrowingDiscardingTaskGroup { group in
      var number = 0
      while !isOver() {
        if let unfinished = await client.unfinished(), unfinished < Self.unfinishedMax {
          let job = workload.job(number)
          number += 1
          group.addTask { try await self.client.carry(job) }
        }
        try await Task.sleep(for: .milliseconds(250))
      }
      return number
    }
  }

  // MARK: Faults

  private func strike() async throws {
    try await withThrowingDiscardingTaskGroup { group in
      for (number, step) in zip(1..., plan.steps) {
        // A busy machine recovers slowly, and the faults would leave it no time for work.
        if number.isMultiple(of: Self.burst) || number == plan.steps.count {
          try await waitUntil("scripts start") { watcher.starts.count > Self.scriptsPerFault * number }
        }
        try await Task.sleep(for: .milliseconds(step.wait))
        if step.fault.isAlone {
          try await waitUntil("all faults end") { active.withLock { $0 == 0 } }
          // Waits so that the effects of this fault and of earlier ones aren't confused.
          try await Task.sleep(for: .seconds(4))
          try await apply(step.fault)
          try await Task.sleep(for: .seconds(3))
        } else {
          try await waitUntil("a fault ends") { active.withLock { $0 < Self.activeMax } }
          active.withLock { $0 += 1 }
          group.addTask {
            try await self.apply(step.fault)
            self.active.withLock { $0 -= 1 }
          }
        }
      }
    }
  }

  @concurrent private func apply(_ fault: Fault) async throws {
    let from = clock.now().wall.microseconds
    cluster.begin(fault)
    // All scripts are dead after `killMachine`, so the number of lines is final.
    let lines = fault == .killMachine ? watcher.lines : 0
    try await Task.sleep(for: .milliseconds(fault.length))
    cluster.heal(fault)
    let to = clock.now().wall.microseconds
    log.withLock { $0.entries.append(FaultLog.Entry(fault: fault, from: from, to: to, lines: lines)) }
  }

  // MARK: Results

  /// Reads the entries of the journal. If masters have copies, each must be a prefix of the longest one.
  private func entries(_ flaws: inout [String]) throws -> [(entry: JournalEntry, at: Int64)] {
    let copies = try cluster.journals.map(payloads).sorted { $0.count < $1.count }
    let longest = copies.last ?? []
    for copy in copies where !longest.starts(with: copy) {
      let position = zip(copy, longest).prefix { $0 == $1 }.count + 1
      flaws.append("the masters' journals differ from position \(position) on")
    }
    return try longest.flatMap { payload in
      let (group, at) = try decodeGroup(payload)
      return group.map { ($0, at.microseconds) }
    }
  }

  private func payloads(in directory: String) throws -> [[UInt8]] {
    let text = try String(contentsOfFile: "\(directory)/cluster", encoding: .utf8)
    guard let id = UInt128(text.trimmingCharacters(in: .whitespacesAndNewlines), radix: 16) else {
      throw ChaosError("the cluster's id is \(text)")
    }
    let journal = try FileJournal(
      under: FileLease(taking: directory),
      warn: { _ in },
      expecting: JournalExpectation(cluster: id)
    )
    var payloads: [[UInt8]] = []
    try journal.replay { payloads.append($1) }
    return payloads
  }
}

func waitUntil(_ what: String, _ condition: () async -> Bool) async throws {
  // The limit is long because the machine may be busy with other tests.
  let limit = Duration.seconds(120)
  let deadline = ContinuousClock.now + limit
  while await !condition() {
    guard ContinuousClock.now < deadline else { throw ChaosError("not within \(limit): \(what)") }
    try await Task.sleep(for: .milliseconds(20))
  }
}
