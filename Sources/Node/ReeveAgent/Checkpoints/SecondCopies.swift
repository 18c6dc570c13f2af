import ReeveModel
import ReeveNode
import Synchronization

/// Gives the last checkpoint of each attempt a copy on a second node, and tries again until one has taken it.
final class SecondCopies: Sendable {
  /// An attempt whose last checkpoint is only on this node.
  private struct Debt {
    let task: TaskNumber
    var last: Checkpoint
    /// The newest checkpoint of the attempt that another node has.
    var copied: Checkpoint?
    var transfer: Task<Void, Never>?
    /// The pause before the next try.
    var retry: Task<Void, any Error>?
    /// When the transfer began, or when its receiver last took bytes.
    var lastProgress = ContinuousClock.now
    /// The result of the last try, if that has failed.
    var failure: CheckpointCopies.Failure?
    /// `nil`: the attempt is running, so the tries don't end.
    var triesLeft: Int?
  }

  let nodes: CheckpointCopies
  private let debts = Mutex<[AttemptID: Debt]>([:])

  /// How long a task waits for a node that accepts its checkpoint, and for one that has stopped reading it.
  private static let patience = Duration.seconds(30)
  private static let pauseWhileAwaited = Duration.seconds(1)
  private static let pause = Duration.seconds(30)
  private static let pollInterval = Duration.milliseconds(10)
  private static let triesAfterEnd = 10

  init(on nodes: CheckpointCopies) { self.nodes = nodes }

  /// Starts the copy of a new checkpoint. If an earlier one is on its way, this one follows it.
  func add(_ checkpoint: Checkpoint, of task: TaskNumber) {
    debts.withLock { debts in
      debts[checkpoint.attempt, default: Debt(task: task, last: checkpoint)].last = checkpoint
      startTransfer(of: checkpoint.attempt, in: &debts)
    }
  }

  /// Returns when a second node has the attempt's last checkpoint, or when none can be expected to take it soon.
  ///
  /// A transfer that makes progress is awaited for any time. `problem(of:)` tells whether the copy is missing.
  func awaitCopy(of attempt: AttemptID) async {
    let deadline = ContinuousClock.now + Self.patience
    guard let wanted = debts.withLock({ $0[attempt]?.last }) else { return }
    // The last try may be long ago, and a second node may have joined since.
    debts.withLock { startTransfer(of: attempt, in: &$0) }
    while debts.withLock({ keepsWaiting(for: wanted, until: deadline, in: &$0) }) {
      guard (try? await Task.sleep(for: Self.pollInterval)) != nil else { return }
    }
  }

  /// Why the attempt's last checkpoint has no second copy. `nil`: it has one, or its first try is under way.
  func problem(of attempt: AttemptID) -> String? {
    guard let debt = debts.withLock({ $0[attempt] }) else { return nil }
    let isStalled = debt.transfer != nil && ContinuousClock.now - debt.lastProgress >= Self.patience
    let reason = isStalled ? "the other node doesn't answer" : debt.failure?.reason
    return reason.map { "the last checkpoint has no second copy: \($0)" }
  }

  /// Notes that another node has taken bytes of a checkpoint.
  func noteProgress(of checkpoint: Checkpoint) {
    debts.withLock { $0[checkpoint.attempt]?.lastProgress = .now }
  }

  /// Limits the further tries for an attempt that has ended.
  func noteEnd(of attempt: AttemptID) {
    debts.withLock { debts in
      debts[attempt]?.triesLeft = Self.triesAfterEnd
      startTransfer(of: attempt, in: &debts)
    }
  }

  /// Gives up the copy, and waits for the end of a transfer that is under way.
  func giveUp(_ attempt: AttemptID) async {
    let debt = debts.withLock { $0.removeValue(forKey: attempt) }
    debt?.retry?.cancel()
    await debt?.transfer?.value
  }

  /// The tasks whose last checkpoint is on its way to another node.
  var tasksInTransfer: Set<TaskNumber> {
    debts.withLock { Set($0.values.filter { $0.transfer != nil }.map(\.task)) }
  }

  private func keepsWaiting(
    for wanted: Checkpoint,
    until deadline: ContinuousClock.Instant,
    in debts: inout [AttemptID: Debt]
  ) -> Bool {
    guard let debt = debts[wanted.attempt] else { return false }
    if let copied = debt.copied, copied >= wanted { return false }
    let silence = ContinuousClock.now - debt.lastProgress
    guard debt.transfer == nil else { return silence < Self.patience }
    guard debt.failure?.isOnlyNode != true, ContinuousClock.now < deadline else { return false }
    if silence >= Self.pauseWhileAwaited { startTransfer(of: wanted.attempt, in: &debts) }
    return true
  }

  private func startTransfer(of attempt: AttemptID, in debts: inout [AttemptID: Debt]) {
    guard var debt = debts[attempt], debt.transfer == nil else { return }
    debt.retry?.cancel()
    debt.lastProgress = .now
    debt.transfer = Task(name: "checkpoint copy") { [checkpoint = debt.last, task = debt.task] in
      let failure = await nodes.send(checkpoint, of: task)
      self.debts.withLock { endTransfer(of: checkpoint, failure, in: &$0) }
    }
    debts[attempt] = debt
  }

  private func endTransfer(
    of checkpoint: Checkpoint,
    _ failure: CheckpointCopies.Failure?,
    in debts: inout [AttemptID: Debt]
  ) {
    let attempt = checkpoint.attempt
    guard var debt = debts.removeValue(forKey: attempt) else { return }
    debt.transfer = nil
    debt.failure = failure
    if failure == nil { debt.copied = checkpoint }
    guard debt.copied != debt.last, debt.triesLeft != 0 else { return }
    debt.triesLeft = debt.triesLeft.map { $0 - 1 }
    debts[attempt] = debt
    guard debt.last == checkpoint else { return startTransfer(of: attempt, in: &debts) }
    debts[attempt]?.retry = Task(name: "checkpoint copy") {
      try await Task.sleep(for: Self.pause)
      self.debts.withLock { startTransfer(of: attempt, in: &$0) }
    }
  }
}
