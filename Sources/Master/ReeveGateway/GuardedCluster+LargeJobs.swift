import ReeveModel
package import ReeveRuntime
import Synchronization

extension GuardedCluster {
  /// The large jobs that the master reads for one user at a time. Each can take hundreds of megabytes.
  private static let largeJobsMax = 2
  private static let largeJobs = Mutex<[String: AsyncSemaphore]>([:])

  /// Waits until the caller may send a large job. Release the pass when the job is submitted.
  /// - Returns: `nil` for operators, which have no limit.
  package func admitLargeJob() async -> AsyncSemaphore.Pass? {
    guard caller.access != .operator else { return nil }
    let semaphore = Self.largeJobs.withLock { byUser in
      let userSemaphore = byUser[caller.user] ?? AsyncSemaphore(Self.largeJobsMax)
      byUser[caller.user] = userSemaphore
      return userSemaphore
    }
    return await semaphore.pass()
  }
}
