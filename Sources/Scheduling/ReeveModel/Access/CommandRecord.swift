/// Names the user whose command caused the journal entries before this one.
package struct CommandRecord: Hashable, Sendable {
  package var user: String
  /// The command, such as `cancel` or `nodes drain`.
  package var command: String
  /// The tasks that the command cancelled.
  package var cancelled: [TaskRange]

  package init(user: String, command: String, cancelled: [TaskRange] = []) {
    self.user = user
    self.command = command
    self.cancelled = cancelled
  }
}

extension OperatorCommand {
  /// The name of the command in the journal.
  package var journalName: String {
    switch self {
    case .cancel: "cancel"
    case .hold: "hold"
    case .release: "release"
    case .priority: "priority"
    case .retry: "retry"
    case .requeue: "requeue"
    case .signal: "signal"
    case .update: "update"
    case .resize, .timeLimit: "resize"
    case .close, .complete: "close"
    case .deleteFiles: "delete"
    case .forget: "delete --forget"
    case .policy, .policyChange: "policy"
    case .role: "roles set"
    case .user: "users set"
    case .schedule(let command): "schedules \(command.audited.verb)"
    case .forgetRole: "roles forget"
    case .removeFramework: "frameworks remove"
    case .drain, .windows(_, .plan): "nodes drain"
    case .resume, .windows(_, .cancel): "nodes resume"
    case .moveRack: "racks move"
    case .moveNodes: "nodes move"
    case .acceptDataSet: "data --accept"
    case .removeNode: "nodes remove"
    case .pools(.set): "pools set"
    case .pools(.remove): "pools remove"
    case .pools(.limit): "pools limit"
    case .channel(let command): "channels \(command.audited.verb)"
    }
  }
}
