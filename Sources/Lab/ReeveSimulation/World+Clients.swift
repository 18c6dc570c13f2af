import ReeveCore
import ReeveModel

/// A user of the cluster. Unanswered requests are sent again on the next connection.
struct Client: Sendable {
  var lifecycle = Lifecycle()
  var plannedRequests: [PlannedRequest]
  var connection: ConnectionID?
  var isBackingOff = false

  init(_ plannedRequests: [PlannedRequest]) { self.plannedRequests = plannedRequests }

  struct PlannedRequest: Sendable {
    var request: Request
    var time: Instant
    /// The errand whose answer this one waits for.
    var prerequisite: Int?
    /// The connection on which the request was last sent.
    var sentOn: ConnectionID?
    var askedAt = Instant(microseconds: 0)
    var isDone = false
    /// Whether the job may be rejected, for example because it is too large or its ID is taken.
    var mayBeRefused = false
    var mustBeRefused = false
    /// Whether the command may refer to something that the master doesn't know yet.
    var mayBeUnknown = false
    var wasRefused = false
  }

  var isDone: Bool { plannedRequests.allSatisfy(\.isDone) }
}

extension World {
  mutating func clientTurn(_ clientIndex: Int) {
    let inbox = clients[clientIndex].lifecycle.inbox
    clients[clientIndex].lifecycle.inbox.removeAll()
    for item in inbox {
      switch item {
      case .closed(let id) where clients[clientIndex].connection == id:
        disconnected(clientIndex)
      case .heard(let id, .answer(let tag, let effect)):
        noteHeard(id, by: .client(clientIndex))
        answered(tag, effect, clientIndex)
      default: break
      }
    }
    if clients[clientIndex].lifecycle.isTickDue {
      clients[clientIndex].lifecycle.isTickDue = false
      giveUpOnSilence(clientIndex)
    }
    if clients[clientIndex].lifecycle.isRetryDue {
      clients[clientIndex].lifecycle.isRetryDue = false
      clients[clientIndex].isBackingOff = false
    }
    if !clients[clientIndex].isBackingOff { sendPlannedRequests(clientIndex) }
  }

  private mutating func disconnected(_ clientIndex: Int) {
    clients[clientIndex].connection = nil
    clients[clientIndex].isBackingOff = true
    retryLater(.client(clientIndex))
  }

  private mutating func sendPlannedRequests(_ clientIndex: Int) {
    for requestIndex in clients[clientIndex].plannedRequests.indices {
      let plannedRequest = clients[clientIndex].plannedRequests[requestIndex]
      guard !plannedRequest.isDone, plannedRequest.time <= now,
        plannedRequest.prerequisite.map({ clients[clientIndex].plannedRequests[$0].isDone }) ?? true
      else {
        continue
      }
      if let first = plannedRequest.prerequisite, clients[clientIndex].plannedRequests[first].wasRefused {
        clients[clientIndex].plannedRequests[requestIndex].wasRefused = true
        clients[clientIndex].plannedRequests[requestIndex].isDone = true
        continue
      }
      let id = clients[clientIndex].connection ?? dial(.user, from: .client(clientIndex), to: .master)
      clients[clientIndex].connection = id
      guard plannedRequest.sentOn != id else { continue }
      clients[clientIndex].plannedRequests[requestIndex].sentOn = id
      clients[clientIndex].plannedRequests[requestIndex].askedAt = now
      observe(.requested(UInt64(clientIndex << 32 | requestIndex), plannedRequest.request))
      send(.request(requestIndex, plannedRequest.request.withKey), on: id, from: .client(clientIndex))
    }
  }

  /// Closes a connection with an overdue request, which is then sent again. Watches may take longer.
  private mutating func giveUpOnSilence(_ clientIndex: Int) {
    guard let id = clients[clientIndex].connection else { return }
    let isOverdue = clients[clientIndex].plannedRequests.contains { plannedRequest in
      guard !plannedRequest.isDone, plannedRequest.sentOn == id else { return false }
      return now - plannedRequest.askedAt > (plannedRequest.request.isLong ? .seconds(30) : .seconds(4))
    }
    guard isOverdue else { return }
    close(id, by: .client(clientIndex))
    disconnected(clientIndex)
  }

  private mutating func answered(_ tag: Int, _ effect: MasterEffect, _ clientIndex: Int) {
    addTrace(.client(clientIndex), 50, "hears \(effect)")
    clients[clientIndex].lifecycle.attemptsToConnect = 0
    switch effect {
    case .submitted(_, .failure(let refusal)) where isTemporary(refusal),
      .obeyed(_, .failure(let refusal)) where isTemporary(refusal),
      .watchEnded(_, let refusal?) where isTemporary(refusal),
      .followRefused(_, let refusal) where isTemporary(refusal):
      clients[clientIndex].plannedRequests[tag].sentOn = nil
      clients[clientIndex].plannedRequests[tag].time = now + .seconds(1)
    case .submitted(_, .success(let submission)):
      if submission.isDuplicate { invariants.tally[.sameJobAgain] += 1 }
      if clients[clientIndex].plannedRequests[tag].mustBeRefused {
        reportViolation("an id names one job", "\(effect)")
      }
      checkKey(of: submission, clients[clientIndex].plannedRequests[tag].request)
      clients[clientIndex].plannedRequests[tag].isDone = true
    case .submitted(_, .failure(let refusal)):
      if refusal.code == .conflict { invariants.tally[.otherJobAgain] += 1 }
      if !clients[clientIndex].plannedRequests[tag].mayBeRefused,
        !clients[clientIndex].plannedRequests[tag].mustBeRefused
      {
        reportViolation("valid jobs are accepted", "\(refusal)")
      }
      clients[clientIndex].plannedRequests[tag].wasRefused = true
      clients[clientIndex].plannedRequests[tag].isDone = true
    case .obeyed(_, .success(let count)):
      if case .order(.cancel, _) = clients[clientIndex].plannedRequests[tag].request, count == 0 {
        invariants.tally[.cancelledEnded] += 1
      }
      clients[clientIndex].plannedRequests[tag].isDone = true
    case .obeyed(_, .failure) where clients[clientIndex].plannedRequests[tag].mayBeUnknown:
      clients[clientIndex].plannedRequests[tag].isDone = true
    case .answered, .watchEnded(_, nil): clients[clientIndex].plannedRequests[tag].isDone = true
    case .obeyed(_, .failure(let refusal)), .watchEnded(_, .some(let refusal)),
      .followRefused(_, let refusal):
      reportViolation(
        "what was acknowledged is known",
        "\(clients[clientIndex].plannedRequests[tag].request.summary): \(refusal)"
      )
    case .followed(_, let view):
      if view.state.isTerminal { clients[clientIndex].plannedRequests[tag].isDone = true }
    default: break
    }
  }
}

extension World {
  /// Whether a client repeats its request until a healthy master leads, and knows its nodes.
  func isTemporary(_ refusal: Refusal) -> Bool {
    guard refusal.code == .unavailable else { return false }
    return refusal.field == "exclusive" || options.hasReplicas && ["disk", "archive"].contains(refusal.field)
  }

  /// Checks that a repeated call without an ID gets the job that the first one created.
  private mutating func checkKey(of submission: Submission, _ request: Request) {
    guard case .submit(let spec) = request, !spec.key.isEmpty else { return }
    let key = invariants.ledger.jobs[submission.id]?.parts.first?.spec.key
    if key != spec.key { reportViolation("a repeated submission creates no second job", "\(submission)") }
  }
}

extension Request {
  /// Gives all submissions of a job the same key, so that a client can repeat them.
  fileprivate var withKey: Request {
    guard case .submit(var spec) = self, spec.key.isEmpty, spec.addition.isEmpty else { return self }
    spec.key = "request-of-\(spec.user)-for-\(spec.id)"
    return .submit(spec)
  }

  /// Whether the answer comes only when something happens.
  var isLong: Bool {
    switch self {
    case .watch, .follow: true
    case .submit, .order, .ask: false
    }
  }
}
