import ReeveModel

// The limits of roles, outside of the allocator's rounds.
extension FrameworkSessions {
  /// The attempts and offers of a role, as its limit counts them.
  func limitedUse(ofRole name: String, in cluster: Cluster) -> ResourceSet {
    usage(ofRole: name, in: cluster) + cluster.state.limits.headroom[role: name]
  }

  /// Whether the limit of a job's role leaves room for some amounts.
  func roleAllows(_ amounts: ResourceSet, of job: JobNumber, in cluster: Cluster) -> Bool {
    let role = cluster.state.frameworks.role(named: cluster.state.role(ofJob: job))
    return role.limit == .unlimited || role.allows(limitedUse(ofRole: role.name, in: cluster), and: amounts)
  }

  /// Rejects the growth of a running task that would take its role beyond the limit, or into its `kept` part.
  func checkRoleLimit(of job: JobNumber, adding growth: ResourceSet, kept: ResourceSet, in cluster: Cluster)
    throws(Refusal)
  {
    guard roleAllows(growth + kept, of: job, in: cluster) else {
      let role = cluster.state.frameworks.role(named: cluster.state.role(ofJob: job))
      let used = limitedUse(ofRole: role.name, in: cluster)
      let waiting = kept == .zero ? "" : "keeps \(role.limit.words(of: kept)) for a waiting task, "
      throw Refusal(
        .denied,
        "role \(role.name.quoted) is limited to \(role.limit.words), uses \(role.limit.words(of: used)), "
          + "\(waiting)and requests \(role.limit.words(of: growth)) more",
        hint:
          "wait for tasks to end, or ask an operator to run `reeve roles set \(role.name.shellWord) --limit`"
      )
    }
  }
}
