import ReeveCore
import ReeveModel

/// A user of the cluster. Unanswered requests are sent again on the next connection.
struct Client: Sendable {
  var life = Life()
  var errands: [Errand]
  var connection: ConnectionID?
  var isBackingOff = false

  init(_ errands: [Errand]) { self.errands = errands }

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
  mutating func clientTurn(_ i: Int) {
    let inbox = clients[i].life.inbox
    clients[i].life.inbox.removeAll()
    for item in inbox {
      switch item {
      case .closed(let id) where clients[i].connection == id:
        disconnected(i)
      case .heard(let id, .answer(let tag, let effect)):
        noteHeard(id, by: .client(i))
        answered(tag, effect, i)
      default: break
      }
    }
    if clients[i].life.isTickDue {
      clients[i].life.isTickDue = false
      giveUpOnSilence(i)
    }
    if clients[i].life.isRetryDue {
      clients[i].life.isRetryDue = false
      clients[i].isBackingOff = false
    }
    if !clients[i].isBackingOff { runErrands(i) }
  }

  private mutating func disconnected(_ i: Int) {
    clients[i].connection = nil
    clients[i].isBackingOff = true
    retryLater(.client(i))
  }

  private mutating func runErrands(_ i: Int) {
    for e in clients[i].errands.indices {
      let errand = clients[i].errands[e]
      guard !errand.isDone, errand.time <= now, errand.after.map({ clients[i].errands[$0].isDone }) ?? true
      else {
        continue
      }
      if let first = errand.after, clients[i].errands[first].wasRefused {
        clients[i].errands[e].wasRefused = true
        clients[i].errands[e].isDone = true
        continue
      }
      let id = clients[i].connection ?? dial(.user, from: .client(i), to: .master)
      clients[i].connection = id
      guard errand.askedOn != id else { continue }
      clients[i].errands[e].askedOn = id
      clients[i].errands[e].askedAt = now
      send(.request(e, errand.request), on: id, from: .client(i))
    }
  }

  /// Closes a connection with an overdue request, which is then sent again. Watches may take longer.
  private mutating func giveUpOnSilence(_ i: Int) {
    guard let id = clients[i].connection else { return }
    let isOverdue = clients[i].errands.contains { errand in
      guard !errand.isDone, errand.askedOn == id else { return false }
      return now - errand.askedAt > (errand.request.isLong ? .seconds(30) : .seconds(4))
    }
    guard isOverdue else { return }
    close(id, by: .client(i))
    disconnected(i)
  }

  private mutating func answered(_ tag: Int, _ effect: MasterEffect, _ i: Int) {
    note(.client(i), 50, "hears \(effect)")
    clients[i].life.attemptsToConnect = 0
    switch effect {
    case .submitted(_, .success(let submission)):
      if submission.known { promises.tally[.sameJobAgain] += 1 }
      if clients[i].errands[tag].mustBeRefused { find("an id names one job", "\(effect)") }
      checkKey(of: submission, clients[i].errands[tag].request)
      clients[i].errands[tag].isDone = true
    case .submitted(_, .failure(let refusal)):
      if refusal.code == .conflict { promises.tally[.otherJobAgain] += 1 }
      if !clients[i].errands[tag].mayBeRefused, !clients[i].errands[tag].mustBeRefused {
        find("valid jobs are accepted", "\(refusal)")
      }
      clients[i].errands[tag].wasRefused = true
      clients[i].errands[tag].isDone = true
    case .obeyed(_, .success(let count)):
      if case .order(.cancel, _) = clients[i].errands[tag].request, count == 0 {
        promises.tally[.cancelledEnded] += 1
      }
      clients[i].errands[tag].isDone = true
    case .obeyed(_, .failure) where clients[i].errands[tag].mayBeUnknown:
      clients[i].errands[tag].isDone = true
    case .answered, .watchEnded(_, nil): clients[i].errands[tag].isDone = true
    case .obeyed(_, .failure(let refusal)), .watchEnded(_, .some(let refusal)),
      .followRefused(_, let refusal):
      find("what was acknowledged is known", "\(clients[i].errands[tag].request.summary): \(refusal)")
    case .followed(_, let view, _): if view.state.isTerminal { clients[i].errands[tag].isDone = true }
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
