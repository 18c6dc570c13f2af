import DequeModule
import Dispatch
import ReeveModel
import Synchronization

/// Events of one user that go to the core together.
protocol CoreStep: Sendable {
  /// Passes the events to the core, which then calls `UserWorker.finishStep`.
  func post()

  /// Appends the events of the following step.
  /// - Returns: `false` if they must stay a step of their own.
  mutating func merge(with next: any CoreStep) -> Bool
}

/// Does the work of one user's calls in turn, so that expensive requests delay only their sender.
///
/// The handlers share one thread. Their events go to the core one step at a time, for half of its time at most.
/// Begun requests take precedence over new ones, so that few answers are in memory at once.
package final class UserWorker: TaskExecutor {
  /// The worker within `withListThread`.
  @TaskLocal package static var ofList: UserWorker?

  private struct State {
    var steps: Deque<any CoreStep> = []
    var requests: Deque<Promise<Void>> = []
    /// The steps that may still overtake the next request.
    var overtakes = 0
    var isBusy = false
    var coreTime = RateLimit(burst: .milliseconds(50))
  }

  /// A new request waits at most until each begun one has made this many steps.
  private static let roundsMax = 16
  /// The heartbeats of the user's frameworks also wait for the pause.
  private static let pauseMax = TimeSpan.seconds(2)

  /// The thread for `onThread`.
  let blockingQueue = DispatchQueue(label: "user blocking")
  private let queue = DispatchQueue(label: "user")
  private let state = Mutex(State())

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }

  func awaitTurn() async {
    let turn = Promise<Void>()
    addWork { $0.requests.append(turn) }
    await turn.value
  }

  /// Waiting steps merge. Otherwise a user could submit only one job in each turn of the core.
  func add(_ step: any CoreStep) {
    addWork { state in
      if let last = state.steps.indices.last, state.steps[last].merge(with: step) { return }
      state.steps.append(step)
    }
  }

  /// Pauses as long as the step has taken in the core. `rest` continues the step before all others.
  func finishStep(after time: TimeSpan, rest: (any CoreStep)?) {
    let start = BootClock.boot() - time
    let end =
      start + state.withLock { $0.coreTime.charge(time + time, at: start, longest: time + Self.pauseMax) }
    let pause = end - BootClock.boot()
    let next: @Sendable () -> Void = { if let rest { rest.post() } else { self.advance() } }
    guard pause > .zero else { return queue.async(execute: next) }
    queue.asyncAfter(deadline: .now() + pause.seconds, execute: next)
  }

  private func addWork(_ change: (inout State) -> Void) {
    let wasBusy = state.withLock { state in
      change(&state)
      return exchange(&state.isBusy, with: true)
    }
    if !wasBusy { queue.async { self.advance() } }
  }

  /// It runs on the handlers' thread, so that the core makes no answers faster than they take them.
  private func advance() {
    let next = state.withLock { state -> (@Sendable () -> Void)? in
      if state.steps.isEmpty || state.overtakes <= 0, let turn = state.requests.popFirst() {
        state.overtakes = Self.roundsMax * (state.steps.count + 1)
        return {
          turn.fulfill(())
          self.queue.async { self.advance() }
        }
      }
      state.overtakes -= 1
      state.isBusy = !state.steps.isEmpty
      guard let step = state.steps.popFirst() else { return nil }
      return { step.post() }
    }
    next?()
  }
}
