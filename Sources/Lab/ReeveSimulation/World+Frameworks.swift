import ReeveCore
import ReeveModel

extension World {
  mutating func frameworkTurn(_ frameworkIndex: Int) {
    let inbox = frameworks[frameworkIndex].lifecycle.inbox
    frameworks[frameworkIndex].lifecycle.inbox.removeAll()
    for item in inbox {
      switch item {
      case .closed(let id) where frameworks[frameworkIndex].connection == id: lostMaster(frameworkIndex)
      case .heard(let id, .framework(let message)) where frameworks[frameworkIndex].connection == id:
        noteHeard(id, by: .framework(frameworkIndex))
        handle(message, frameworkIndex)
      case .heard(let id, .beat): noteHeard(id, by: .framework(frameworkIndex))
      default: break
      }
      guard frameworks[frameworkIndex].lifecycle.isUp else { return }
    }
    if frameworks[frameworkIndex].lifecycle.isTickDue {
      frameworks[frameworkIndex].lifecycle.isTickDue = false
      if let id = frameworks[frameworkIndex].connection {
        send(.beat(hasMaster: true), on: id, from: .framework(frameworkIndex))
        if connections[id.index].isSilent(for: .framework(frameworkIndex), at: now) {
          close(id, by: .framework(frameworkIndex))
          lostMaster(frameworkIndex)
        }
      }
      useHoard(frameworkIndex)
    }
    guard frameworks[frameworkIndex].lifecycle.isRetryDue else { return }
    frameworks[frameworkIndex].lifecycle.isRetryDue = false
    if frameworks[frameworkIndex].connection == nil, !frameworks[frameworkIndex].isDone {
      subscribe(frameworkIndex)
    }
  }

  private mutating func subscribe(_ frameworkIndex: Int) {
    let id = dial(.frameworkSession, from: .framework(frameworkIndex), to: .master)
    frameworks[frameworkIndex].connection = id
    send(
      .framework(.subscribe(frameworks[frameworkIndex].info, resuming: frameworks[frameworkIndex].job)),
      on: id,
      from: .framework(frameworkIndex)
    )
  }

  private mutating func lostMaster(_ frameworkIndex: Int) {
    forgetStream(frameworkIndex)
    retryLater(.framework(frameworkIndex))
  }

  /// Drops the state that belongs to a stream.
  mutating func forgetStream(_ frameworkIndex: Int) {
    frameworks[frameworkIndex].connection = nil
    frameworks[frameworkIndex].isWelcome = false
    frameworks[frameworkIndex].unansweredRequests = [:]
    frameworks[frameworkIndex].hoarded = []
  }

  private mutating func sendRequest(
    _ request: FrameworkRequest,
    as purpose: FrameworkProcess.RequestPurpose = .other,
    _ frameworkIndex: Int
  ) {
    guard let id = frameworks[frameworkIndex].connection else { return }
    frameworks[frameworkIndex].lastSerial += 1
    let serial = frameworks[frameworkIndex].lastSerial
    frameworks[frameworkIndex].unansweredRequests[serial] = purpose
    send(.framework(.request(serial, request)), on: id, from: .framework(frameworkIndex))
  }

  private mutating func handle(_ message: SimulatedFrameworkMessage, _ frameworkIndex: Int) {
    addTrace(.framework(frameworkIndex), 70, "hears \(message)")
    switch message {
    case .welcome(let welcome):
      frameworks[frameworkIndex].isWelcome = true
      frameworks[frameworkIndex].lifecycle.attemptsToConnect = 0
      if let job = frameworks[frameworkIndex].job, job != welcome.job {
        reportViolation(
          "a framework keeps its job",
          "\(welcome.framework) had \(job), and has \(welcome.job)"
        )
      }
      frameworks[frameworkIndex].job = welcome.job
      if !welcome.isResumed, welcome.job != welcome.framework { invariants.tally[.idReused] += 1 }
      if welcome.isResumed { invariants.tally[.resubscribed] += 1 }
      // Unanswered accepts have arrived or never will. The answer to this request shows which.
      sendRequest(.reconcile(frameworks[frameworkIndex].names(.sent)), frameworkIndex)
      declareDemand(frameworkIndex)
      finish(frameworkIndex)
    case .offers(let offers): for offer in offers { answer(offer, frameworkIndex) }
    case .rescinded(let ids):
      invariants.tally[.rescinded] += ids.count
      frameworks[frameworkIndex].hoarded.removeAll { ids.contains($0.id) }
      // A late answer ends the pause of a silent framework.
      if random.chance(0.9) { sendRequest(.decline(ids), frameworkIndex) }
    case .inverseOffers(let offers):
      invariants.tally[.inverseOffered] += offers.count
      for task in offers.flatMap(\.tasks) where frameworks[frameworkIndex].tasks[task] ?? .ended == .ended {
        reportViolation("inverse offers name running tasks", "\(frameworks[frameworkIndex].info.id)/\(task)")
      }
      if random.chance(0.5) { sendRequest(.kill(offers.flatMap(\.tasks)), frameworkIndex) }
    case .updates(let updates): handle(updates, frameworkIndex)
    case .reply(let serial, let result): handle(result, to: serial, frameworkIndex)
    case .refused(let refusal):
      // The framework was removed, because it was torn down or away for too long.
      if refusal.message.contains("newer stream") || isTemporary(refusal) { break }
      frameworks[frameworkIndex].isDone = true
    case .subscribe, .request: break
    }
  }

  private mutating func declareDemand(_ frameworkIndex: Int) {
    let count = frameworks[frameworkIndex].names(.toDo).count
    let shape = frameworks[frameworkIndex].template.shape
    var demand = ShapeDemand(
      key: 1,
      resources: shape.resources,
      units: shape.placement.units,
      constraints: shape.constraints,
      count: count,
      inputs: frameworks[frameworkIndex].template.inputs,
      isPinned: frameworks[frameworkIndex].isPinned
    )
    demand.nodes = shape.nodes
    sendRequest(.demand([demand]), frameworkIndex)
  }

  private mutating func answer(_ offer: FrameworkOffer, _ frameworkIndex: Int) {
    invariants.tally[.offered] += offer.count
    if !offer.units.isEmpty { invariants.tally[.offeredUnits] += offer.count }
    if offer.node != nil { invariants.tally[.offeredPinned] += offer.count }
    if random.chance(0.1) {
      invariants.tally[.declined] += 1
      return sendRequest(.decline([offer.id]), frameworkIndex)
    }
    if random.chance(0.15) {
      frameworks[frameworkIndex].hoarded.append(offer)
    } else {
      accept(offer, frameworkIndex)
    }
  }

  /// Accepts an offer late, if at all.
  private mutating func useHoard(_ frameworkIndex: Int) {
    guard frameworks[frameworkIndex].isWelcome, !frameworks[frameworkIndex].hoarded.isEmpty,
      random.chance(0.3)
    else { return }
    accept(frameworks[frameworkIndex].hoarded.removeFirst(), frameworkIndex)
  }

  private mutating func accept(_ offer: FrameworkOffer, _ frameworkIndex: Int) {
    let launchCount = random.chance(0.2) ? random.within(1...offer.count) : offer.count
    let names = Array(frameworks[frameworkIndex].names(.toDo).prefix(launchCount))
    guard !names.isEmpty else { return sendRequest(.decline([offer.id]), frameworkIndex) }
    frameworks[frameworkIndex].accepts += 1
    var spec = JobSpec(id: frameworks[frameworkIndex].info.id)
    spec.addition = "a\(frameworks[frameworkIndex].accepts)"
    spec.templates = [frameworks[frameworkIndex].template]
    // The tasks get these from their demand.
    spec.templates[0].constraints = []
    spec.templates[0].placement = .none
    for name in names {
      // Frameworks never see a short task running.
      let behaviour = Behaviour(milliseconds: name.hasSuffix("0") ? 2_000 : 1, status: 0)
      spec.append(name: name, template: 0, arguments: behaviour.arguments, after: [])
      frameworks[frameworkIndex].tasks[name] = .sent
      frameworks[frameworkIndex].acceptedNodes[name] = offer.nodes + [offer.node ?? ""]
    }
    sendRequest(
      .accept([offer.id], spec, hasRoom: true, defaults: [[.gpus, .otherUnits]]),
      as: .accept(names),
      frameworkIndex
    )
  }

  private mutating func handle(
    _ result: Result<FrameworkReply, Refusal>,
    to serial: UInt64,
    _ frameworkIndex: Int
  ) {
    guard let sentRequest = frameworks[frameworkIndex].unansweredRequests.removeValue(forKey: serial) else {
      return
    }
    switch (sentRequest, result) {
    case (.accept(let names), .success):
      for name in names where frameworks[frameworkIndex].tasks[name] == .sent {
        frameworks[frameworkIndex].tasks[name] = .accepted
      }
    case (.accept(let names), .failure(let refusal)):
      if refusal.code != .conflict, refusal.code != .unavailable {
        reportViolation("an accept that fits is taken", "\(refusal)")
      }
      invariants.tally[.acceptRefused] += 1
      for name in names where frameworks[frameworkIndex].tasks[name] == .sent {
        frameworks[frameworkIndex].tasks[name] = .toDo
      }
      declareDemand(frameworkIndex)
    case (.tearDown, .success) where random.chance(0.05):
      // A new framework takes the ID, and has a task with an old name.
      if let id = frameworks[frameworkIndex].connection { close(id, by: .framework(frameworkIndex)) }
      frameworks[frameworkIndex].startOver()
      lostMaster(frameworkIndex)
    case (.tearDown, _): frameworks[frameworkIndex].isDone = true
    case (.other, .failure(let refusal)):
      // The nodes or the role's limit may not suit the shape.
      if [.exceedsLargestNode, .noMatchingNode, .tooLarge].contains(refusal.code) {
        frameworks[frameworkIndex].isDone = true
      }
    case (.other, .success): break
    }
  }

  private mutating func handle(_ updates: [TaskUpdate], _ frameworkIndex: Int) {
    for update in updates {
      guard let state = update.state else {
        if frameworks[frameworkIndex].tasks[update.task] == .accepted {
          reportViolation(
            "what was acknowledged is known",
            "\(frameworks[frameworkIndex].info.id)/\(update.task)"
          )
        }
        frameworks[frameworkIndex].tasks[update.task] = .toDo
        continue
      }
      if frameworks[frameworkIndex].isPinned { followPinned(update, frameworkIndex) }
      if state == .running { message(update.task, frameworkIndex) }
      // Random drains hardly ever meet a task of a framework.
      if state == .running, update.task == "t0", now < faults.healsAt, random.chance(0.3) {
        let deadline = random.chance(0.5) ? random.span(.milliseconds(1), .seconds(2)) : nil
        let drain = clients[0].plannedRequests.count
        let end = now + .seconds(2)
        clients[0].plannedRequests += [
          .init(request: .order(.drain([update.node], within: deadline), []), time: now, mayBeUnknown: true),
          .init(
            request: .order(.resume([update.node]), []),
            time: end,
            prerequisite: drain,
            mayBeUnknown: true
          ),
        ]
        wantTurn(.client(0))
      }
      if state.isTerminal {
        frameworks[frameworkIndex].tasks[update.task] = .ended
        if let previousState = frameworks[frameworkIndex].ends.updateValue(state, forKey: update.task),
          previousState != state
        {
          reportViolation("a task ends once", "\(update.task) was \(previousState), and is \(state)")
        }
      } else if frameworks[frameworkIndex].tasks[update.task] != .ended {
        frameworks[frameworkIndex].tasks[update.task] = .accepted
      } else {
        reportViolation("a task ends once", "\(update.task) had ended, and is \(state)")
      }
    }
    // The framework may die before it acknowledges the updates.
    if diesBeforeEffect(.framework(frameworkIndex)) { return }
    sendRequest(.acknowledge(updates.map(\.id).filter { $0 != 0 }), frameworkIndex)
    if updates.contains(where: { $0.state == nil }) { declareDemand(frameworkIndex) }
    finish(frameworkIndex)
  }

  private mutating func followPinned(_ update: TaskUpdate, _ frameworkIndex: Int) {
    if update.state == .running,
      frameworks[frameworkIndex].acceptedNodes[update.task]?.contains(update.node) == false,
      !update.node.isEmpty
    {
      reportViolation("a pinned task stays on its nodes", "\(update.task) runs on \(update.node)")
    }
    // Its node may never return.
    if update.state == .queued { sendRequest(.kill([update.task]), frameworkIndex) }
  }

  private mutating func finish(_ frameworkIndex: Int) {
    guard frameworks[frameworkIndex].hasEnded else { return }
    if random.chance(0.9) {
      sendRequest(.tearDown(nil), as: .tearDown, frameworkIndex)
    } else {
      frameworks[frameworkIndex].isDone = true
    }
  }

  mutating func stopFramework(_ frameworkIndex: Int) {
    end(.framework(frameworkIndex), silently: false)
    forgetStream(frameworkIndex)
    invariants.tally[.frameworkDied] += 1
    addTrace(.framework(frameworkIndex), 71, "dies")
  }
}

// Messages from frameworks to tasks. They contain growing numbers, because lines may be lost but must stay in
// order.
extension World {
  private mutating func message(_ task: String, _ frameworkIndex: Int) {
    guard random.chance(0.3) else { return }
    frameworks[frameworkIndex].lastMessage += 1
    let number = frameworks[frameworkIndex].lastMessage
    sendRequest(
      .message(task, (0..<8).reversed().map { UInt8(truncatingIfNeeded: number >> ($0 * 8)) }),
      frameworkIndex
    )
  }

  mutating func notify(_ message: TaskMessage, on agentIndex: Int) {
    guard
      let index = agents[agentIndex].machine.running.firstIndex(where: { $0.spawn.attempt == message.attempt }
      )
    else { return }
    if message.line.lexicographicallyPrecedes(agents[agentIndex].machine.running[index].lastMessage) {
      reportViolation(
        "messages come in order",
        "\(message) after \(agents[agentIndex].machine.running[index].lastMessage)"
      )
    }
    agents[agentIndex].machine.running[index].lastMessage = message.line
  }
}

// The master's side of framework sessions.
extension World {
  mutating func frameworkEvent(_ message: SimulatedFrameworkMessage, on id: ConnectionID) -> MasterEvent? {
    switch message {
    case .subscribe(let info, let job):
      let session = master.lifecycle.takeSession()
      master.sessions.append((session, id))
      connections[id.index].server.session = session
      return .frameworkSubscribed(session, info, resuming: job)
    case .request(let serial, let request):
      guard let session = connections[id.index].server.session else { return nil }
      let number = master.takeRequest()
      master.frameworkRequests[number] = (session, serial)
      return .frameworkSaid(session, number, request)
    case .welcome, .offers, .rescinded, .inverseOffers, .updates, .reply, .refused: return nil
    }
  }

  mutating func notify(_ session: SessionNumber, _ message: SimulatedFrameworkMessage) {
    guard let id = master.connection(of: session) else { return }
    send(.framework(message), on: id, from: .master)
    guard case .refused = message else { return }
    master.sessions.removeAll { $0.session == session }
    close(id, by: .master)
  }
}
