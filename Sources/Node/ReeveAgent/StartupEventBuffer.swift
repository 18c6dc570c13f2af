import ReeveNode
import Synchronization

/// Keeps the supervisor's events until the agent can handle them.
final class StartupEventBuffer: Sendable {
  private struct State {
    var waiting: [SupervisorEvent] = []
    var handle: (@Sendable ([SupervisorEvent]) -> Void)?
  }

  private let state = Mutex(State())

  func handle(_ events: [SupervisorEvent]) {
    let handle = state.withLock { state in
      if state.handle == nil { state.waiting += events }
      return state.handle
    }
    handle?(events)
  }

  func open(_ handle: @escaping @Sendable ([SupervisorEvent]) -> Void) {
    // The reader's thread waits for the lock, so later events can't come first.
    state.withLock { state in
      handle(state.waiting)
      state.waiting = []
      state.handle = handle
    }
  }
}
