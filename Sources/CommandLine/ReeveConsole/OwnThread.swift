import Foundation
import ReeveRuntime

/// Runs a function that may wait forever on a thread of its own.
///
/// `onThread` takes one of Dispatch's threads, and there is one for each CPU. If all of them wait, other work
/// stops until Dispatch adds a thread, which takes up to a second.
package func onOwnThread<Result: Sendable>(_ body: @escaping @Sendable () -> Result) async -> Result {
  let reply = Promise<Result>()
  Thread.detachNewThread { reply.fulfill(body()) }
  return await reply.value
}
