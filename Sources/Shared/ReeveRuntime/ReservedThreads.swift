import NIOPosix

/// Runs the tasks for which other threads wait, such as the renewal of a lease.
///
/// In Swift's pool, they would queue behind the calls of all clients. Dispatch has at most 255 threads, and all of
/// them may be waiting.
package final class ReservedThreads: TaskExecutor {
  static let shared = ReservedThreads()
  /// On the listener's event loops, a connection would wait behind the handshakes of a thousand nodes.
  static let eventLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  private let pool = NIOThreadPool(numberOfThreads: 16)

  private init() { pool.start() }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    pool.submit { _ in job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }

  /// Runs `body` on these threads, and blocks the calling thread until it has ended. `body` must not block.
  package static func wait<Value: Sendable>(
    for body: @escaping @concurrent @Sendable () async throws -> Value
  ) throws
    -> Value
  {
    let result = LatestValue<Result<Value, any Error>>()
    let completion = MonotonicSemaphore()
    Task(executorPreference: shared) {
      do { result.value = .success(try await body()) } catch { result.value = .failure(error) }
      completion.signal()
    }
    completion.wait()
    return try (result.value ?? .failure(CancellationError())).get()
  }
}
