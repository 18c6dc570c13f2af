package import ReeveModel

/// A request to change the resources of a running attempt.
package struct ResizeRequest: Equatable, Sendable {
  /// Identifies the request in its answer.
  package var ticket: UInt64
  package var attempt: AttemptID
  package var change: ResourceChange
  /// The memory in use, in bytes. The new limit can't be lower.
  package var memoryUsed: Int64

  package init(ticket: UInt64, attempt: AttemptID, change: ResourceChange, memoryUsed: Int64) {
    self.ticket = ticket
    self.attempt = attempt
    self.change = change
    self.memoryUsed = memoryUsed
  }
}

// Resizing of attempts. The agent decides, because it knows best which resources are free. The rack scheduler
// hears of it in the next report. Launches that it has sent for these resources wait or return.
extension AgentCore {
  mutating func resize(_ request: ResizeRequest, at now: Now, into effects: inout [AgentEffect]) {
    do throws(Refusal) {
      let resources = try resized(request)
      let limit = try timeLimit(after: request, at: now)
      if let limit { attempts.setTimeLimit(of: request.attempt, to: limit, at: now) }
      resize(request.attempt, to: resources, timeLimit: limit, into: &effects)
      effects.append(.answer(request.ticket, .success(resources)))
      startWaiting(at: now)
    } catch {
      effects.append(.answer(request.ticket, .failure(error)))
    }
  }

  mutating func resize(
    _ attempt: AttemptID,
    to resources: Resources,
    timeLimit: TimeSpan? = nil,
    into effects: inout [AgentEffect]
  ) {
    attempts.resize(attempt, to: resources)
    outbox.resize(ResizedAttempt(attempt: attempt, resources: resources))
    effects.append(.resize(attempt, resources, timeLimit: timeLimit))
  }

  /// Checks the time limit of a request.
  /// - Returns: the new limit. `nil`: unchanged.
  private func timeLimit(after request: ResizeRequest, at now: Now) throws(Refusal) -> TimeSpan? {
    guard request.change.time != nil, let row = attempts[request.attempt],
      let limit = request.change.timeLimit(replacing: row.timeLimit)
    else { return nil }
    try request.change.validateTime(replacing: row.timeLimit, warning: row.warning)
    let runTime = attempts.runTime(of: request.attempt, at: now)
    guard limit <= runTime else { return limit }
    throw Refusal(
      .conflict,
      field: "time",
      "the task has already run for \(Amounts.span(runTime)), so a limit of \(Quantity.text(limit)) would stop it",
      hint: "count the limit from the start of the task, or add time, such as +10m"
    )
  }

  /// Checks a request.
  /// - Returns: the new resources of the attempt.
  private func resized(_ request: ResizeRequest) throws(Refusal) -> Resources {
    guard let row = attempts[request.attempt], row.isStarted, row.kill == .none else {
      throw Refusal(.conflict, "attempt \(request.attempt) isn't running or is being stopped")
    }
    if row.isMember, request.change.affectsResources { throw Refusal(resizingGang: "the task") }
    let newResources = request.change.applied(to: row.resources)
    try newResources.validate(at: "")
    let growth = (newResources - row.resources).orZero
    var free = attempts.free.orZero
    free.memory = max(0, freeMemory(for: request.attempt))
    if !growth.fits(in: free) {
      throw Refusal(
        .unavailable,
        "the task requests \(growth.words) more, but its node has only \(free.words) free",
        hint: "request less, or try again when other tasks have ended"
      )
    }
    if newResources.memory == 0, row.resources.memory > 0 {
      throw Refusal(
        .conflict,
        field: "memory",
        "a running task can't give up its memory request",
        hint: "request more than 0"
      )
    }
    if newResources.memory < row.resources.memory, newResources.memory < request.memoryUsed {
      throw Refusal(
        .conflict,
        field: "memory",
        "the new limit of \(Quantity.text(bytes: newResources.memory)) is less than the "
          + "\(Quantity.text(bytes: request.memoryUsed)) that the task uses now",
        hint: "request at least \(Quantity.text(bytes: request.memoryUsed))"
      )
    }
    return newResources
  }
}

extension Refusal {
  init(resizingGang subject: String) {
    self.init(
      .conflict,
      "\(subject) runs on several nodes, so only its time limit can change",
      hint: "cancel it, and submit it with the new request"
    )
  }
}
