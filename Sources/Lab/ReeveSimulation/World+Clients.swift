import ReeveCore
import ReeveModel

/// A user of the cluster. Unanswered requests are sent again on the next connection.
struct Client: Sendable {
  var life = Life()
  var errands: [Errand]
  var connection: ConnectionID?
  var isBackingOff = false

  init(_ plannedRequests: [Errand]) { self.errands = plannedRequests }

  struct Errand: Sendable {
    var request: Request
    var time: Instant
    /// The errand whose answer this one waits for.
    var after: Int?
    /// The connection on which the request was last sent.
    var askedOn: ConnectionID?
    var askedAt = Instant(microseconds: 0)
    var isDone = false
    /// Whether the job may be rejected, for example because it is too large or its ID is taken.
    var mayBeRefused = false
    var mustBeRefused = false
    /// Whether the command may refer to something that the master doesn't know yet.
    var mayBeUnknown = false
    var wasRefused = false
  }

  var isDone: Bool { errands.allSatisfy(\.isDone) }
}

extension World {
  mutating func clientTurn(_ clientIndex: Int) {
    let inbox = clients[clientIndex].life.inbox
    clients[clientIndex].life.inbox.removeAll()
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
    if clients[clientIndex].life.isTickDue {
      clients[clientIndex].life.isTickDue = false
      giveUpOnSilence(clientIndex)
    }
    if clients[clientIndex].life.isRetryDue {
      clients[clientIndex].life.isRetryDue = false
      clients[clientIndex].isBackingOff = false
    }
    if !clients[clientIndex].isBackingOff { runErrands(clientIndex) }
  }

  private mutating func disconnected(_ clientIndex: Int) {
    clients[clientIndex].connection = nil
    clients[clientIndex].isBackingOff = true
    retryLater(.client(clientIndex))
  }

  private mutating func runErrands(_ clientIndex: Int) {
    for requestIndex in clients[clientIndex].errands.indices {
      let plannedRequest = clients[clientIndex].errands[requestIndex]
      guard !plannedRequest.isDone, plannedRequest.time <= now, plannedRequest.after.map({ clients[clientIndex].errands[$0].isDone }) ?? true
      else {
        continue
      }
      if let first = plannedRequest.after, clients[clientIndex].errands[first].wasRefused {
        clients[clientIndex].errands[requestIndex].wasRefused = true
        clients[clientIndex].errands[requestIndex].isDone = true
        continue
      }
      let id = clients[clientIndex].connection ?? dial(.user, from: .client(clientIndex), to: .master)
      clients[clientIndex].connection = id
      guard plannedRequest.askedOn != id else { continue }
      clients[clientIndex].errands[requestIndex].askedOn = id
      clients[clientIndex].errands[requestIndex].askedAt = now
      send(.request(requestIndex, plannedRequest.request), on: id, from: .client(clientIndex))
    }
  }

  /// Closes a connection with an overdue request, which is then sent again. Watches may take longer.
  private mutating func giveUpOnSilence(_ clientIndex: Int) {
    guard let id = clients[clientIndex].connection else { return }
    let isOverdue = clients[clientIndex].errands.contains { plannedRequest in
      guard !plannedRequest.isDone, plannedRequest.askedOn == id else { return false }
      return now - plannedRequest.askedAt > (plannedRequest.request.isLong ? .seconds(30) : .seconds(4))
    }
    guard isOverdue else { return }
    close(id, by: .client(clientIndex))
    disconnected(clientIndex)
  }

  private mutating func answered(_ tag: Int, _ effect: MasterEffect, _ clientIndex: Int) {
    note(.client(clientIndex), 50, "hears \(effect)")
    clients[clientIndex].life.attemptsToConnect = 0
    switch effect {
    case .submitted(_, .success(let submission)):
      if submission.known { promises.tally[.sameJobAgain] += 1 }
      if clients[clientIndex].errands[tag].mustBeRefused { find("an id names one job", "\(effect)") }
      checkKey(of: submission, clients[clientIndex].errands[tag].request)
      clients[clientIndex].errands[tag].isDone = true
    case .submitted(_, .failure(let refusal)):
      if refusal.code == .conflict { promises.tally[.otherJobAgain] += 1 }
      if !clients[clientIndex].errands[tag].mayBeRefused, !clients[clientIndex].errands[tag].mustBeRefused {
        find("valid jobs are accepted", "\(refusal)")
      }
      clients[clientIndex].errands[tag].wasRefused = true
      clients[clientIndex].errands[tag].isDone = true
    case .obeyed(_, .success(let count)):
      if case .order(.cancel, _) = clients[clientIndex].errands[tag].request, count == 0 {
        promises.tally[.cancelledEnded] += 1
      }
      clients[clientIndex].errands[tag].isDone = true
    case .obeyed(_, .failure) where clients[clientIndex].errands[tag].mayBeUnknown:
      clients[clientIndex].errands[tag].isDone = true
    case .answered, .watchEnded(_, nil): clients[clientIndex].errands[tag].isDone = true
    case .obeyed(_, .failure(let refusal)), .watchEnded(_, .some(let refusal)),
      .followRefused(_, let refusal):
      find("what was acknowledged is known", "\(clients[clientIndex].errands[tag].request.summary): \(refusal)")
    case .followed(_, let view, _): if view.state.isTerminal { clients[clientIndex].errands[tag].isDone = true }
    default: break
    }
  }
}

extension World {
  /// Checks that a repeated call without an ID gets the job that the first one created.
  private mutating func checkKey(of submission: Submission, _ request: Request) {
    guard case .submit(let spec) = request, !spec.key.isEmpty else { return }
    let key = promises.ledger.jobs[submission.id]?.parts.first?.spec.key
    if key != spec.key { find("a repeated submission creates no second job", "\(submission)") }
  }
}

extension Request {
  /// Whether the answer comes only when something happens.
  var isLong: Bool {
    switch self {
    case .watch, .follow: true
    case .submit, .order, .ask: false
    }
  }
}
