import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

extension DirectoryService {
  /// Gives a task the login of its owner. The master believes an agent only about tasks on its own node.
  ///
  /// The level is `user`, even if the owner is an operator. Otherwise each node could become one.
  @concurrent func loginTask(
    request: Reeve_V1_LoginTaskRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_LoginTaskReply {
    let selector = TaskSelector(job: request.job, task: request.task)
    guard let task = try await runtime.runningAttempt(of: selector),
      let node = task.runningNode(of: AttemptID(request.attempt)),
      context.peer.process?.name == ProcessName(.node, node)
    else {
      throw Refusal(
        .denied,
        "task \(selector.description) isn't running on this node, so it gets no login"
      )
    }
    _ = try await runtime.access(.admitLogin(task.number))
    let token = UserToken(forTaskOf: task.user)
    var reply = Reeve_V1_LoginTaskReply()
    reply.login = runtime.logins.login(token, at: [Self.replacedByAgent]).text
    return reply
  }

  /// Counts the new resources of an attempt on the calling node towards the limits of its owner and its role.
  @concurrent func admitResize(request: Reeve_V1_AdmitResizeRequest, context: ServerContext) async throws
    -> Reeve_V1_AdmitResizeReply
  {
    try context.peer.check(isNode: request.node)
    let resources = try Resources(wire: request.resources)
    try resources.validate(at: "")
    _ = try await runtime.access(
      .admitResize(TaskNumber(request.task), AttemptID(request.attempt), resources, node: request.node)
    )
    return Reeve_V1_AdmitResizeReply()
  }

  /// The agent knows the addresses at which its node reaches the masters.
  private static let replacedByAgent = Address(host: "0.0.0.0", port: 0)
}

extension TaskView {
  /// The node of the current attempt, or of one of its members.
  fileprivate func runningNode(of wanted: AttemptID) -> String? {
    wanted == attempt ? node : details?.members.first { $0.attempt == wanted && !$0.isOver }?.node
  }
}
