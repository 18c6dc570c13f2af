import GRPCCore
import Logging
import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// The socket that lets `reeve` and the libraries work inside tasks. Its path is in `REEVE_LOGIN_SOCKET`.
///
/// The kernel names the process, the agent finds its task, and a master makes a login for the task's owner.
final class TaskLogins: Sendable {
  private let membership: AgentMembership
  private let callers: TaskCallers
  /// The processes of an attempt share a call. Otherwise they could keep agent and master busy with handshakes.
  private let calls = Mutex<[AttemptID: Task<ClusterLogin, any Error>]>([:])

  /// The master may have to wait five seconds for the report of the task's start.
  fileprivate static let timeout = Duration.seconds(10)

  /// The time for which the result of a call answers further requests.
  private static let resultLifetime = Duration.seconds(1)

  init(membership: AgentMembership, callers: TaskCallers) {
    self.membership = membership
    self.callers = callers
  }

  static func path(in directory: String) -> String { "\(directory)/\(LoginSocket.name)" }

  /// Serves the socket until the process ends.
  func serve(in directory: String, log: Logger) {
    LoginSocket.serve(
      at: Self.path(in: directory),
      isPublic: true,
      onFailure: { log.error("login socket for tasks failed", metadata: ["reason": "\($0)"]) },
      handle: { [self] request in
        // A task with too many connections gets no answer, and tries again.
        callers.admit(
          request.process,
          of: request.user,
          reject: {},
          serve: { await self.answer(request, of: $0) }
        )
      }
    )
  }

  @concurrent private func answer(_ request: LoginSocket.LoginRequest, of caller: TaskCaller) async {
    do {
      let login = try await login(of: caller)
      if !Task.isCancelled { request.answer(.success(login)) }
    } catch {
      let refusal = MasterEndpoints.isGone(error) ? nil : Refusal(error)
      if let refusal { request.answer(.failure(refusal)) }
    }
  }

  @concurrent private func login(of caller: TaskCaller) async throws -> ClusterLogin {
    guard let (attempt, metadata) = await callers.task(of: caller) else {
      throw Refusal(
        .denied,
        "this process doesn't belong to a running task",
        hint: "unset REEVE_LOGIN_SOCKET"
      )
    }
    let call = calls.withLock { calls in
      if let call = calls[attempt] { return call }
      let call = Task { try await membership.login(of: attempt, metadata) }
      Task {
        _ = await call.result
        try? await Task.sleep(for: Self.resultLifetime)
        self.calls.withLock { $0[attempt] = nil }
      }
      calls[attempt] = call
      return call
    }
    return try await call.value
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
    let reply = try await directory.call { [request, options] in
      try await $0.loginTask(request, options: options)
    }
    var login = try ClusterLogin(parsing: reply.login, from: "the master")
    login.addresses = masters.addresses
    return login
  }
}
