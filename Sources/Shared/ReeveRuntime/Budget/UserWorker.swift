import DequeModule
import Dispatch
import ReeveModel
import Synchronization

/// Does the work of one user's calls in turn, so that expensive requests delay only their sender.
///
/// The handlers share one thread. Their events go to the core one step at a time, for half of its time at most.
/// Begun requests take precedence over new ones, so that few answers are in memory at once.
package final class UserWorker: TaskExecutor {
  /// Passes events to the core, which then calls `finishStep`.
  typealias Step = @Sendable () -> Void

  /// The worker within `withListThread`.
  @TaskLocal package static var ofList: UserWorker?

  private struct State {
    var steps: Deque<Step> = []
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

  func add(_ step: @escaping Step) { addWork { $0.steps.append(step) } }

  /// Pauses as long as the step has taken in the core. `rest` continues the step before all others.
  func finishStep(after time: TimeSpan, rest: Step?) {
    let start = BootClock.boot() - time
    let end =
      start + state.withLock { $0.coreTime.charge(time + time, at: start, longest: time + Self.pauseMax) }
    let pause = end - BootClock.boot()
    let next: Step = rest ?? { self.advance() }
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
    let next = state.withLock { state -> Step? in
      if state.steps.isEmpty || state.overtakes <= 0, let turn = state.requests.popFirst() {
        state.overtakes = Self.roundsMax * (state.steps.count + 1)
        return {
          turn.fulfill(())
          self.queue.async { self.advance() }
        }
      }
      state.overtakes -= 1
      state.isBusy = !state.steps.isEmpty
      return state.steps.popFirst()
    }
    next?()
  }
}
