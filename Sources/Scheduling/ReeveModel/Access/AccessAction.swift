/// A kind of request that needs a right. Each endpoint for users declares one.
package enum AccessAction: String, CaseIterable, Sendable {
  /// Shows names, states, resources and reasons.
  case view
  /// Shows the command, environment, output or files of a job.
  case readJob = "read-job"
  /// Submits jobs, uploads files and stores secrets for them, or runs a framework.
  case submit
  /// Changes a job, or writes to its standard input.
  case manageJob = "manage-job"
  /// Runs a command in a task of a job, or attaches to its terminal.
  case enterJob = "enter-job"
  /// Changes nodes, racks, masters, roles, pools or the policy.
  case manageCluster = "manage-cluster"
  /// Creates, lists and revokes tokens, invitations and certificates of nodes.
  case manageAccess = "manage-access"
}

extension Caller {
  /// Decides whether the caller may do something. All authorization ends in this function.
  /// - Parameters:
  ///   - action: the kind of request.
  ///   - owner: the owner of the job. Only `readJob`, `manageJob` and `enterJob` depend on it.
  /// - Returns: whether the request is allowed.
  package func may(_ action: AccessAction, owner: String) -> Bool {
    switch action {
    case .view: true
    case .submit: access >= .user
    case .readJob, .manageJob, .enterJob:
      access == .operator || access == .user && owner == user && !owner.isEmpty
    case .manageCluster, .manageAccess: access == .operator
    }
  }

  /// Whether the caller may read and manage all jobs, so that their owners don't matter.
  package var ownsAllJobs: Bool { may(.readJob, owner: "") && may(.manageJob, owner: "") }

  /// Rejects an action that the caller's level doesn't allow even for its own jobs.
  package func authorize(_ action: AccessAction) throws(Refusal) {
    guard may(action, owner: user) else {
      let neededLevel = action == .manageCluster || action == .manageAccess ? AccessLevel.operator : .user
      throw Refusal(
        .denied,
        "\(action.words) needs the access level \(neededLevel.rawValue), but \(user.quoted) has the level "
          + "\(access.rawValue)",
        hint: "ask an operator"
      )
    }
  }

  /// Rejects an action on another user's job.
  package func authorize(_ action: AccessAction, on job: JobID, of owner: String) throws(Refusal) {
    try authorize(action)
    guard may(action, owner: owner) else {
      throw Refusal(
        .denied,
        field: "job",
        "job \(job.text.quoted) belongs to \(owner.quoted), and you are \(user.quoted)",
        hint: "ask its owner or an operator"
      )
    }
  }

  /// Returns the owner of a new job or framework, which is the caller.
  /// - Throws: if the request names another user.
  package func owner(requested: String) throws(Refusal) -> String {
    guard !requested.isEmpty, requested != user else { return user }
    throw Refusal(
      .denied,
      field: "user",
      "you are \(user.quoted), so your jobs can't belong to \(requested.quoted)",
      hint: "leave the user out"
    )
  }
}

extension AccessAction {
  fileprivate var words: String {
    switch self {
    case .view: "viewing the cluster"
    case .readJob: "reading output and files"
    case .submit: "submitting jobs"
    case .manageJob: "changing jobs"
    case .enterJob: "entering tasks"
    case .manageCluster: "changing the cluster"
    case .manageAccess: "managing access"
    }
  }
}

extension Query {
  package var action: AccessAction {
    switch self {
    // Answers about tasks are redacted for other users.
    case .tasks, .queue, .explain, .explainTask: .view
    case .schedules: .submit
    // Settings that may contain secrets are redacted for all but operators.
    case .pools, .channels, .messages: .view
    case .nodes, .images, .nodeLoads, .sharingNodes, .racks, .waitingJobs, .usage, .spans: .view
    case .jobs, .policy, .frameworks, .offers, .roles, .users, .user, .overview, .fileNeeds: .view
    }
  }
}

extension OperatorCommand {
  package var action: AccessAction {
    switch self {
    case .cancel, .hold, .release, .priority, .retry, .resize, .timeLimit, .close, .complete, .deleteFiles,
      .forget,
      .removeFramework, .requeue, .signal, .update:
      .manageJob
    case .policy, .policyChange, .role, .forgetRole, .user, .drain, .windows, .resume, .moveRack, .moveNodes,
      .pools:
      .manageCluster
    case .acceptDataSet: .manageCluster
    case .removeNode: .manageAccess
    case .channel(.test): .submit
    case .channel: .manageCluster
    case .schedule: .submit
    }
  }

  /// The name of the command and its object in the audit file.
  package func audited(_ selectors: [TaskSelector]) -> (verb: String, object: String) {
    let tasks = Self.list(selectors.lazy.map(\.audited))
    return switch self {
    case .cancel: ("cancel", tasks)
    case .hold: ("hold", tasks)
    case .release: ("release", tasks)
    case .priority: ("set-priority", tasks)
    case .retry: ("retry", tasks)
    case .requeue, .signal, .update: (journalName, tasks)
    case .resize: ("resize", tasks)
    case .timeLimit: ("set-time-limit", tasks)
    case .close, .complete: ("close", tasks)
    case .deleteFiles, .forget: ("delete-files", tasks)
    case .policy(let setting): ("set-policy", setting.order.word)
    case .policyChange(let change): ("set-policy", change.order?.word ?? change.placement?.word ?? "")
    case .role(let change): ("set-role", change.name)
    case .user(let change): ("set-user", change.name)
    case .schedule(let command): ("\(command.audited.verb)-schedule", command.audited.object)
    case .forgetRole(let name): ("forget-role", name)
    case .removeFramework(let id): ("remove-framework", id.text)
    case .drain(let nodes, _, _): ("drain", Self.list(nodes))
    case .windows(let nodes, .plan): ("plan-window", Self.list(nodes))
    case .windows(let nodes, .cancel): ("cancel-windows", Self.list(nodes))
    case .resume(let nodes): ("resume", Self.list(nodes))
    case .moveRack(let rack, _): ("move-rack", rack)
    case .moveNodes(let nodes, _): ("move-nodes", Self.list(nodes))
    case .acceptDataSet(let set, let node): ("accept-data", "\(set) on \(node)")
    case .removeNode(let node): ("remove-node", node)
    case .pools(.set(let pools, _)): ("set-pools", Self.list(pools.map(\.name)))
    case .pools(.remove(let name)): ("remove-pool", name)
    case .pools(.limit): ("limit-pools", "")
    case .channel(let command): ("\(command.audited.verb)-channel", command.audited.object)
    }
  }

  /// A command can name a million objects, which would fill the audit file.
  private static let listedMax = 20

  private static func list(_ names: some Collection<String>) -> String {
    let first = names.prefix(listedMax).joined(separator: ", ")
    return names.count > listedMax ? "\(first) and \(names.count - listedMax) more" : first
  }
}

extension TaskSelector {
  fileprivate var audited: String {
    description + (state.map { " state=\($0)" } ?? "") + (user.map { " user=\($0)" } ?? "")
  }
}
