import Dispatch

/// Limits the threads of `onThread`. Dispatch has 255 for all serial queues of a process.
private let blockingThreads = AsyncSemaphore(32)

/// Runs a blocking function outside of Swift's thread pool.
///
/// The pool has few threads, and the function may wait for a task that needs one of them. On Linux, Dispatch's
/// global queue uses the same pool. The calls of a user with a budget share one thread.
package func onThread<Result: Sendable>(_ body: @escaping @Sendable () -> Result) async -> Result {
  let userQueue = ConnectionBudget.current?.worker.blockingQueue
  let pass = userQueue == nil ? await blockingThreads.pass() : nil
  defer { pass?.release() }
  let reply = Promise<Result>()
  (userQueue ?? FileThreads.newQueue()).async { reply.fulfill(body()) }
  return await reply.value
}
