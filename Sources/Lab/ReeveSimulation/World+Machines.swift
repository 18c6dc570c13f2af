import ReeveCore
import ReeveModel

// The supervisor on each machine: its processes, their results and its records.
extension World {
  mutating func spawn(_ spawn: AgentEffect.Spawn, on agentIndex: Int) {
    let serial = agents[agentIndex].machine.nextSerial
    agents[agentIndex].machine.nextSerial += 1
    agents[agentIndex].machine.changedAt = now
    let wall = wallClock(of: .agent(agentIndex))
    var process = SimulatedMachine.Process(
      serial: serial,
      spawn: spawn,
      resources: spawn.template.resources,
      started: wall,
      startedAt: now
    )
    process.failsByBlackHole = agents[agentIndex].machine.failsUntil.map { now < $0 } ?? false
    if process.failsByBlackHole { invariants.tally[.swallowed] += 1 }
    agents[agentIndex].machine.running.append(process)
    addTrace(.agent(agentIndex), 40, "spawns \(spawn.attempt) of task \(spawn.task)")
    let stream = agents[agentIndex].launchedOn.removeValue(forKey: spawn.attempt)
    let generation = stream.map { connections[$0.index].generation } ?? .none
    let usedResources = agents[agentIndex].machine.used
    if agents[agentIndex].failedChecks >= AgentSettings().healthFailures, agents[agentIndex].checkedAt < now {
      reportViolation(
        "a node that is unwell starts nothing",
        "node \(agentIndex) starts \(spawn.attempt) of task \(spawn.task)"
      )
    }
    if !spawn.template.constraints.isEmpty { invariants.tally[.constrained] += 1 }
    if spawn.template.placement.hasExtras { invariants.tally[.claimed] += 1 }
    observe(
      .spawned(
        agent: agentIndex,
        spawn,
        under: generation,
        used: usedResources,
        total: agents[agentIndex].total
      )
    )
    noteStart(of: spawn.task)
    checkInputs(of: spawn, on: agentIndex)
    checkProlog(of: spawn, on: agentIndex)
    checkInterruption(before: spawn, on: agentIndex)
    planInterruption(of: agentIndex)
    queue.schedule(
      .born(agent: agentIndex, serial: serial),
      at: now + random.skewedSpan(.zero, .milliseconds(20))
    )
    if let member = spawn.member, !process.failsByBlackHole {
      return connect(member, process, on: agentIndex)
    }
    let runTime =
      process.failsByBlackHole
      ? .milliseconds(1) : TimeSpan.milliseconds(Behaviour(arguments: spawn.arguments).milliseconds)
    queue.schedule(.exit(agent: agentIndex, serial: serial), at: now + runTime)
  }

  mutating func born(_ agentIndex: Int, _ serial: Int) {
    guard let process = agents[agentIndex].machine.running.first(where: { $0.serial == serial }) else {
      return
    }
    guard agents[agentIndex].lifecycle.isUp else { return }
    post(.born(process.spawn.attempt, process.started), to: .agent(agentIndex))
  }

  /// Ends a process with its whole tree, by itself or because of a signal.
  mutating func exit(_ agentIndex: Int, _ serial: Int, as reaction: PeerReaction? = nil) {
    guard let index = agents[agentIndex].machine.running.firstIndex(where: { $0.serial == serial }) else {
      return
    }
    let process = agents[agentIndex].machine.running.remove(at: index)
    agents[agentIndex].machine.changedAt = now
    let behaviour = Behaviour(arguments: process.spawn.arguments)
    let exitStatus = process.failsByBlackHole ? 127 : behaviour.status
    let hasSIGTERM = process.kill != .none || process.lossReason == .nodeLost
    let status = hasSIGTERM ? behaviour.statusAfterSIGTERM : exitStatus
    let isCutShort = hasSIGTERM || process.lossReason != .none || reaction != nil || process.mayGrowMemory
    if !isCutShort, status == 0 { observe(.finishedWork(process.spawn.attempt)) }
    var end = TaskEnd(
      attempt: process.spawn.attempt,
      task: process.spawn.task,
      reason: planted(reason(of: process, status), status),
      status: status,
      started: process.started,
      ended: wallClock(of: .agent(agentIndex))
    )
    if hasSIGTERM, status == 0 { invariants.tally.countOrderlyExit(after: end.reason) }
    if process.kill.isEviction, process.spawn.template.onNodeLoss == .fail {
      invariants.tally[.singleRunEvicted] += 1
    }
    end.usage.cpu = now - process.startedAt
    end.usage.memoryPeak = process.resources.memory
    if end.reason == .outOfMemory { invariants.tally[.ranOutOfMemory] += 1 }
    end.detail =
      end.reason == .none
      ? TaskEnd.Detail(outputs: References.outputs(of: process.spawn))
      : TaskEnd.Detail(message: "as it was told to")
    if let reaction, process.kill == .none { end.apply(reaction) }
    if end.reason == .none { end.detail?.outputs.set(files: publish(process.spawn, on: agentIndex)) }
    disconnect(process, inOrder: process.lossReason == .none)
    agents[agentIndex].machine.ends.append(end)
    if options.hasPowerCuts { agents[agentIndex].machine.writes.unsynced.append(end.attempt) }
    addTrace(.agent(agentIndex), 41, "\(end.attempt) of task \(end.task) ends: \(end.reason)")
    observe(.exited(agent: agentIndex, end))
    if agents[agentIndex].lifecycle.isUp { report(end, on: agentIndex, atOnce: hasSIGTERM) }
  }

  /// Tells the agent of an end. A supervisor may first wait whether a shutdown was the cause.
  private mutating func report(_ end: TaskEnd, on agentIndex: Int, atOnce: Bool) {
    guard options.delaysResults, !atOnce else { return post(.ended(end), to: .agent(agentIndex)) }
    post(.agentEvent(.gone(end.attempt)), to: .agent(agentIndex))
    let delay = random.skewedSpan(.milliseconds(1), .milliseconds(500))
    agents[agentIndex].machine.changedAt = now + delay
    post(.ended(end), to: agentIndex, after: delay)
  }

  /// The reason for an end. The first kill command counts, whatever the exit code.
  private func reason(of process: SimulatedMachine.Process, _ status: Int32) -> FailureReason {
    if process.kill != .none { return process.kill }
    if process.lossReason != .none { return process.lossReason }
    if process.failsByBlackHole, process.spawn.member != nil { return .couldNotStart }
    // At its end, the task needs all the memory that it may have.
    if process.mayGrowMemory, !process.failsByBlackHole { return .outOfMemory }
    return status == 0 ? .none : .exitCode
  }

  /// Ends the supervisor of a node with all its tasks.
  ///
  /// If the supervisor was killed, the disk shows only that the tasks ran. If it was told to end, it has
  /// reported them as lost with the node.
  mutating func endAll(on agentIndex: Int, as reason: FailureReason) -> Bool {
    let serials = agents[agentIndex].machine.running.map(\.serial)
    guard !serials.isEmpty else { return false }
    addTrace(.agent(agentIndex), 43, "its supervisor ends (\(reason)), with \(serials.count) processes")
    for process in agents[agentIndex].machine.running.indices {
      agents[agentIndex].machine.running[process].lossReason = reason
    }
    for serial in serials { exit(agentIndex, serial) }
    return true
  }

  mutating func resize(_ attempt: AttemptID, to resources: Resources, on agentIndex: Int) {
    guard let index = agents[agentIndex].machine.running.firstIndex(where: { $0.spawn.attempt == attempt })
    else {
      return
    }
    agents[agentIndex].machine.running[index].resources = resources
    invariants.tally[.resized] += 1
    reportSize(of: attempt, on: agentIndex)
  }

  /// Records the reason and signals an attempt. A later kill command can only shorten the grace period.
  mutating func kill(_ attempt: AttemptID, _ reason: FailureReason, _ grace: TimeSpan, on agentIndex: Int) {
    guard let index = agents[agentIndex].machine.running.firstIndex(where: { $0.spawn.attempt == attempt })
    else { return }
    if reason == .timedOut, isPlanted(.overrunsPlan), scheduling.gangs.hasPromise { return }
    let serial = agents[agentIndex].machine.running[index].serial
    guard agents[agentIndex].machine.running[index].kill == .none else {
      return queue.schedule(.exit(agent: agentIndex, serial: serial), at: now + grace)
    }
    addTrace(.agent(agentIndex), 42, "signals \(attempt): \(reason)")
    agents[agentIndex].machine.running[index].kill = reason
    observe(.signalled(attempt, reason))
    let isMember = agents[agentIndex].machine.running[index].spawn.member != nil
    let grace = isMember ? min(grace, SimulatedGang.stopTimeMax) : grace
    queue.schedule(
      .exit(agent: agentIndex, serial: serial),
      at: now + random.skewedSpan(.milliseconds(1), grace)
    )
  }

  mutating func forget(_ attempts: [AttemptID], on agentIndex: Int) {
    for attempt in attempts {
      observe(.forgotten(agent: agentIndex, attempt))
      agents[agentIndex].machine.ends.removeAll { $0.attempt == attempt }
    }
  }
}

/// The run time and the exit statuses of a simulated task. The task's arguments contain them.
struct Behaviour: Sendable {
  var milliseconds: Int64
  var status: Int32
  /// The exit status after SIGTERM. 0: the program saves its work and succeeds.
  var statusAfterSIGTERM: Int32

  init(milliseconds: Int64, status: Int32, statusAfterSIGTERM: Int32 = -15) {
    self.milliseconds = milliseconds
    self.status = status
    self.statusAfterSIGTERM = statusAfterSIGTERM
  }

  init(arguments: [String]) {
    milliseconds = arguments.first.flatMap { Int64($0) } ?? 1
    status = arguments.dropFirst().first.flatMap { Int32($0) } ?? 0
    statusAfterSIGTERM = arguments.dropFirst(2).first.flatMap { Int32($0) } ?? -15
  }

  var arguments: [String] { ["\(milliseconds)", "\(status)", "\(statusAfterSIGTERM)"] }

  /// Runs until it is told to end.
  static let endless = Behaviour(milliseconds: 1_000_000_000, status: 0, statusAfterSIGTERM: 0)
  /// Counts as endless for the master. It ends nevertheless, because it may use up the limit of its role.
  static let nearlyEndless = Behaviour(milliseconds: 150_000, status: 0, statusAfterSIGTERM: 0)
}
