import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// The logs and results of a node that wait for their copy on a second node.
///
/// It is only in memory. Whatever it forgets, a review of the node's disk finds again.
final class CopyQueue: FileKeeping {
  /// Each lane is copied on its own, so that a large result holds no log back.
  enum Lane: CaseIterable, Sendable { case outputs, data }

  private struct Waiting {
    var fresh: [KeptItem] = []
    /// Items that a review has found, or that have lost their copy. They give way to fresh ones.
    var backlog: [KeptItem] = []
    /// Items that no keeper has taken. They wait for the next list of keepers.
    var refused: Set<KeptItem> = []
    var pass: (task: Task<Void, Never>, jobs: Set<JobID>)?

    var count: Int { fresh.count + backlog.count + refused.count }
  }

  private struct State {
    var lanes: [Lane: Waiting] = [:]
    /// Whether the disk may have items without a copy that aren't in a lane.
    var needsReview = true
  }

  private let state = Mutex(State())

  /// Limits the memory of a node that has no keeper, or a slow one.
  private static let freshMax = 50_000
  /// Fresh items wait for at most this many older ones.
  private static let passMax = 4_096

  func add(_ attempt: ArchivedAttempt, ended: WallTime, isSilent: Bool) {
    addFresh([isSilent ? .silence(attempt.withoutTaskName) : .output(attempt.withoutTaskName)], to: .outputs)
  }

  func add(_ names: [DataName]) { addFresh(names.filter(\.isWritten).map { .data($0) }, to: .data) }

  private func addFresh(_ items: [KeptItem], to lane: Lane) {
    state.withLock { state in
      guard state.lanes[lane]?.fresh.count ?? 0 < Self.freshMax else { return state.needsReview = true }
      state.lanes[lane, default: Waiting()].fresh += items
    }
  }

  /// Adds older items. Sandboxes need no second copy, and the leader restores those of uploads.
  func addBacklog(_ items: some Sequence<KeptItem>) {
    state.withLock { state in
      for item in items where !item.isSandbox && item.dataName?.isWritten != false {
        state.lanes[item.dataName == nil ? .outputs : .data, default: Waiting()].backlog.append(item)
      }
    }
  }

  /// Leaves all older items to the next review.
  func dropBacklog() {
    state.withLock { state in
      for (lane, waiting) in state.lanes where !waiting.backlog.isEmpty || !waiting.refused.isEmpty {
        state.lanes[lane]?.backlog = []
        state.lanes[lane]?.refused = []
        state.needsReview = true
      }
    }
  }

  func retryRefused() {
    state.withLock { state in
      for (lane, waiting) in state.lanes {
        state.lanes[lane]?.backlog += waiting.refused
        state.lanes[lane]?.refused = []
      }
    }
  }

  var isEmpty: Bool { state.withLock { $0.lanes.values.allSatisfy { $0.count == 0 } } }

  /// The waiting attempts that have printed nothing. The disk doesn't show them.
  var silences: [KeptItem] {
    let waiting = state.withLock { $0.lanes[.outputs] } ?? Waiting()
    return (waiting.fresh + waiting.backlog + Array(waiting.refused)).filter(\.isSilence)
  }

  /// Whether a review is needed, which the caller must then make.
  ///
  /// That is only so when all lanes have worked off their older items, because a review finds those again.
  func takeReview() -> Bool {
    state.withLock { state in
      state.lanes.values.allSatisfy(\.backlog.isEmpty) && exchange(&state.needsReview, with: false)
    }
  }

  func requestReview() { state.withLock { $0.needsReview = true } }

  /// Starts to copy the next items of a lane, unless it is empty or busy.
  /// - Parameters:
  ///   - lane: The lane.
  ///   - copy: Copies items, and returns those that no keeper has taken.
  func startPass(on lane: Lane, _ copy: @escaping @Sendable ([KeptItem]) async -> [KeptItem]) {
    state.withLock { state in
      guard var waiting = state.lanes.removeValue(forKey: lane) else { return }
      defer { state.lanes[lane] = waiting }
      guard waiting.pass == nil, !waiting.fresh.isEmpty || !waiting.backlog.isEmpty else { return }
      let items = exchange(&waiting.fresh, with: []) + waiting.backlog.suffix(Self.passMax)
      waiting.backlog.removeLast(min(waiting.backlog.count, Self.passMax))
      let task = Task(name: "copy files", executorPreference: FileThreads.shared) {
        let refused = await copy(items)
        let hasBacklog = self.state.withLock { state in
          // The disk limits the number of all other items.
          let isCrowded = state.lanes[lane]?.refused.count ?? 0 > Self.freshMax
          state.lanes[lane]?.refused.formUnion(refused.filter { !isCrowded || !$0.isSilence })
          state.lanes[lane]?.pass = nil
          return state.lanes[lane]?.backlog.isEmpty == false
        }
        if hasBacklog, refused.isEmpty { self.startPass(on: lane, copy) }
      }
      waiting.pass = (task, Set(items.map(\.job)))
    }
  }

  @concurrent func forget(_ job: JobID) async {
    let passes = state.withLock { $0.lanes.values.compactMap(\.pass) }.filter { $0.jobs.contains(job) }
    for pass in passes { pass.task.cancel() }
    for pass in passes { await pass.task.value }
    state.withLock { state in
      for (lane, waiting) in state.lanes {
        state.lanes[lane]?.fresh.removeAll { $0.job == job }
        state.lanes[lane]?.backlog.removeAll { $0.job == job }
        state.lanes[lane]?.refused = waiting.refused.filter { $0.job != job }
      }
    }
  }
}
