import Foundation
import ReeveCore
import ReeveModel
import ReeveRuntime
import Synchronization

/// Simulates the tasks of all nodes in a process. It reports their starts, and later their ends.
///
/// One thread waits for the next end. Tasks without a duration end at once.
final class VirtualExecutor: Sendable {
  private let tasks: Mutex<VirtualTasks>
  private let clock: BootClock
  /// Signals an end that is earlier than the one that the thread waits for.
  private let isSooner = MonotonicSemaphore()
  fileprivate let post: @Sendable ([AgentFleet.Event]) -> Void

  /// Ends within this time are reported together.
  private static let batchInterval = TimeSpan.milliseconds(1)

  init(_ tasks: VirtualTasks, clock: BootClock, post: @escaping @Sendable ([AgentFleet.Event]) -> Void) {
    self.tasks = Mutex(tasks)
    self.clock = clock
    self.post = post
    let thread = Thread { [self] in
      while true { endNext() }
    }
    thread.name = "virtual tasks"
    thread.start()
  }

  /// The tasks of one node.
  struct NodeExecutor: Executor {
    let index: Int
    let sharedExecutor: VirtualExecutor

    func spawn(_ spawns: [AgentEffect.Spawn], on node: NodeNumber) { sharedExecutor.start(spawns, at: index) }
    func kill(_ attempt: AttemptID, _ reason: FailureReason, grace: TimeSpan) {
      sharedExecutor.kill(attempt, reason, at: index)
    }
    func warn(_ attempt: AttemptID, _ number: Int32) {}
    func signal(_ attempt: AttemptID, _ signal: TaskSignal) {}
    func resize(_ attempt: AttemptID, to resources: Resources, timeLimit: TimeSpan?) {}
    func answer(_ ticket: UInt64, _ result: Result<Resources, Refusal>) {}
    func save(_ attempt: AttemptID) {
      sharedExecutor.post([AgentFleet.Event(index, .checkpointMade(attempt))])
    }
    func notify(_ messages: [TaskMessage]) {}
    func forget(_ attempts: [AttemptID]) {}
    func fetch(_ item: DataItem, from address: String, for user: String) {}
    func stopFetch(_ name: DataName) {}
    func findShared(_ names: [DataName], for spawn: AgentEffect.Spawn) {}
    func findObjects(_ names: [DataName], for attempt: AttemptID) {}
    func searchStorage(for names: [DataName]) {}
    func drop(_ data: [DataName]) {}
    func perform(_ effect: DriverEffect) {}
    func handOver() {}
  }

  // Events are posted under the lock, so that no end comes before its start.

  private func start(_ spawns: [AgentEffect.Spawn], at index: Int) {
    let now = clock.now()
    var events: [AgentFleet.Event] = []
    events.reserveCapacity(2 * spawns.count)
    let isSooner = tasks.withLock { tasks in
      let previousDeadline = tasks.nextDeadline
      // A span avoids copies of the elements.
      let spawns = spawns.span
      for i in spawns.indices {
        let attempt = spawns[i].attempt
        // The start and the end are reported as for real processes, so that simulated nodes cause the same
        // load.
        events.append(AgentFleet.Event(index, .started(attempt, now.wall)))
        if let member = spawns[i].member, member.rank > 0 {
          tasks.startMember(attempt, of: spawns[i].task, on: index, at: now)
        } else if let end = tasks.start(
          attempt,
          of: spawns[i].task,
          writing: spawns[i].namedOutputs,
          on: index,
          at: now
        ) {
          events.append(AgentFleet.Event(index, .ended(end)))
        }
      }
      post(events)
      return tasks.nextDeadline.map { newDeadline in previousDeadline.map { newDeadline < $0 } ?? true }
        ?? false
    }
    if isSooner { self.isSooner.signal() }
  }

  private func kill(_ attempt: AttemptID, _ reason: FailureReason, at index: Int) {
    tasks.withLock { tasks in
      guard let end = tasks.kill(attempt, reason, at: clock.now().wall) else { return }
      post([AgentFleet.Event(index, .ended(end))])
    }
  }

  /// Forgets the tasks of a failed node, without reporting their ends.
  func lose(_ attempts: [AttemptID]) { tasks.withLock { $0.lose(attempts) } }

  private func endNext() {
    if let next = tasks.withLock({ $0.nextDeadline }) {
      let wait = next + Self.batchInterval - BootClock.boot()
      if wait > .zero { _ = isSooner.wait(for: wait) }
    } else {
      isSooner.wait()
    }
    tasks.withLock { tasks in
      post(tasks.takeEnded(at: clock.now()).map { AgentFleet.Event($0.node, .ended($0.end)) })
    }
  }
}

extension AgentEffect.Spawn {
  /// The paths of the declared outputs without wildcards. Their records cost the master as much as real ones.
  fileprivate var namedOutputs: [String] {
    guard !shared.template.outputs.isEmpty else { return [] }
    return ((try? outputPatterns()) ?? []).filter { !PathPattern.hasWildcard($0) }
  }
}
