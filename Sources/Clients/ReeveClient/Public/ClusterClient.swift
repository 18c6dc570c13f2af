import Foundation
public import GRPCCore
import GRPCNIOTransportHTTP2
public import ReeveAPI
package import ReeveModel
package import ReeveRuntime
import Synchronization

/// Submits and follows jobs through the public API.
///
///     let client = try ClusterClient()
///     defer { client.close() }
///     let job = try await client.submit(.with { $0.tasks = [.with { $0.command = ["echo", "hello"] }] })
///     try await client.wait(for: job.jobID)
///     let output = try await client.output(of: "0", in: job.jobID)
///
/// The messages are those of `proto/reeve/api/v1`, whose comments give units and defaults. Calls survive a restart or
/// fail-over of the master. Each method throws a `ClusterError` if the cluster rejects the call or stays unreachable.
public final class ClusterClient: Sendable {
  /// The generated stubs of one connection. Pass `options` to each call, because responses can be large.
  public struct Services: Sendable {
    /// Submits, lists and changes jobs.
    public let jobs: any Reeve_Api_V1_JobService.ClientProtocol
    /// Reads and controls tasks.
    public let tasks: any Reeve_Api_V1_TaskService.ClientProtocol
    /// Uploads files, and reads those of tasks.
    public let files: any Reeve_Api_V1_FileService.ClientProtocol
    /// Lists and manages nodes and racks.
    public let nodes: any Reeve_Api_V1_NodeService.ClientProtocol
    /// Reads the state of the cluster, and changes its settings.
    public let cluster: any Reeve_Api_V1_ClusterService.ClientProtocol
    /// Call options that allow large messages.
    public let options = callOptions

    package let channel: Channel

    init(_ channel: Channel) {
      self.channel = channel
      jobs = Reeve_Api_V1_JobService.Client(wrapping: channel)
      tasks = Reeve_Api_V1_TaskService.Client(wrapping: channel)
      files = Reeve_Api_V1_FileService.Client(wrapping: channel)
      nodes = Reeve_Api_V1_NodeService.Client(wrapping: channel)
      cluster = Reeve_Api_V1_ClusterService.Client(wrapping: channel)
    }
  }

  package let connection: ReeveClient
  /// Converts the errors of calls. The command line names its options in them.
  private let convert: @Sendable (Refusal) -> any Error
  let outagePolicy: OutagePolicy
  /// The variables that tasks take over.
  let inherited: [String: String]
  /// The open streams of `run` that have no job.
  let idleStreams = Mutex<[JobStream]>([])

  /// Finds a cluster as the command line does. The first call opens the connection.
  /// - Parameters:
  ///   - cluster: A name from `reeve clusters`. It takes precedence over all variables. `nil`: the default cluster.
  ///   - outageLimit: The longest time for which a call waits for a master.
  ///   - environment: The variables for finding the cluster, and for tasks. `nil`: those of this process.
  /// - Throws: `unavailable` if no cluster is found, `denied` if you have no valid login.
  public init(
    cluster: String? = nil,
    outageLimit: Duration = .seconds(60),
    environment: [String: String]? = nil
  ) throws(ClusterError) {
    let environment = environment ?? ProcessInfo.processInfo.environment
    var variables = environment.filter { !$0.value.isEmpty }
    if let cluster {
      for name in ["REEVE_ADDRESS", "REEVE_TOKEN_FILE"] { variables[name] = nil }
      variables["REEVE_CLUSTER"] = cluster
    }
    outagePolicy = OutagePolicy(limit: outageLimit)
    inherited = GeneratedVariables.removing(environment[GeneratedVariables.listName], from: environment)
      .filter { SubmitterContext.isUsual(variable: $0.key) }
    convert = { ClusterError($0) }
    do {
      connection = ReeveClient(try ClusterAddress.find { variables[$0] }, outagePolicy: outagePolicy)
    } catch { throw ClusterError(error) }
  }

  /// Creates a client for Reeve's own programs, whose calls throw the results of `convert`.
  package init(_ connection: ReeveClient, convert: @escaping @Sendable (Refusal) -> any Error) {
    self.connection = connection
    self.convert = convert
    outagePolicy = OutagePolicy()
    inherited = [:]
  }

  deinit { connection.close() }

  /// Closes the connection. Jobs keep running.
  public func close() { connection.close() }

  /// Calls any method of the API on the leader.
  ///
  /// If the connection breaks, `body` runs again. If it sends the same commands in the same order, each takes
  /// effect once. Don't keep the services after `body`, because they belong to one connection.
  /// - Throws: A `ClusterError` with the code of a rejection, or with `unavailable` after the outage limit. Other
  ///   errors of `body` stay as they are.
  @concurrent public func call<Response: Sendable>(
    _ body: @escaping @Sendable (Services) async throws -> Response
  ) async throws -> Response {
    try await call(once: false, body)
  }

  /// With `once`, a call that may have reached a master isn't repeated.
  @concurrent package func call<Response: Sendable>(
    once: Bool,
    _ body: @escaping @Sendable (Services) async throws -> Response
  ) async throws -> Response {
    do { return try await connection.callOnConnection(once: once) { try await body($0.services) } } catch {
      throw converted(error)
    }
  }

  /// Leaves a cancellation and the errors of callbacks as they are.
  package func converted(_ error: any Error) -> any Error { Refusal(error).map(convert) ?? error }

  /// Reads a stream, and opens it again after an outage.
  ///
  /// `body` calls its second argument for each message. It returns `nil` if the stream ended too early.
  @concurrent package func stream<Result: Sendable>(
    outagePolicy: OutagePolicy? = nil,
    _ body: @escaping @Sendable (Services, _ heard: @escaping @Sendable () -> Void) async throws -> Result?
  ) async throws -> Result {
    let messages = LatestValue<Int>()
    do {
      let policy = outagePolicy ?? self.outagePolicy
      return try await connection.persist(policy, heard: { messages.value ?? 0 }) { [connection] outage in
        let result = try await connection.callNowOnConnection(outage) {
          try await body($0.services) { messages.value = (messages.value ?? 0) + 1 }
        }
        guard let result else { throw Refusal(.unavailable, "the master ended the stream") }
        return result
      }
    } catch { throw converted(error) }
  }
}

/// The cluster rejected a call, or can't be reached.
public struct ClusterError: Error, Hashable, Sendable, CustomStringConvertible {
  /// A code for programs, such as `invalid`, `not-found` or `unavailable`. The command line uses the same codes.
  public let code: String
  /// The path of the invalid field. Empty: the error isn't about a single field.
  public let field: String
  /// The problem, for people.
  public let message: String
  /// The next step. Empty: none.
  public let hint: String

  /// The field, the message and the hint in one line.
  public var description: String {
    (field.isEmpty ? "" : "\(field): ") + message + (hint.isEmpty ? "" : "; \(hint)")
  }

  package init(reply error: Reeve_Api_V1_ApiError) {
    code = error.code
    field = error.field
    message = error.message
    hint = error.hint
  }

  package init(_ refusal: Refusal) {
    code = refusal.code.rawValue
    field = refusal.field
    message = refusal.message
    hint = refusal.hint
  }
}
