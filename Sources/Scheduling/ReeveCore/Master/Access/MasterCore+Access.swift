import ReeveModel

// Tokens, invitations, and nodes that join or are removed.
extension MasterCore {
  mutating func handle(
    _ request: AccessRequest,
    by user: String,
    for number: RequestNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    do throws(Refusal) {
      let records = try answer(request, by: user, at: now, into: &effects)
      effects.append(.accessAnswered(number, .success(records)))
    } catch { effects.append(.accessAnswered(number, .failure(error))) }
  }

  private mutating func answer(
    _ request: AccessRequest,
    by user: String,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> [CredentialRecord] {
    let wall = now.wall
    switch request {
    case .list: return cluster.state.credentials.sorted { $0.isTokenOrInvitation && !$0.hasExpired(at: wall) }
    case .create(let record):
      try create(record, at: wall, into: &effects)
      noteToken(record, by: user, at: now, into: &effects)
      let command = if case .user = record.purpose { "token create" } else { "nodes invite" }
      noteActor(CommandRecord(user: user, command: command), into: &effects)
      return [record]
    case .revoke(let id):
      let record = try revoke(id, into: &effects)
      noteToken(record, by: user, at: now, into: &effects)
      noteActor(CommandRecord(user: user, command: "token revoke"), into: &effects)
      return [record]
    case .join(let invitation, let id, let node, let keyDigest):
      let record = CredentialRecord(id: id, .node(name: node, keyDigest: keyDigest))
      return [try join(node, as: record, with: invitation, at: wall, into: &effects)]
    case .renew(let id): return cluster.state.credentials.records[id].map { [$0] } ?? []
    case .setSecret(let secret, let id):
      try state.limits[user].checkRights(.login)
      return [try setSecret(secret, id: id, into: &effects)]
    case .listSecrets: return cluster.state.credentials.secrets(of: user)
    case .removeSecret(let name): return [try removeSecret(name, of: user, into: &effects)]
    case .readSecrets(let task, let attempt, let node): return try secrets(of: task, attempt, on: node)
    case .admitLogin(let task): try admitLogin(of: task, at: now)
    case .publishFiles(let task, let attempt, let files, let node):
      _ = try verifiedAttempt(task, attempt, on: node)
      try publish(files, of: task, at: now, into: &effects)
    case .admitInput: try state.limits[user].checkRights(.login)
    case .admitUpload(let archive, let caller):
      noteLevel(of: caller, at: now, into: &effects)
      try admit(archive, of: user, at: wall)
    case .admitResize(let task, let attempt, let resources, let node):
      let active = try verifiedAttempt(task, attempt, on: node)
      try admitResize(of: task, active, to: resources, at: now, into: &effects)
    }
    return []
  }

  /// Journals the user of a command. An empty name means that the command has no user, as in simulations.
  mutating func noteActor(_ record: CommandRecord, into effects: inout [MasterEffect]) {
    if !record.user.isEmpty { commit(.commanded(record), into: &effects) }
  }

  /// Records a token or an invitation. Expired records are dropped here, so that they can't pile up.
  private mutating func create(
    _ record: CredentialRecord,
    at wall: WallTime,
    into effects: inout [MasterEffect]
  ) throws(Refusal) {
    let expired = cluster.state.credentials.sorted { $0.hasExpired(at: wall) }
    if !expired.isEmpty { commit(.accessChanged(.dropped(expired.map(\.id))), into: &effects) }
    try checkRoom(for: record)
    commit(.accessChanged(.recorded(record)), into: &effects)
  }

  func checkRoom(for record: CredentialRecord) throws(Refusal) {
    guard !leadership.isDiskLow else {
      throw Refusal(.unavailable, "the master's disk is nearly full", hint: "free some space, and try again")
    }
    guard cluster.state.credentials.records.count < CredentialTable.recordsMax else {
      throw Refusal(
        .tooLarge,
        "the cluster has reached its limit of \(CredentialTable.recordsMax) tokens, secrets, invitations and "
          + "joined nodes",
        hint: "revoke some with `reeve token revoke`"
      )
    }
    guard record.id != 0, cluster.state.credentials.records[record.id] == nil else {
      throw Refusal(.unavailable, "the random ID is already in use", hint: "try again")
    }
  }

  private mutating func revoke(_ id: UInt64, into effects: inout [MasterEffect]) throws(Refusal)
    -> CredentialRecord
  {
    guard let record = cluster.state.credentials.records[id], record.isTokenOrInvitation else {
      throw Refusal(
        .notFound,
        field: "id",
        "token \(CredentialRecord.text(ofID: id)) not found",
        hint: "list all tokens with `reeve token list`"
      )
    }
    commit(.accessChanged(.dropped([id])), into: &effects)
    return record
  }

  /// Records a node. A repeated request with the same key gets the first record, and uses no invitation.
  private mutating func join(
    _ name: String,
    as record: CredentialRecord,
    with id: UInt64,
    at wall: WallTime,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> CredentialRecord {
    let credential = cluster.state.credentials.record(ofNode: name)
    if let credential, credential.purpose == record.purpose { return credential }
    let invitation = try cluster.state.credentials.invitation(afterUseOf: id, at: wall)
    try checkRoom(for: record)
    let isRegistered = cluster.state.registry.node(named: name) != nil
    let record = try cluster.state.credentials.admit(record, ofNode: name, isRegistered: isRegistered)
    commit(.accessChanged(.recorded(invitation)), into: &effects)
    commit(.accessChanged(.recorded(record)), into: &effects)
    _ = unblock(name, into: &effects)
    return record
  }

  /// Accepts agents with the name of a removed node again.
  /// - Returns: `false` if the name wasn't blocked.
  mutating func unblock(_ name: String, into effects: inout [MasterEffect]) -> Bool {
    guard cluster.state.credentials.blockedNames.contains(name) else { return false }
    commit(.accessChanged(.nameBlocked(name, false)), into: &effects)
    return true
  }

  /// Removes a node in any state. A repeated command succeeds, because its first answer may have been lost.
  /// - Returns: the number of tasks that ran on the node.
  mutating func removeNode(_ name: String, at now: Now, into effects: inout [MasterEffect]) throws(Refusal)
    -> Int
  {
    let record = cluster.state.credentials.record(ofNode: name)
    let node = cluster.state.registry.node(named: name)
    guard record != nil || node != nil || cluster.state.credentials.blockedNames.contains(name) else {
      throw Refusal(
        .notFound,
        field: "node",
        "node \(name.quoted) not found",
        hint: "list all nodes with `reeve nodes`"
      )
    }
    if let record { commit(.accessChanged(.dropped([record.id])), into: &effects) }
    if !cluster.state.credentials.blockedNames.contains(name) {
      commit(.accessChanged(.nameBlocked(name, true)), into: &effects)
    }
    return expel(name, at: now, into: &effects)
  }

  /// Revokes the certificate of a node and takes it out of the registry, as far as it has either.
  /// - Returns: the number of tasks that ran on the node.
  mutating func expel(_ name: String, at now: Now, into effects: inout [MasterEffect]) -> Int {
    if let record = cluster.state.credentials.record(ofNode: name) {
      commit(.accessChanged(.dropped([record.id])), into: &effects)
    }
    // A later answer would register the node again. An agent that still runs asks anew.
    for lookup in membership.takeLookups(ofNode: name) {
      effects.append(.located(lookup.request, .failure(unserved(cluster.state.registry[lookup.rack].name))))
    }
    guard let node = cluster.state.registry.node(named: name) else { return 0 }
    let members = cluster.state.members { $0 == node }
    let attempts = cluster.state.active.filter {
      $0.value.node == node && !cluster.state.isActiveGang($0.key)
    }
    .sorted { $0.key < $1.key }
    .map { LostAttempt(TaskAttempt(attempt: $0.value.attempt, task: $0.key), on: node) }
    unregister(node, at: now, into: &effects)
    lose(attempts, at: now, into: &effects)
    return attempts.count + members.count
  }

  /// Whether a joined node reports an attempt that it can't have.
  ///
  /// An attempt without a known start belongs to a rack. Only a node that has moved can bring it to another
  /// rack. Agents with the cluster token aren't checked, because they could also act as a rack scheduler.
  @inline(__always) func isForged(_ activeTask: ActiveTask, by node: NodeNumber, on rack: RackNumber) -> Bool
  {
    guard activeTask.hasStarted ? activeTask.node != node : activeTask.rack != rack else { return false }
    // A removed node has no record any more, and reports of it may still be in transit.
    guard cluster.state.registry.has(node) else { return cluster.state.registry.wasRemoved(node) }
    return cluster.state.credentials.record(ofNode: cluster.state.registry[node].name) != nil
      && (activeTask.hasStarted || cluster.state.registry[node].lowestGeneration == .none)
  }
}
