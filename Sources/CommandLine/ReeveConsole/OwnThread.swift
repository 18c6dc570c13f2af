import Foundation
import ReeveRuntime

/// Runs a function that may wait forever on a thread of its own, because those of `onThread` are limited.
package func onOwnThread<Result: Sendable>(_ body: @escaping @Sendable () -> Result) async -> Result {
  let reply = Promise<Result>()
  Thread.detachNewThread { reply.fulfill(body()) }
  return await reply.value
}
