package import Dispatch
import NIOPosix

/// Runs tasks that read and write whole files on separate threads. Otherwise they would block the few threads
/// that serve streams.
package final class FileThreads: TaskExecutor {
  package static let shared = FileThreads()

  /// A new serial queue gets a thread of its own. A concurrent one would share the threads of async functions.
  package static func newQueue() -> DispatchQueue { DispatchQueue(label: "reeve.files") }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    Self.newQueue().async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }

  /// Runs `body` on reserved threads, and blocks the calling thread until it has ended.
  package static func wait<Value: Sendable>(
    for body: @escaping @concurrent @Sendable () async throws -> Value
  ) throws
    -> Value
  {
    let (result, completion) = (LatestValue<Result<Value, any Error>>(), MonotonicSemaphore())
    Task(executorPreference: ReservedThreads.shared) {
      do { result.value = .success(try await body()) } catch { result.value = .failure(error) }
      completion.signal()
    }
    completion.wait()
    return try (result.value ?? .failure(CancellationError())).get()
  }
}

/// Runs the tasks for which file threads wait. Dispatch has at most 255 threads, and all of them may be waiting.
private final class ReservedThreads: TaskExecutor {
  static let shared = ReservedThreads()
  private let pool = NIOThreadPool(numberOfThreads: 16)

  private init() { pool.start() }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    pool.submit { _ in job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }
}
