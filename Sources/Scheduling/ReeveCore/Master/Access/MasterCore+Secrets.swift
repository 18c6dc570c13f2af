import ReeveModel

// Secrets of users. Jobs and launches contain only their names.
extension MasterCore {
  mutating func setSecret(_ secret: EncryptedSecret, id: UInt64, into effects: inout [MasterEffect])
    throws(Refusal) -> CredentialRecord
  {
    var record = CredentialRecord(id: id, .secret(secret))
    try checkRoom(for: record)
    let hint = "remove some with `reeve secret remove NAME`"
    if let replaced = cluster.state.credentials.secret(secret.name, of: secret.user) {
      record.id = replaced.id
    } else if cluster.state.credentials.secrets(of: secret.user).count >= EncryptedSecret.countMax {
      throw Refusal(
        .tooLarge,
        "you have reached the limit of \(EncryptedSecret.countMax) secrets",
        hint: hint
      )
    }
    let replacedBytes = cluster.state.credentials.records[record.id]?.secret?.ciphertext.count ?? 0
    try admit(bytes: secret.ciphertext.count - replacedBytes, of: secret.user)
    var bytes = secret.ciphertext.count
    for other in cluster.state.credentials.records.values where other.id != record.id {
      bytes += other.secret?.ciphertext.count ?? 0
    }
    guard bytes <= CredentialTable.secretBytesMax else {
      let problem =
        "the cluster has reached its limit of \(CredentialTable.secretBytesMax >> 20)MiB of secrets"
      throw Refusal(.tooLarge, problem, hint: hint)
    }
    commit(.accessChanged(.recorded(record)), into: &effects)
    return record
  }

  mutating func removeSecret(_ name: String, of user: String, into effects: inout [MasterEffect])
    throws(Refusal) -> CredentialRecord
  {
    guard let record = cluster.state.credentials.secret(name, of: user) else {
      let hint = "list yours with `reeve secret list`"
      throw Refusal(.notFound, field: "name", "secret \(name.quoted) not found", hint: hint)
    }
    commit(.accessChanged(.dropped([record.id])), into: &effects)
    return record
  }

  /// An attempt on a node. Before its start, the master knows only its rack, and believes each node there.
  ///
  /// A member must be on its own node. The result is then the attempt of its task.
  func verifiedAttempt(_ task: TaskNumber, _ attempt: AttemptID, on name: String) throws(Refusal)
    -> ActiveTask
  {
    if let member = cluster.state.member(task, attempt), let active = cluster.state.active[task],
      member.node == cluster.state.registry.node(named: name)
    {
      return active
    }
    guard let active = cluster.state.current(task, attempt), !cluster.state.isActiveGang(task),
      let node = cluster.state.registry.node(named: name),
      active.hasStarted ? active.node == node : active.rack == cluster.state.registry[node].rack
    else {
      // After a fail-over or a move of the node, the rack reports the attempt. It is then accepted or killed.
      throw Refusal(.unavailable, "attempt \(attempt) isn't assigned to node \(name.quoted)")
    }
    return active
  }

  func secrets(of task: TaskNumber, _ attempt: AttemptID, on name: String) throws(Refusal)
    -> [CredentialRecord]
  {
    let active = try verifiedAttempt(task, attempt, on: name)
    let names = cluster.state.templates[active.template.index].secrets
    let head = cluster.state.jobs[active.job].head
    return try secrets(named: names, of: cluster.state.jobs[head].spec.user)
  }

  /// Rejects a job with an unknown secret.
  /// - Returns: the job without inherited variables that have the name of one of its secrets. The submitter's
  ///   shell may have the value, which must not reach the journal.
  func checkingSecrets(of spec: JobSpec) throws(Refusal) -> JobSpec {
    var names: Set<String> = []
    for i in spec.templates.indices { names.formUnion(spec.templates[i].secrets) }
    guard !names.isEmpty else { return spec }
    _ = try secrets(named: names.sorted(), of: spec.user)
    var spec = spec
    for i in spec.templates.indices
    where spec.templates[i].inheritedEnvironment.contains(where: { names.contains($0.name) }) {
      spec.templates[i].inheritedEnvironment.removeAll { names.contains($0.name) }
    }
    return spec
  }

  private func secrets(named names: [String], of user: String) throws(Refusal) -> [CredentialRecord] {
    try names.map { name throws(Refusal) in
      guard let record = cluster.state.credentials.secret(name, of: user) else {
        let hint = "store it with `reeve secret set \(name)`"
        throw Refusal(.invalid, field: "secrets", "secret \(name.quoted) not found", hint: hint)
      }
      return record
    }
  }
}
