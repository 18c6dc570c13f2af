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

enum InterruptionHappening: Sendable {
  case notice
  /// SIGTERM reaches all processes of the machine.
  case termination
  case copied(life: Int)
  case deadline
}

// Machines of pools that their provider takes away after a notice.
extension World {
  /// May plan a notice when a machine boots or starts an attempt. Many machines do so only after the other faults.
  mutating func planInterruption(of i: Int) {
    guard cloud.machines[i]?.wasChosenForNotice == false, cloud.noticesLeft > 0, chance.chance(0.2) else {
      return
    }
    cloud.machines[i]?.wasChosenForNotice = true
    cloud.noticesLeft -= 1
    schedule(.notice, of: i, at: now + chance.skewedSpan(.milliseconds(1), .seconds(3)))
  }

  private mutating func schedule(_ happening: InterruptionHappening, of i: Int, at time: Instant) {
    queue.schedule(.cloud(.interruption(happening, agent: i)), at: time)
  }

  mutating func happen(_ happening: InterruptionHappening, to i: Int) {
    guard cloud.isOn(i) else { return }
    switch happening {
    case .notice: announceEnd(of: i)
    case .termination: if endAll(on: i, as: .nodeLost) { promises.tally[.terminatedAtOnce] += 1 }
    case .copied(let life): cloud.machines[i]?.notice?.copiedBy = life
    case .deadline: reachDeadline(of: i)
    }
    if agents[i].life.isUp { wantTurn(.agent(i)) }
  }

  private mutating func announceEnd(of i: Int) {
    let time = chance.pick([TimeSpan.seconds(2), .seconds(5), .seconds(30)])
    let life = agents[i].life
    note(.agent(i), 71, "its machine will be taken away in \(time)")
    cloud.machines[i]?.notice = SimulatedNotice(
      deadline: now + time,
      heardBy: life.isUp && life.stoppedUntil == nil ? life.number : nil
    )
    see(.interrupted(agent: i))
    promises.tally[.interrupted] += 1
    // A machine that ends before its node has joined pauses its pool.
    if faults.isHealed { faults.deadline = faults.deadline + .seconds(1_000) }
    schedule(.deadline, of: i, at: now + time)
    if chance.chance(0.3) {
      schedule(.termination, of: i, at: now + chance.skewedSpan(.milliseconds(1), time))
    }
    guard chance.chance(0.2) else { return }
    promises.tally[.reclaimedEarly] += 1
    queue.schedule(.cloud(.vanish(agent: i)), at: now + chance.span(.zero, time))
  }

  /// Checks that an undisturbed agent has stopped all its attempts, and ends the machine.
  private mutating func reachDeadline(of i: Int) {
    let life = agents[i].life
    if life.isUp, life.number == cloud.machines[i]?.notice?.heardBy, life.stops.isEmpty,
      let process = agents[i].machine.running.first
    {
      find("an interrupted node is empty by its deadline", "node \(i) still runs \(process.spawn.attempt)")
    }
    guard chance.chance(0.2) else { return happen(CloudHappening.vanish(agent: i)) }
    promises.tally[.noticeWithdrawn] += 1
    cloud.machines[i]?.notice = nil
  }

  /// Passes the state of the notice to an agent, as its runtime does after each poll and after its start.
  mutating func tellInterruption(to i: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    guard let machine = cloud.machines[i] else { return }
    let event: AgentEvent? =
      switch (machine.notice, agents[i].core?.health.interruption) {
      case (nil, .some): .interruptionWithdrawn
      case (let notice?, nil): .interrupted(cause: "reclaimed", within: notice.deadline - now)
      case (let notice?, .draining) where notice.copiedBy == agents[i].life.number: .handedOver
      default: nil
      }
    if let event { agents[i].core?.handle(event, at: time, into: &effects) }
  }

  mutating func handOver(on i: Int) {
    schedule(
      .copied(life: agents[i].life.number),
      of: i,
      at: now + chance.skewedSpan(.milliseconds(1), .seconds(3))
    )
  }

  /// Checks that a node starts nothing once its agent knows of the interruption.
  mutating func checkInterruption(before spawn: AgentEffect.Spawn, on i: Int) {
    guard cloud.machines[i]?.notice != nil else { return }
    find("an interrupted node starts nothing", "node \(i) starts \(spawn.attempt) of task \(spawn.task)")
  }
}
