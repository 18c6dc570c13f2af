import ReeveCore
import ReeveModel

// Running tasks that change their size, and the calls with which their agents tell the master.
extension World {
  /// Runs at each tick of an agent.
  mutating func requestResize(on agentIndex: Int) {
    let processes = agents[agentIndex].machine.running.filter { $0.spawn.member == nil && !$0.isEndless }
    guard now < faults.settlesAt, !processes.isEmpty, random.chance(0.3) else { return }
    let process = random.pick(processes)
    var resources = process.resources
    resources.cpuMillis = max(100, random.pick([resources.cpuMillis / 2, resources.cpuMillis + 1_000]))
    guard let number = admit(resources.maximum(process.resources), of: process, on: agentIndex) else {
      return
    }
    let request = ResizeRequest(
      ticket: process.spawn.attempt.rawValue,
      attempt: process.spawn.attempt,
      change: ResourceChange(cpuMillis: .to(resources.cpuMillis)),
      memoryUsed: 0
    )
    master.resizes[number] = (agentIndex, request)
  }

  mutating func endAdmission(_ number: RequestNumber, isGranted: Bool) {
    guard let (agentIndex, request) = master.resizes.removeValue(forKey: number) else { return }
    invariants.tally[isGranted ? .resizeAdmitted : .resizeDenied] += 1
    guard isGranted, agents[agentIndex].lifecycle.isUp else { return }
    post(.agentEvent(.resizeAsked(request)), to: .agent(agentIndex))
  }

  mutating func reportSize(of attempt: AttemptID, on agentIndex: Int) {
    guard options.resizesAttempts,
      let process = agents[agentIndex].machine.running.first(where: { $0.spawn.attempt == attempt })
    else { return }
    _ = admit(process.resources, of: process, on: agentIndex)
  }

  /// - Returns: the number of the call. `nil`: no master runs.
  private mutating func admit(_ size: Resources, of process: SimulatedMachine.Process, on agentIndex: Int)
    -> RequestNumber?
  {
    guard master.lifecycle.isUp else { return nil }
    let number = master.takeRequest()
    let spawn = process.spawn
    let request = AccessRequest.admitResize(spawn.task, spawn.attempt, size, node: agents[agentIndex].name)
    post(.masterEvent(.accessRequested(number, request)), to: .master)
    return number
  }
}
