import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

extension DirectoryService {
  /// A node can act as the owner of a task for this long after the task's end. Clients renew their token.
  private static let taskLoginLifetime = TimeSpan.seconds(900)

  /// Gives a task the login of its owner. The master believes an agent only about tasks on its own node.
  ///
  /// The level is `user`, even if the owner is an operator. Otherwise each node could become one.
  @concurrent func loginTask(
    request: Reeve_V1_LoginTaskRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_LoginTaskReply {
    let selector = TaskSelector(job: request.job, task: request.task)
    guard let (task, _) = try await runtime.runningAttempt(of: selector),
      task.attempt == AttemptID(request.attempt), context.peer.process?.name == ProcessName(.node, task.node)
    else {
      throw Refusal(
        .denied,
        "task \(selector.description) isn't running on this node, so it gets no login"
      )
    }
    let owner = await runtime.owner(ofJob: task.job)
    guard !owner.isEmpty else {
      throw Refusal(.notFound, "job \(task.job) not found")
    }
    let token = UserToken(caller: Caller(user: owner, access: .user), for: Self.taskLoginLifetime)
    var reply = Reeve_V1_LoginTaskReply()
    reply.login = runtime.logins.login(token, at: [Self.replacedByAgent]).text
    return reply
  }

  /// The agent knows the addresses at which its node reaches the masters.
  private static let replacedByAgent = Address(host: "0.0.0.0", port: 0)
}
