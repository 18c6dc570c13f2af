import Dispatch
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// The process that has opened a connection.
struct TaskCaller: Sendable {
  fileprivate let connection: TaskConnectionTable.ID
  fileprivate let process: Int32
}

/// Binds each connection to the node's sockets to one attempt, and closes it when this attempt ends.
///
/// Process IDs, sessions and control groups pass to later tasks, even while a connection waits in the kernel.
/// The user ID of a connection never changes. Therefore only the attempts of this user are compared.
final class TaskCallers: Sendable {
  private struct State {
    var table = TaskConnectionTable(descriptors: fileLimit())
    var handlers: [TaskConnectionTable.ID: Task<Void, Never>] = [:]
    /// A task can send many requests, or make its identification slow. That must delay only its own user.
    var queues: [UInt32?: DispatchQueue] = [:]
    var rates: [UInt32?: RateLimit] = [:]
  }

  private let runningAttempts: LockedDictionary<AttemptID, AttemptMetadata>
  private let state = Mutex(State())

  /// The time in which a process without a task can send a request, and learn why it is rejected.
  private static let strangerSeconds = 2.0
  /// The cost of each connection and request of a user. Otherwise a flood would delay the starts of all tasks.
  private static let turnCost = TimeSpan.microseconds(500)
  /// The ranks of a node can connect at once.
  private static let fullRate = RateLimit(burst: .milliseconds(50))
  /// The limit of connections keeps delays shorter.
  private static let delayMax = TimeSpan.seconds(60)

  init(_ running: LockedDictionary<AttemptID, AttemptMetadata>) { self.runningAttempts = running }

  /// Takes a new connection, without waiting.
  /// - Parameters:
  ///   - process: The process that has opened it.
  ///   - user: The user of this process at that time.
  ///   - reject: Called in place of `serve` if there are too many connections.
  ///   - serve: Serves the connection. It is cancelled when the attempt ends.
  func admit(
    _ process: Int32,
    of user: UInt32,
    reject: @escaping @Sendable () -> Void,
    serve: @escaping @Sendable (TaskCaller) async -> Void
  ) {
    let hasTasks = runningAttempts.all.values.contains { $0.admits(user) }
    guard let id = state.withLock({ $0.table.open(for: hasTasks ? user : nil) }) else { return reject() }
    let queue = queue(of: id.user)
    takeTurn(of: id.user) { [self] in
      let candidates = runningAttempts.all.filter { $0.value.admits(user) }
      let found = hasTasks ? ProcessOrigin(of: process).task(among: candidates.compactMapValues(\.pid)) : nil
      let attempts = found.map { [$0] } ?? candidates.filter { $0.value.hasUnknownProcesses }.map(\.key)
      let caller = TaskCaller(connection: id, process: process)
      if !startHandler(of: caller, among: attempts, found: found, on: queue, serve) { reject() }
    }
  }

  /// Waits until the caller's user may send another request.
  func awaitTurn(of caller: TaskCaller) async {
    await withCheckedContinuation { turn in takeTurn(of: caller.connection.user) { turn.resume() } }
  }

  private func takeTurn(of user: UInt32?, _ work: @escaping @Sendable () -> Void) {
    let delay = state.withLock {
      $0.rates[user, default: Self.fullRate].charge(
        Self.turnCost,
        at: BootClock.boot(),
        longest: Self.delayMax
      )
    }
    guard delay > .zero else { return queue(of: user).async(execute: work) }
    queue(of: user).asyncAfter(deadline: .now() + delay.seconds, execute: work)
  }

  private func queue(of user: UInt32?) -> DispatchQueue {
    state.withLock { state in
      let queue = state.queues[user] ?? FileThreads.newQueue()
      state.queues[user] = queue
      return queue
    }
  }

  /// - Returns: `false` if the attempts have too many connections.
  private func startHandler(
    of caller: TaskCaller,
    among attempts: [AttemptID],
    found: AttemptID?,
    on queue: DispatchQueue,
    _ serve: @escaping @Sendable (TaskCaller) async -> Void
  ) -> Bool {
    let id = caller.connection
    return state.withLock { state in
      // With the lock, `ended` can't miss this connection.
      let attempts = Set(attempts.filter { runningAttempts[$0] != nil })
      guard state.table.identify(id, among: attempts) else {
        state.table.close(id)
        return false
      }
      if let found { _ = state.table.bind(id, to: found) }
      let handler = Task {
        await serve(caller)
        release(id)
      }
      state.handlers[id] = handler
      if attempts.isEmpty { queue.asyncAfter(deadline: .now() + Self.strangerSeconds) { handler.cancel() } }
      return true
    }
  }

  private func release(_ id: TaskConnectionTable.ID) {
    state.withLock { state in
      state.table.close(id)
      state.handlers[id] = nil
    }
  }

  /// Closes the connections of an attempt that has left the running ones.
  func ended(_ attempt: AttemptID) {
    let handlers = state.withLock { state in state.table.end(attempt).compactMap { state.handlers[$0] } }
    for handler in handlers { handler.cancel() }
  }

  /// - Returns: `false` if the requests of the caller's user would take too much memory.
  func reserve(requestBytes: Int, for caller: TaskCaller) -> Bool {
    state.withLock { $0.table.reserve(requestBytes: requestBytes, for: caller.connection) }
  }

  /// Checks that the caller is a process of the attempt that it names.
  /// - Throws: `notFound` if the attempt doesn't run here, `denied` if the caller doesn't belong to it.
  func verify(_ caller: TaskCaller, names name: String) async throws(Refusal) -> (AttemptID, AttemptMetadata)
  {
    guard let attempt = AttemptID(text: name), let metadata = runningAttempts[attempt] else {
      throw Refusal(
        .notFound,
        field: "attempt",
        "attempt \(name.quoted) isn't running on this node",
        hint: "use the value of REEVE_ATTEMPT"
      )
    }
    // Without a control group of the attempt, only the user links a container of an engine to it.
    if metadata.usesEngine, metadata.pid != nil, bind(caller, to: attempt) { return (attempt, metadata) }
    if let task = await task(of: caller, named: attempt) { return task }
    throw Refusal(
      .denied,
      field: "attempt",
      "this process doesn't belong to attempt \(attempt)",
      hint: "send the request from the task's command, or from one of its child processes"
    )
  }

  /// Finds the attempt of a caller. `nil`: the process belongs to none, or not to the named one.
  func task(of caller: TaskCaller, named name: AttemptID? = nil) async -> (AttemptID, AttemptMetadata)? {
    var waiting = state.withLock { $0.table.attempts(of: caller.connection) }
    if let name { waiting.formIntersection([name]) }
    while !waiting.isEmpty, !Task.isCancelled {
      for attempt in waiting {
        let metadata = runningAttempts[attempt]
        if let metadata, metadata.pid == nil { continue }
        waiting.remove(attempt)
        guard let metadata, let pid = metadata.pid, await belongs(caller, toTask: pid) else { continue }
        return bind(caller, to: attempt) ? (attempt, metadata) : nil
      }
      // The first request of an attempt can arrive before the report of its start.
      if !waiting.isEmpty { try? await Task.sleep(for: .milliseconds(5)) }
    }
    return nil
  }

  private func belongs(_ caller: TaskCaller, toTask first: Int32) async -> Bool {
    if state.withLock({ $0.table.isBound(caller.connection) }) { return true }
    return await withCheckedContinuation { answer in
      queue(of: caller.connection.user).async {
        answer.resume(returning: ProcessOrigin(of: caller.process).task(among: [first: first]) != nil)
      }
    }
  }

  private func bind(_ caller: TaskCaller, to attempt: AttemptID) -> Bool {
    state.withLock { $0.table.bind(caller.connection, to: attempt) }
  }
}

extension AttemptMetadata {
  fileprivate var usesEngine: Bool { image.map { DriverSettings.usesEngine($0.driver) } ?? false }

  /// Whether a process may belong to the attempt although its origin doesn't show that.
  fileprivate var hasUnknownProcesses: Bool { pid == nil || usesEngine }

  /// Whether the attempt can have processes of a user. Some drivers run as root.
  fileprivate func admits(_ user: UInt32) -> Bool { user == userID || user == 0 }
}
