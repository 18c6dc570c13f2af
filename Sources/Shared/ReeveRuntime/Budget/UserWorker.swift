import DequeModule
import Dispatch
import ReeveModel
import Synchronization

/// Does the work of one user's calls in turn, so that expensive requests delay only their sender.
///
/// The handlers share one thread. Their events go to the core one step at a time, for half of its time at most.
/// Begun requests take precedence over new ones, so that few answers are in memory at once.
/// Submissions join one waiting step, the batch. Otherwise each would need a turn and a write of its own.
package final class UserWorker: TaskExecutor {
  /// Passes events to the core, which then calls `finishStep`.
  typealias Step = @Sendable () -> Void

  /// The worker within `withListThread`.
  @TaskLocal package static var ofList: UserWorker?

  private struct State {
    var steps: Deque<(run: Step, isBatch: Bool)> = []
    var requests: Deque<Promise<Void>> = []
    /// The steps that may still overtake the next request.
    var overtakes = 0
    /// The size of the batch in `steps`. 0: there is none.
    var batchBytes = 0
    var phase = Phase.idle
    /// Whether a call of `advance` is queued or runs.
    var isAdvancing = false
    var coreTime = RateLimit(burst: .milliseconds(50))

    /// While a batch is in the core, new requests fill the next one.
    private var mayBeginRequest: Bool {
      switch phase {
      case .idle: steps.isEmpty || overtakes <= 0
      case .awaitingBatch: steps.allSatisfy(\.isBatch) && batchBytes < UserWorker.batchBytesMax
      case .awaitingStep: false
      }
    }

    mutating func takeNextWork() -> Step? {
      if mayBeginRequest, let turn = requests.popFirst() {
        overtakes = UserWorker.roundsMax * (steps.count + 1)
        return { turn.fulfill(()) }
      }
      guard phase == .idle, let step = steps.popFirst() else {
        isAdvancing = false
        return nil
      }
      overtakes -= 1
      phase = step.isBatch ? .awaitingBatch : .awaitingStep
      if step.isBatch { batchBytes = 0 }
      return step.run
    }
  }

  /// A wait for the core includes the pause after it.
  private enum Phase { case idle, awaitingStep, awaitingBatch }

  /// No request begins beside a batch of this size, because the user's budget doesn't count parsed jobs.
  private static let batchBytesMax = 1 << 20
  /// The core takes about as many small jobs as it has time for in one step.
  private static let batchCountMax = 64
  /// A new request waits at most until each begun one has made this many steps.
  private static let roundsMax = 16
  /// The heartbeats of the user's frameworks also wait for the pause.
  private static let pauseMax = TimeSpan.seconds(2)

  /// The thread for `onThread`.
  let blockingQueue = DispatchQueue(label: "user blocking")
  private let queue = DispatchQueue(label: "user")
  private let state = Mutex(State())

  package init() {}

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }

  package func awaitTurn() async {
    let turn = Promise<Void>()
    update { $0.requests.append(turn) }
    await turn.value
  }

  func add(_ step: @escaping Step) { update { $0.steps.append((step, false)) } }

  /// Counts an addition to the waiting batch. If none waits, `step` becomes the batch.
  func addToBatch(bytes: Int, _ step: @escaping Step) {
    update { state in
      if state.batchBytes == 0 { state.steps.append((step, true)) }
      state.batchBytes += max(bytes, Self.batchBytesMax / Self.batchCountMax)
    }
  }

  /// Pauses as long as the step has taken in the core. `rest` continues the step before all others.
  func finishStep(after time: TimeSpan, rest: Step?) {
    let start = BootClock.boot() - time
    let end =
      start + state.withLock { $0.coreTime.charge(time + time, at: start, longest: time + Self.pauseMax) }
    let pause = end - BootClock.boot()
    let next: Step = rest ?? { self.update { $0.phase = .idle } }
    guard pause > .zero else { return queue.async(execute: next) }
    queue.asyncAfter(deadline: .now() + pause.seconds, execute: next)
  }

  private func update(_ change: (inout State) -> Void) {
    let wasAdvancing = state.withLock { state in
      change(&state)
      return exchange(&state.isAdvancing, with: true)
    }
    if !wasAdvancing { queue.async { self.advance() } }
  }

  /// It runs on the handlers' thread, so that the core makes no answers faster than they take them.
  private func advance() {
    guard let work = state.withLock({ $0.takeNextWork() }) else { return }
    work()
    queue.async { self.advance() }
  }
}
