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
  @usableFromInline typealias Reader = @Sendable (C, Now) -> Void

  @usableFromInline package let mailbox = Mailbox<C.Event>()
  @usableFromInline let questions = Mutex((events: [C.Event](), readers: [Reader]()))
  /// At most one step of each user is in one of these two queues.
  @usableFromInline let steps = Mutex<ArraySlice<UserStep>>([])
  @usableFromInline let querySteps = Mutex<ArraySlice<UserStep>>([])
  /// The events of each worker's waiting batch.
  private let batches = Mutex<[ObjectIdentifier: [C.Event]]>([:])
  @usableFromInline let stopping = Atomic<Bool>(false)
  @usableFromInline let turns = Atomic<Int>(0)
  @usableFromInline let clock: BootClock
  @usableFromInline let threadClock = ThreadClock()

  /// The least time of a turn for each source of events, and the most for one user.
  @usableFromInline static var sliceMin: TimeSpan { .milliseconds(2) }
  /// The most time of a turn for each source of events, because queries wait meanwhile. Slow decisions raise it.
  @usableFromInline static var sliceMax: TimeSpan { .milliseconds(10) }
  /// Queries alone cause no decisions for this long. After that they do, because a core also takes samples there.
  @usableFromInline static var undecidedMax: TimeSpan { .milliseconds(100) }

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
      threadClock.followCallingThread()
      run(core, times, perform: perform)
    }
  }

  @inlinable package func post(_ event: C.Event) { mailbox.post(event) }
  @inlinable package func post(_ events: [C.Event]) { mailbox.post(events) }

  /// Posts the events of a user, in their order and at the pace of the user's worker.
  package func post(_ events: [C.Event], by worker: UserWorker) {
    if !events.isEmpty { worker.add(step(with: events[...], of: worker, isQuery: false)) }
  }

  /// Adds events to the user's waiting batch, whose events share a turn. They may overtake the user's other events.
  package func post(_ events: [C.Event], bytes: Int, toBatchOf worker: UserWorker) {
    batches.withLock { $0[ObjectIdentifier(worker), default: []] += events }
    worker.addToBatch(bytes: bytes) { [self] in
      let batch = batches.withLock { $0.removeValue(forKey: ObjectIdentifier(worker)) } ?? []
      step(with: batch[...], of: worker, isQuery: false)()
    }
  }

  private func step(with events: ArraySlice<C.Event>, of worker: UserWorker, isQuery: Bool) -> UserWorker.Step
  {
    let finish: @Sendable (ArraySlice<C.Event>, TimeSpan) -> Void = { [self] rest, time in
      worker.finishStep(
        after: time,
        rest: rest.isEmpty ? nil : step(with: rest, of: worker, isQuery: isQuery)
      )
    }
    return { [self] in
      let next: UserStep = (events, finish)
      if isQuery { querySteps.withLock { $0.append(next) } } else { steps.withLock { $0.append(next) } }
      mailbox.wake()
    }
  }

  /// Posts queries, which change nothing. They overtake all events, except those of the same `worker`.
  package func ask(_ queries: [C.Event], by worker: UserWorker?) {
    if let worker { return worker.add(step(with: queries[...], of: worker, isQuery: true)) }
    let wasEmpty = questions.withLock { questions in
      questions.events += queries
      return questions.events.count == queries.count
    }
    if wasEmpty { mailbox.wake() }
  }

  /// Takes a value from the core between two turns. The core decides nothing meanwhile, so `body` must be fast.
  package func read<Value: Sendable>(_ body: @escaping @Sendable (C, Now) -> Value) async -> Value {
    let reply = Promise<Value>()
    questions.withLock { $0.readers.append { reply.fulfill(body($0, $1)) } }
    mailbox.wake()
    return await reply.value
  }

  /// Wakes the loop and returns its work so far. If that stays the same, the core hangs.
  package func measureProgress() -> CoreProgress {
    mailbox.wake()
    return CoreProgress(turns: turns.load(ordering: .relaxed), cpuTime: threadClock.cpuTime)
  }

  package func stop() {
    stopping.store(true, ordering: .relaxed)
    mailbox.wake()
  }

  @inlinable func run(_ core: consuming C, _ times: TurnTimes, perform: ([C.Effect]) -> Void) {
    var batch: [C.Event] = []
    var effects: [C.Effect] = []
    var queries: ArraySlice<C.Event> = []
    var slice = Self.sliceMin
    var decisionDue = BootClock.boot()
    while !stopping.load(ordering: .relaxed) {
      let deadline = core.nextDeadline
      mailbox.drain(into: &batch, until: queries.isEmpty ? deadline : BootClock.boot())
      repeat {
        defer { turns.add(1, ordering: .relaxed) }
        var now = clock.now()
        // Each turn takes all questions, because it may have used up their wake-up.
        let (asked, readers) = questions.withLock { exchange(&$0, with: ([], [])) }
        for reader in readers { reader(core, now) }
        if queries.isEmpty { queries = asked[...] } else { queries += asked }
        handle(&queries, for: slice, core: &core, at: now, into: &effects)
        handleSteps(querySteps, for: slice, core: &core, at: now, into: &effects)
        let queryTime = BootClock.boot() - now.boot
        if !effects.isEmpty {
          // Answers don't wait for the decisions of this turn.
          perform(exchange(&effects, with: []))
          now = clock.now()
          let isDue = now.boot >= min(deadline ?? decisionDue, decisionDue)
          if !isDue, batch.isEmpty, steps.withLock({ $0.isEmpty }) {
            times.recordTurn(since: now.boot - queryTime)
            break
          }
        }
        while let event = batch.popLast() {
          core.handle(event, at: now, into: &effects)
          if BootClock.boot() > now.boot + slice { break }
        }
        handleSteps(steps, for: slice, core: &core, at: now, into: &effects)
        let handledAt = BootClock.boot()
        core.decide(at: now, into: &effects)
        times.recordTurn(since: now.boot - queryTime)
        if !effects.isEmpty {
          perform(effects)
          effects.removeAll(keepingCapacity: true)
        }
        // Events get as much time as the rest of a turn. Otherwise slow decisions or syncs would starve them.
        let decisionTime = BootClock.boot() - handledAt
        let limit = max(Self.sliceMax, .microseconds(decisionTime.microseconds / 2))
        slice = min(max(Self.sliceMin, queryTime + decisionTime), limit)
        decisionDue = handledAt + Self.undecidedMax
      } while !batch.isEmpty
    }
  }
}

extension CoreLoop {
  /// Handles the steps of users in their order. Those that are left come first in the next turn.
  @inlinable func handleSteps(
    _ steps: borrowing Mutex<ArraySlice<UserStep>>,
    for span: TimeSpan,
    core: inout C,
    at now: Now,
    into effects: inout [C.Effect]
  ) {
    var waiting = steps.withLock { exchange(&$0, with: []) }
    var spent = TimeSpan.zero
    while spent < span, var step = waiting.popFirst() {
      let start = BootClock.boot()
      handle(&step.events, for: Self.sliceMin, core: &core, at: now, into: &effects)
      let time = BootClock.boot() - start
      step.finish(step.events, time)
      spent = spent + time
    }
    guard !waiting.isEmpty else { return }
    steps.withLock { [waiting] in $0.insert(contentsOf: waiting, at: $0.startIndex) }
    mailbox.wake()
  }

  /// Handles the first events. The time is checked after each, because one page of a list can take all of it.
  @inlinable func handle(
    _ events: inout ArraySlice<C.Event>,
    for span: TimeSpan,
    core: inout C,
    at now: Now,
    into effects: inout [C.Effect]
  ) {
    guard !events.isEmpty else { return }
    let end = BootClock.boot() + span
    while let event = events.popFirst() {
      core.handle(event, at: now, into: &effects)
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
