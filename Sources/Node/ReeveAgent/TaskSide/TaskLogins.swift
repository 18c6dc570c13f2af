import GRPCCore
import Logging
import ReeveModel
import ReeveRuntime
import ReeveWire

/// The socket that lets `reeve` and the libraries work inside tasks. Its path is in `REEVE_LOGIN_SOCKET`.
///
/// The kernel names the process, the agent finds its task, and a master makes a login for the task's owner.
struct TaskLogins: Sendable {
  let membership: AgentMembership
  let callers: TaskCallers

  /// The master may have to wait five seconds for the report of the task's start.
  fileprivate static let timeout = Duration.seconds(10)

  static func path(in directory: String) -> String { "\(directory)/\(LoginSocket.name)" }

  /// Serves the socket until the process ends.
  func serve(in directory: String, log: Logger) {
    LoginSocket.serve(
      at: Self.path(in: directory),
      isPublic: true,
      onFailure: { log.error("login socket for tasks failed", metadata: ["reason": "\($0)"]) },
      handle: { request in
        // A task with too many connections gets no answer, and tries again.
        guard let caller = callers.admit(request.process) else { return }
        Task {
          defer { callers.release(caller) }
          do { request.answer(.success(try await login(of: caller, user: request.user))) } catch {
            let refusal = MasterEndpoints.isGone(error) ? nil : Refusal(error)
            if let refusal { request.answer(.failure(refusal)) }
          }
        }
      }
    )
  }

  @concurrent private func login(of caller: TaskCaller, user: UInt32) async throws -> ClusterLogin {
    // A caller could end after connecting, and another user's task could get its process ID.
    guard let (attempt, metadata) = await callers.task(of: caller),
      user == 0 || user == metadata.engineUser ?? metadata.pid.flatMap(TaskCallers.user)
    else {
      throw Refusal(
        .denied,
        "this process doesn't belong to a running task",
        hint: "unset REEVE_LOGIN_SOCKET"
      )
    }
    return try await membership.login(of: attempt, metadata)
  }
}

extension AgentMembership {
  /// Requests a login for the owner of an attempt. The master first waits some seconds for the task to run.
  func login(of attempt: AttemptID, _ metadata: AttemptMetadata) async throws -> ClusterLogin {
    var request = Reeve_V1_LoginTaskRequest()
    request.job = metadata.job.text
    request.task = String(metadata.name.drop { $0 != "/" }.dropFirst())
    request.attempt = attempt.rawValue
    var options = callOptions
    options.timeout = TaskLogins.timeout
    let reply = try await masters.withChannel(credentials: credentials) { [request, options] in
      try await Reeve_V1_Directory.Client(wrapping: $0).loginTask(request, options: options)
    }
    var login = try ClusterLogin(parsing: reply.login, from: "the master")
    login.addresses = masters.addresses
    return login
  }
}
