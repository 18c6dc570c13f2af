import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire

// Requests that need the runtime. Streams get promises, so that they can read further requests meanwhile.
extension UserCall {
  func submit(_ wire: Reeve_V1_JobSpec) -> Promise<Result<Submission, Refusal>> {
    do { return submit(try JobSpec(wire: wire)) } catch {
      return fulfilled(.failure(Refusal(ofRequest: error)))
    }
  }

  func submit(_ spec: JobSpec) -> Promise<Result<Submission, Refusal>> {
    // Otherwise a client could claim the files of any job.
    var spec = spec
    if spec.hasFiles { spec.files = JobFiles() }
    do { return runtime.submit(try permit.admit(spec), by: permit) } catch {
      return fulfilled(.failure(error))
    }
  }

  func resize(_ request: Reeve_V1_ResizeRequest) async throws(Refusal) -> Reeve_V1_ResizeReply {
    let attempt = AttemptID(request.attempt)
    return try await permit.audited("resize", object: "attempt \(attempt)") { () async throws(Refusal) in
      if !caller.ownsAllJobs {
        let answer = await runtime.queryCore(runtime.answers) { .attemptOwnerWanted($0, attempt) }.value
        guard case .jobs(let jobs, _) = answer, let job = jobs.first else {
          throw Refusal(
            .conflict,
            field: "attempt",
            "attempt \(attempt) isn't running",
            hint: "resize a running task"
          )
        }
        try caller.authorize(.manageJob, on: job.id, of: job.user)
      }
      let reply = try await runtime.resize(request)
      if reply.hasProblem, let refusal = try? Refusal(wire: reply.problem) { throw refusal }
      return reply
    }
  }

  /// - Returns: The number of tasks that waited for the node.
  func forget(node: String) async throws(Refusal) -> Int {
    try await permit.audited("forget-node", object: node) { () async throws(Refusal) in
      try TaskName.validate(node, of: "node", field: "node")
      let id = try commandID()
      return try await runtime.ask(runtime.forgets) {
        MasterEvent.forgetRequested($0, node: node, by: caller.user).identified(by: id)
      }.value.get()
    }
  }

  /// - Returns: The address of the next leader.
  func promote(_ address: String) async throws(Refusal) -> String {
    try await permit.audited("promote", object: address) { () async throws(Refusal) in
      try await masters.promote(address)
    }
  }

  private func fulfilled<Value>(_ value: Value) -> Promise<Value> {
    let promise = Promise<Value>()
    promise.fulfill(value)
    return promise
  }
}
