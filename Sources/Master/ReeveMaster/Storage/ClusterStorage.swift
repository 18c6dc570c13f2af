import Logging
import ReeveCloud
import ReeveModel
import ReeveRuntime
import ReeveStorage

/// The leader's access to the object storage, and the problems that it knows of.
final class ClusterStorage: Sendable {
  let location: S3Location
  let files: JobStorage
  let finder: BatchFinder
  /// Why the last check has failed. `nil`: it has passed, or hasn't ended yet.
  let problem = LatestValue<String>()
  /// Why nodes couldn't store their files when they were last asked, by their names.
  let nodeProblems = LockedDictionary<String, String>()
  private let session = AWSSession(checkCommand: FileTrust.check(credentialProcess:))

  /// The intervals between two checks.
  private static let checkIntervals = (failed: Duration.seconds(5), passed: Duration.seconds(300))

  /// - Throws: `CloudError` if the URL is invalid.
  init(_ url: String, of cluster: ClusterID) throws {
    location = try S3Location(url)
    // Users wait for the answers, so the master gives up earlier than an agent.
    var options = S3Options()
    options.retry = RetryPolicy(attempts: 2)
    options.stall = .seconds(10)
    files = JobStorage(location, of: "\(cluster)", with: S3Client(session: session, options: options))
    finder = BatchFinder(files)
  }

  /// Checks the storage now and then until cancelled. A failure never stops the master, because tasks can run
  /// without it.
  @concurrent func keepChecked(log: Logger) async {
    repeat {
      do {
        try await files.check()
        if problem.value != nil { log.info("object storage recovered") }
        problem.value = nil
      } catch {
        if problem.value == nil, !Task.isCancelled {
          log.error("object storage unusable", metadata: ["storage": "\(location)", "reason": "\(error)"])
        }
        problem.value = "\(error)"
      }
    } while (try? await Task.sleep(
      for: problem.value == nil ? Self.checkIntervals.passed : Self.checkIntervals.failed
    ))
      != nil
  }

  /// A sentence about the failed check. `nil`: it has passed.
  var sentence: String? {
    problem.value.map { "The master can't use the object storage \(location): \($0)." }
  }

  /// Sentences about the reasons why the files of a task may not be stored.
  func sentences(about task: TaskView) -> [String] {
    let ofNode = nodeProblems[task.node].map {
      "Node \(task.node.quoted) has files that aren't in the object storage: \($0)."
    }
    return [ofNode, sentence].compactMap(\.self)
  }

  /// The settings with which the agents of pools find the same storage.
  func forMachines() async -> MachineStorage {
    var variables: [String: String] = [:]
    variables["AWS_ENDPOINT_URL_S3"] = try? session.endpoint(of: "s3")
    variables["AWS_REGION"] = try? await session.region()
    return MachineStorage(url: location.description, variables: variables)
  }

  /// Deletes all files of a job.
  /// - Returns: Whether there were any.
  @discardableResult func delete(_ job: JobID) async throws -> Bool {
    defer { finder.forget(job) }
    return try await files.delete(job)
  }
}

/// The object storage for the agent of a new machine.
package struct MachineStorage: Sendable {
  /// The URL `s3://bucket/prefix`.
  var url: String
  /// Defaults for environment variables. Credentials aren't among them, because user data isn't secret.
  var variables: [String: String]

  package init(url: String, variables: [String: String]) {
    self.url = url
    self.variables = variables
  }
}
