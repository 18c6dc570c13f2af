import ReeveModel

/// The roles in which one user may run jobs and frameworks.
struct RoleAccess {
  private let user: String
  /// `nil`: the user is an operator without own roles.
  private let allowed: [String]?
  private let table: FrameworkTable

  init(of user: String, in state: ClusterState) {
    self.user = user
    allowed = state.limits.records.isEmpty ? nil : state.limits.limits(of: state.limits[user]).roles
    table = state.frameworks
  }

  /// The role of work that names none. Continued work keeps its earlier role while the user may use that.
  func defaultRole(continuing earlier: String?, isFramework: Bool = false) -> String {
    if let earlier, refusal(of: earlier, isFramework: isFramework) == nil { return earlier }
    return UserLimits.defaultRole(among: allowed ?? [])
  }

  /// The reason to reject work in a role. The framework of an operator may introduce a role.
  func refusal(of role: String, isFramework: Bool = false) -> Refusal? {
    let exists = table.hasRole(role)
    guard let allowed else { return exists || isFramework ? nil : .unknownRole(role, field: "role") }
    if exists, allowed.contains(role) || allowed.contains(UserLimits.anyRole) { return nil }
    let choices = allowed.map { $0 == UserLimits.anyRole ? "a role from `reeve roles`" : $0.quoted }
    return Refusal(
      limit: "roles",
      of: user,
      field: "role",
      "can't use the \(exists ? "" : "unknown ")role \(role.quoted)",
      advice: "give a new job or framework \(choices.joined(separator: " or "))"
    )
  }
}

extension ClusterState {
  /// The role of a submission. An addition or a repeated submission has the role of its job.
  func role(ofSubmitted spec: JobSpec, isResumption: Bool) throws(Refusal) -> String {
    guard !isResumption, let head = jobs[spec.id, of: spec.user] else {
      guard spec.role.isEmpty else { return spec.role }
      let earlier = isResumption ? role(ofJob: spec.files.source) : nil
      return RoleAccess(of: spec.user, in: self).defaultRole(continuing: earlier)
    }
    let fixed = role(ofJob: head)
    guard spec.role.isEmpty || spec.role == fixed || spec.addition.isEmpty else {
      throw Refusal(
        .conflict,
        field: "role",
        "job \"\(spec.id)\" has the role \(fixed.quoted), so its tasks can't have \(spec.role.quoted)",
        hint: "leave out the role, or submit the tasks as a new job"
      )
    }
    return spec.role.isEmpty ? fixed : spec.role
  }

  /// Rejects the removal of a role that a user or an unfinished job has. They would escape its limit.
  func checkUnused(role name: String) throws(Refusal) {
    let members = limits.records.values.filter { $0.limits.roles?.contains(name) == true }
    if let user = members.map(\.name).min() {
      let isDefault = user == UserRecord.defaultName
      throw Refusal(
        .conflict,
        field: "role",
        "role \(name.quoted) is among the roles of \(isDefault ? "all users" : "user \(user.quoted)")",
        hint: "first set others with `reeve users set \(isDefault ? "--default" : user.shellWord) --roles`"
      )
    }
    for i in jobs.jobs.indices where jobs.jobs[i].spec.role == name && !jobs.isOver(jobs.jobs[i].head) {
      throw Refusal(
        .conflict,
        field: "role",
        "role \(name.quoted) has the unfinished job \"\(fullName(ofJob: jobs.jobs[i].number))\"",
        hint: "wait for its jobs or cancel them; `reeve ps -o wide` shows the roles"
      )
    }
  }
}

extension Refusal {
  static func unknownRole(_ name: String, field: String) -> Refusal {
    Refusal(
      .invalid,
      field: field,
      "unknown role \(name.quoted)",
      hint:
        "list all roles with `reeve roles`, or create it with `reeve roles set \(name.shellWord) --weight 1`"
    )
  }
}
