import Metrics
package import ReeveModel

/// Authorizes the requests of users, and records them in the audit file. gRPC and HTTP use the same gate.
package struct Gate: Sendable {
  package let audit: AuditLog

  package init(audit: AuditLog) { self.audit = audit }

  /// Admits a request if the caller's level allows the action. A rejection is recorded.
  /// - Parameters:
  ///   - caller: the authenticated user.
  ///   - address: the network address of the peer.
  ///   - action: the kind of request. The owners of jobs must still be checked.
  ///   - object: the subject of the request, for the audit file.
  /// - Returns: The permit, with which the handler records the result of a change.
  /// - Throws: `denied` if the level is too low.
  package func authorize(
    _ caller: Caller,
    at address: String,
    _ action: AccessAction,
    object: String
  ) throws(Refusal) -> Permit {
    let permit = Permit(caller: caller, address: address, audit: audit)
    try permit.require(action, object: object)
    return permit
  }

  /// Admits a gRPC call if its peer is a user whose level allows the action. A rejection is recorded.
  package func authorize(_ peer: Peer, _ action: AccessAction, object: String) throws(Refusal) -> Permit {
    guard let caller = peer.caller else {
      let refusal = Refusal(
        .denied,
        field: "token",
        "only users can call \(object)",
        hint: "send a user's token"
      )
      record(PeerCheck.Rejection(peer: peer, method: object, refusal: refusal))
      throw refusal
    }
    return try authorize(caller, at: peer.address, action, object: object)
  }

  /// Records a gRPC call that was rejected before it reached its service.
  package func record(_ rejection: PeerCheck.Rejection) {
    let peer = rejection.peer
    guard let actor = peer.caller?.user ?? peer.process?.name.description else {
      return recordRejection(of: rejection.method, from: peer.address)
    }
    let result = rejection.refusal.code.rawValue
    audit.record(
      AuditRecord(actor: actor, peer: peer.address, action: "call", object: rejection.method, result: result)
    )
  }

  /// Records a request whose peer isn't authenticated.
  package func recordRejection(of object: String, from address: String) {
    let result = AuditRecord.unauthenticated
    audit.record(AuditRecord(actor: "", peer: address, action: "login", object: object, result: result))
  }
}

/// A request that has passed the gate. Only the gate creates permits.
package struct Permit: Sendable {
  package let caller: Caller
  fileprivate let address: String
  fileprivate let audit: AuditLog

  /// Checks the caller's level for an action. A rejection is recorded.
  package func require(_ action: AccessAction, object: @autoclosure () -> String) throws(Refusal) {
    do throws(Refusal) { try caller.authorize(action) } catch {
      record(action.rawValue, object: object(), refusal: error)
      throw error
    }
  }

  /// Records the result of a request. `refusal`: `nil` if it succeeded.
  package func record(_ verb: String, object: String, refusal: Refusal? = nil) {
    let result = refusal?.code.rawValue ?? AuditRecord.success
    if refusal != nil, verb == "submit" { Metric.rejected.counter(reason: result).increment() }
    var record = AuditRecord(actor: caller.user, peer: address, action: verb, object: object, result: result)
    record.isOfOperator = caller.access == .operator
    audit.record(record)
  }

  /// Makes a change, and records its result.
  package func audited<Value>(
    _ verb: String,
    object: String,
    _ change: () async throws(Refusal) -> Value
  ) async throws(Refusal) -> Value {
    do throws(Refusal) {
      let value = try await change()
      record(verb, object: object)
      return value
    } catch {
      record(verb, object: object, refusal: error)
      throw error
    }
  }
}

extension Permit {
  /// Makes the caller the owner of a job that is about to be submitted. A rejection is recorded.
  package func admit(_ job: JobSpec) throws(Refusal) -> JobSpec {
    var job = job
    do throws(Refusal) {
      try caller.authorize(.submit)
      job.user = try caller.owner(requested: job.user)
    } catch {
      record("submit", object: job.id.text, refusal: error)
      throw error
    }
    if !caller.ownsAllJobs { job.pinInputSets() }
    return job
  }
}
