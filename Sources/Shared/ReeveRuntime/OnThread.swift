import Dispatch

/// Runs a blocking function outside of Swift's thread pool.
///
/// The pool has few threads, and the function may wait for a task that needs one of them. The calls of a user
/// with a budget share one thread.
package func onThread<Result: Sendable>(_ body: @escaping @Sendable () -> Result) async -> Result {
  let reply = Promise<Result>()
  let queue = ConnectionBudget.current?.worker.blockingQueue ?? .global()
  queue.async { reply.fulfill(body()) }
  return await reply.value
}
