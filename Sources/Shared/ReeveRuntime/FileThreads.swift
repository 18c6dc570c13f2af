package import Dispatch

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
}
