import Foundation
import Metrics
public import ReeveModel
public import Synchronization

/// Runs a core on its own thread. Each turn takes a batch of events and performs the effects.
///
/// The core is a local variable of the loop, so no other thread can access it.
@usableFromInline package final class CoreLoop<C: Core>: Sendable {
  /// Events of one user. `finish` gets those that are left after a turn, and the time that the others took.
  @usableFromInline typealias UserStep = (
    events: ArraySlice<C.Event>, finish: @Sendable (ArraySlice<C.Event>, TimeSpan) -> Void
  )

  @usableFromInline package let mailbox = Mailbox<C.Event>()
  @usableFromInline let questions = Mutex<[C.Event]>([])
  /// At most one step of each user.
  @usableFromInline let steps = Mutex<[UserStep]>([])
  @usableFromInline let readers = Mutex<[@Sendable (C, Now) -> Void]>([])
  @usableFromInline let stopping = Atomic<Bool>(false)
  @usableFromInline let turns = Atomic<Int>(0)
  @usableFromInline let clock: BootClock

  /// The time after which a turn ends, so that one large request can't block the others.
  @usableFromInline static var turnMax: TimeSpan { .milliseconds(2) }
  /// The time after which a turn with queries ends. It is shorter, because more queries may be waiting.
  @usableFromInline static var queryTurnMax: TimeSpan { .milliseconds(1) }

  package init(clock: BootClock) { self.clock = clock }

  /// Starts the thread.
  ///
  /// - Parameters:
  ///   - name: The name of the thread, also for the metrics.
  ///   - core: The core, which the thread owns from now on.
  ///   - perform: Performs the effects of a turn on this thread. The core decides nothing meanwhile, so it
  ///     must be fast.
  @inlinable package func start(
    _ name: String,
    core: sending C,
    perform: @escaping @Sendable ([C.Effect]) -> Void
  ) {
    // Transfers the core to its thread.
    let handover = Mutex<C?>(core)
    let times = TurnTimes(name)
    startThread(name) { [self] in
      guard let core = handover.withLock({ $0.take() }) else { return }
      run(core, times, perform: perform)
    }
  }

  @inlinable package func post(_ event: C.Event) { mailbox.post(event) }
  @inlinable package func post(_ events: [C.Event]) { mailbox.post(events) }

  /// Posts the events of a user, in their order and at the pace of the user's worker.
  package func post(_ events: [C.Event], by worker: UserWorker) {
    if let step = step(with: events[...], of: worker) { worker.add(step) }
  }

  private func step(with events: ArraySlice<C.Event>, of worker: UserWorker) -> UserWorker.Step? {
    guard !events.isEmpty else { return nil }
    return { [self] in
      let next: UserStep = (events, { worker.finishStep(after: $1, rest: self.step(with: $0, of: worker)) })
      steps.withLock { $0.append(next) }
      mailbox.wake()
    }
  }

  /// Posts a query, which changes nothing. The next turn answers it before all other events.
  @inlinable package func ask(_ question: C.Event) {
    let wasEmpty = questions.withLock { questions in
      questions.append(question)
      return questions.count == 1
    }
    if wasEmpty { mailbox.wake() }
  }

  /// Takes a value from the core after its next turn. The core decides nothing meanwhile, so `body` must be fast.
  package func read<Value: Sendable>(_ body: @escaping @Sendable (C, Now) -> Value) async -> Value {
    let reply = Promise<Value>()
    readers.withLock { $0.append { reply.fulfill(body($0, $1)) } }
    mailbox.wake()
    return await reply.value
  }

  /// Wakes the loop and returns the number of turns so far. If the number stays the same, the core hangs.
  package func countTurns() -> Int {
    mailbox.wake()
    return turns.load(ordering: .relaxed)
  }

  package func stop() {
    stopping.store(true, ordering: .relaxed)
    mailbox.wake()
  }

  @inlinable func run(_ core: consuming C, _ times: TurnTimes, perform: ([C.Effect]) -> Void) {
    var batch: [C.Event] = []
    var effects: [C.Effect] = []
    var queries: ArraySlice<C.Event> = []
    while !stopping.load(ordering: .relaxed) {
      mailbox.drain(into: &batch, until: queries.isEmpty ? core.nextDeadline : BootClock.boot())
      repeat {
        let now = clock.now()
        answer(&queries, core: &core, at: now, into: &effects)
        let end = now.boot + (effects.isEmpty ? Self.turnMax : Self.queryTurnMax)
        while let event = batch.popLast() {
          core.handle(event, at: now, into: &effects)
          // The time is checked after each event, because one page of a list can take a large part of a turn.
          if BootClock.boot() > end { break }
        }
        handleSteps(core: &core, at: now, into: &effects)
        core.decide(at: now, into: &effects)
        while let reader = readers.withLock({ $0.popLast() }) { reader(core, now) }
        times.recordTurn(since: now.boot)
        if !effects.isEmpty {
          perform(effects)
          effects.removeAll(keepingCapacity: true)
        }
        turns.add(1, ordering: .relaxed)
      } while !batch.isEmpty
    }
  }
}

extension CoreLoop {
  /// Handles the events of each user for at most the time of a turn.
  @inlinable func handleSteps(core: inout C, at now: Now, into effects: inout [C.Effect]) {
    for step in steps.withLock({ exchange(&$0, with: []) }) {
      var events = step.events
      let start = BootClock.boot()
      while let event = events.popFirst() {
        core.handle(event, at: now, into: &effects)
        if BootClock.boot() > start + Self.turnMax { break }
      }
      step.finish(events, BootClock.boot() - start)
    }
  }

  /// Answers waiting queries for at most the time of a turn.
  @inlinable func answer(
    _ queries: inout ArraySlice<C.Event>,
    core: inout C,
    at now: Now,
    into effects: inout [C.Effect]
  ) {
    if queries.isEmpty {
      queries = questions.withLock { questions in
        defer { questions = [] }
        return questions[...]
      }
    }
    let end = now.boot + Self.turnMax
    while let question = queries.popFirst() {
      core.handle(question, at: now, into: &effects)
      if BootClock.boot() > end { break }
    }
  }
}

/// Records the duration of a core's turns.
@usableFromInline struct TurnTimes: Sendable {
  private let timer: Metrics.Timer

  @usableFromInline init(_ core: String) {
    timer = Metrics.Timer(label: "reeve_decision_seconds", dimensions: [("core", core)])
  }

  @usableFromInline func recordTurn(since start: Instant) {
    timer.recordMicroseconds((BootClock.boot() - start).microseconds)
  }
}

@usableFromInline package func startThread(_ name: String, _ body: @escaping @Sendable () -> Void) {
  let thread = Thread(block: body)
  thread.name = name
  thread.stackSize = 8 << 20
  thread.start()
}
