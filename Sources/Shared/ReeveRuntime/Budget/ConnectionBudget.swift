import NIOCore
import ReeveModel
import Synchronization

/// The budget of a user, as the calls on one connection use it.
package final class ConnectionBudget: Sendable {
  /// The budget of the call that the current task serves. `nil`: it has no limits.
  @TaskLocal package static var current: ConnectionBudget?

  private struct WeakBytes { weak var held: HeldBytes? }

  let user: UserBudget
  let channel: any NIOCore.Channel
  private let unsent = Mutex(WeakBytes())
  private let isAborted = Atomic(false)

  init(of user: UserBudget, on channel: any NIOCore.Channel) {
    self.user = user
    self.channel = channel
  }

  package var userName: String { user.name }
  package var worker: UserWorker { user.worker }
  package var downloads: AsyncSemaphore { user.downloads }

  /// Whether the connection's calls still get answers. A busy event loop closes its channel much later.
  var isOpen: Bool { !isAborted.load(ordering: .relaxed) && channel.isActive }

  func abort() {
    isAborted.store(true, ordering: .relaxed)
    ConnectionTable.abort(channel)
  }

  /// Counts a call towards the user's rate.
  /// - Parameter waits: Whether the call waits instead of being rejected, because its client can't repeat it.
  /// - Throws: `rate-limited` with the time to retry.
  package func admitCall(waits: Bool) async throws {
    while let (refusal, delay) = user.countCall(at: BootClock.boot()) {
      if delay > .zero { try await Task.sleep(delay) }
      guard waits, isOpen else { throw refusal }
      try await Task.sleep(for: .milliseconds(refusal.retryMillis))
    }
  }

  /// Waits until the rate and the user's earlier work allow the next message.
  package func admitMessage() async throws {
    let delay = user.countMessage(at: BootClock.boot())
    if delay > .zero { try await Task.sleep(delay) }
    await worker.awaitTurn()
    guard isOpen else { throw ConnectionTable.closed }
  }

  package func hold(_ bytes: Int = 0) -> HeldBytes {
    let held = HeldBytes(on: self)
    held.add(bytes)
    return held
  }

  /// The frames that were unsent when the connection closed.
  ///
  /// Each call keeps this object, because HTTP/2 frees the frames only after the last call has ended.
  var unsentFrames: HeldBytes {
    unsent.withLock { unsent in
      let held = unsent.held ?? hold()
      unsent.held = held
      return held
    }
  }

  /// An answer can count twice for a moment. One answer alone must never close its connection.
  package func holdAnswer(_ bytes: Int) -> HeldBytes { hold(min(bytes, messageBytesMax / 2)) }
}

/// Runs a handler on the worker of its user, and lets the code below it find the budget.
package func withBudget<Result: Sendable>(
  _ budget: ConnectionBudget?,
  _ body: @Sendable () async throws -> Result
) async throws -> Result {
  guard let budget else { return try await body() }
  return try await ConnectionBudget.$current.withValue(budget) {
    try await withTaskExecutorPreference(budget.worker) { try await body() }
  }
}

/// The thread for the lists of callers without a budget.
private let listWorker = UserWorker()

/// Keeps a list out of Swift's few threads, which small answers and the calls to etcd need.
package func withListThread<Result: Sendable>(
  if isList: Bool,
  _ body: @Sendable () async throws -> Result
) async throws -> Result {
  guard isList, ConnectionBudget.current == nil else { return try await body() }
  return try await UserWorker.$ofList.withValue(listWorker) {
    try await withTaskExecutorPreference(listWorker) { try await body() }
  }
}

/// Builds a page of a list in its user's turn. Its objects take many times the bytes that count later.
///
/// `build` must not wait for the client.
package func buildPage<Page>(_ build: () async throws -> Page) async throws -> Page {
  guard let budget = ConnectionBudget.current else { return try await build() }
  let pass = try await budget.user.pages.passUnlessCancelled()
  defer { pass.release() }
  guard budget.isOpen else { throw ConnectionTable.closed }
  return try await build()
}

/// Bytes that count towards a user's budget as long as this object exists.
package final class HeldBytes: Sendable {
  private let connection: ConnectionBudget
  private let count = Atomic(0)

  fileprivate init(on connection: ConnectionBudget) { self.connection = connection }
  deinit { add(-count.load(ordering: .relaxed)) }

  /// Keeps the bytes until the connection's event loop has taken the earlier writes, which then count there.
  package func keepUntilWritten() {
    connection.channel.eventLoop.execute { withExtendedLifetime(self) {} }
  }

  /// If the connection is closed, the bytes become part of its `unsentFrames`.
  func finishWrite() {
    guard !connection.channel.isActive else { return }
    connection.unsentFrames.count.add(count.exchange(0, ordering: .relaxed), ordering: .relaxed)
  }

  /// A negative number subtracts.
  package func add(_ bytes: Int) {
    guard bytes != 0 else { return }
    count.add(bytes, ordering: .relaxed)
    connection.user.count(bytes, on: connection)
  }
}
