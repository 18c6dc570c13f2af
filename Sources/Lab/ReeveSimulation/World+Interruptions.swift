import ReeveCore
import ReeveModel

/// The announcement that a simulated machine will be taken away.
struct SimulatedNotice: Sendable {
  var deadline: Instant
  /// The life of the agent that has heard the notice at once. `nil`: it was away or suspended.
  var heardBy: Int?
  /// The life of the agent whose files have been copied.
  var copiedBy: Int?
}

enum InterruptionEvent: Sendable {
  case notice
  /// SIGTERM reaches all processes of the machine.
  case termination
  case copied(life: Int)
  case deadline
}

// Machines of pools that their provider takes away after a notice.
extension World {
  /// May plan a notice when a machine boots or starts an attempt. Many machines do so only after the other faults.
  mutating func planInterruption(of agentIndex: Int) {
    guard cloud.machines[agentIndex]?.wasChosenForNotice == false, cloud.noticesLeft > 0, random.chance(0.2)
    else {
      return
    }
    cloud.machines[agentIndex]?.wasChosenForNotice = true
    cloud.noticesLeft -= 1
    schedule(.notice, of: agentIndex, at: now + random.skewedSpan(.milliseconds(1), .seconds(3)))
  }

  private mutating func schedule(_ event: InterruptionEvent, of agentIndex: Int, at time: Instant) {
    queue.schedule(.cloud(.interruption(event, agent: agentIndex)), at: time)
  }

  mutating func handleEvent(_ event: InterruptionEvent, to agentIndex: Int) {
    guard cloud.isOn(agentIndex) else { return }
    switch event {
    case .notice: announceEnd(of: agentIndex)
    case .termination: if endAll(on: agentIndex, as: .nodeLost) { invariants.tally[.terminatedAtOnce] += 1 }
    case .copied(let incarnation): cloud.machines[agentIndex]?.notice?.copiedBy = incarnation
    case .deadline: reachDeadline(of: agentIndex)
    }
    if agents[agentIndex].lifecycle.isUp { wantTurn(.agent(agentIndex)) }
  }

  private mutating func announceEnd(of agentIndex: Int) {
    let time = random.pick([TimeSpan.seconds(2), .seconds(5), .seconds(30)])
    let lifecycle = agents[agentIndex].lifecycle
    addTrace(.agent(agentIndex), 71, "its machine will be taken away in \(time)")
    cloud.machines[agentIndex]?.notice = SimulatedNotice(
      deadline: now + time,
      heardBy: lifecycle.isUp && lifecycle.stoppedUntil == nil ? lifecycle.number : nil
    )
    observe(.interrupted(agent: agentIndex))
    invariants.tally[.interrupted] += 1
    // A machine that ends before its node has joined pauses its pool.
    if faults.isHealed { faults.deadline = faults.deadline + .seconds(1_000) }
    schedule(.deadline, of: agentIndex, at: now + time)
    if random.chance(0.3) {
      schedule(.termination, of: agentIndex, at: now + random.skewedSpan(.milliseconds(1), time))
    }
    guard random.chance(0.2) else { return }
    invariants.tally[.reclaimedEarly] += 1
    queue.schedule(.cloud(.vanish(agent: agentIndex)), at: now + random.span(.zero, time))
  }

  /// Checks that an undisturbed agent has stopped all its attempts, and ends the machine.
  private mutating func reachDeadline(of agentIndex: Int) {
    let lifecycle = agents[agentIndex].lifecycle
    if lifecycle.isUp, lifecycle.number == cloud.machines[agentIndex]?.notice?.heardBy,
      lifecycle.stops.isEmpty,
      let process = agents[agentIndex].machine.running.first
    {
      reportViolation(
        "an interrupted node is empty by its deadline",
        "node \(agentIndex) still runs \(process.spawn.attempt)"
      )
    }
    guard random.chance(0.2) else { return handleEvent(CloudEvent.vanish(agent: agentIndex)) }
    invariants.tally[.noticeWithdrawn] += 1
    cloud.machines[agentIndex]?.notice = nil
  }

  /// Passes the state of the notice to an agent, as its runtime does after each poll and after its start.
  mutating func notifyInterruption(to agentIndex: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    guard let machine = cloud.machines[agentIndex] else { return }
    let event: AgentEvent? =
      switch (machine.notice, agents[agentIndex].core?.health.interruption) {
      case (nil, .some): .interruptionWithdrawn
      case (let notice?, nil): .interrupted(cause: "reclaimed", within: notice.deadline - now)
      case (let notice?, .draining) where notice.copiedBy == agents[agentIndex].lifecycle.number: .handedOver
      default: nil
      }
    if let event { agents[agentIndex].core?.handle(event, at: time, into: &effects) }
  }

  mutating func handOver(on agentIndex: Int) {
    schedule(
      .copied(life: agents[agentIndex].lifecycle.number),
      of: agentIndex,
      at: now + random.skewedSpan(.milliseconds(1), .seconds(3))
    )
  }

  /// Checks that a node starts nothing once its agent knows of the interruption.
  mutating func checkInterruption(before spawn: AgentEffect.Spawn, on agentIndex: Int) {
    guard cloud.machines[agentIndex]?.notice != nil else { return }
    reportViolation(
      "an interrupted node starts nothing",
      "node \(agentIndex) starts \(spawn.attempt) of task \(spawn.task)"
    )
  }
}
