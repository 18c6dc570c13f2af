import HeapModule
package import ReeveModel

/// Simulates the run time and the result of attempts on virtual nodes.
///
/// Both depend only on the seed and the attempt, not on the node.
package struct VirtualTasks: Sendable {
  private let runTimes: RunTimes
  /// The fraction of attempts that exit with code 1.
  private let failureRate: Double
  private let seed: UInt64
  private var running: [AttemptID: VirtualTask] = [:]
  /// The ends of all running attempts. Killed attempts stay until they are due, or until most entries are
  /// outdated.
  private var ends = Heap<VirtualTaskEnd>()

  /// The result of an attempt, with the index of its node.
  package struct Ended: Hashable, Sendable {
    package var node: Int
    package var end: TaskEnd
  }

  private struct VirtualTask: Sendable {
    let node: Int
    let task: TaskNumber
    let started: WallTime
    let fails: Bool
    var paths: [String] = []
  }

  private struct VirtualTaskEnd: Comparable, Sendable {
    let due: Instant
    let attempt: AttemptID

    static func < (a: VirtualTaskEnd, b: VirtualTaskEnd) -> Bool { (a.due, a.attempt) < (b.due, b.attempt) }
  }

  package init(_ runTimes: RunTimes, failureRate: Double = 0, seed: UInt64 = 1) {
    self.runTimes = runTimes
    self.failureRate = failureRate
    // The seed is mixed. Otherwise adjacent seeds would draw the same numbers for adjacent attempts.
    var seedMixer = SeededRandom(seed)
    self.seed = seedMixer.next()
  }

  package var count: Int { running.count }

  /// The time of the next end. It may belong to a killed attempt.
  package var nextDeadline: Instant? { ends.min?.due }

  /// Starts an attempt. If it succeeds, it reports files at `paths`, with the same content in each attempt.
  /// - Returns: its result if it takes no time. `nil`: it runs.
  package mutating func start(
    _ attempt: AttemptID,
    of task: TaskNumber,
    writing paths: [String] = [],
    on node: Int,
    at now: Now
  )
    -> TaskEnd?
  {
    var random = SeededRandom(seed &+ attempt.rawValue)
    let time = runTimes.draw(&random)
    let row = VirtualTask(
      node: node,
      task: task,
      started: now.wall,
      fails: random.fraction() < failureRate,
      paths: paths
    )
    guard time > .zero else { return Self.end(of: attempt, row, at: now.wall) }
    running[attempt] = row
    ends.insert(VirtualTaskEnd(due: now.boot + time, attempt: attempt))
    return nil
  }

  /// Starts a further member of a gang. It runs until it is killed, because the first one has the command.
  package mutating func startMember(_ attempt: AttemptID, of task: TaskNumber, on node: Int, at now: Now) {
    running[attempt] = VirtualTask(node: node, task: task, started: now.wall, fails: false)
  }

  /// Ends an attempt at once, as a program would that obeys SIGTERM.
  /// - Returns: its result. `nil`: it has ended before.
  package mutating func kill(_ attempt: AttemptID, _ reason: FailureReason, at wall: WallTime) -> TaskEnd? {
    guard let row = remove(attempt) else { return nil }
    var end = Self.end(of: attempt, row, at: wall)
    end.reason = reason
    end.status = -Self.terminationSignal
    end.detail = TaskEnd.Detail()
    return end
  }

  /// Removes the attempts of a lost node. They have no result.
  package mutating func lose(_ attempts: [AttemptID]) {
    for attempt in attempts { remove(attempt) }
  }

  @discardableResult private mutating func remove(_ attempt: AttemptID) -> VirtualTask? {
    guard let row = running.removeValue(forKey: attempt) else { return nil }
    if ends.count > 2 * running.count + 64 {
      ends = Heap(ends.unordered.filter { running[$0.attempt] != nil })
    }
    return row
  }

  /// Removes and returns the attempts that have ended, in the order of their ends.
  package mutating func takeEnded(at now: Now) -> [Ended] {
    var endedAttempts: [Ended] = []
    while let first = ends.min, first.due <= now.boot {
      ends.removeMin()
      guard let row = running.removeValue(forKey: first.attempt) else { continue }
      endedAttempts.append(Ended(node: row.node, end: Self.end(of: first.attempt, row, at: now.wall)))
    }
    return endedAttempts
  }

  /// The number of SIGTERM.
  private static let terminationSignal: Int32 = 15

  private static func end(of attempt: AttemptID, _ row: VirtualTask, at wall: WallTime) -> TaskEnd {
    var outputs = TaskOutputs()
    outputs.set(files: row.paths.map { WrittenFile(path: $0, origin: attempt, digest: StableHash($0).value) })
    return TaskEnd(
      attempt: attempt,
      task: row.task,
      reason: row.fails ? .exitCode : .none,
      status: row.fails ? 1 : 0,
      started: row.started,
      ended: wall,
      detail: row.fails ? TaskEnd.Detail() : outputs.isEmpty ? nil : TaskEnd.Detail(outputs: outputs)
    )
  }
}
