import ReeveCore
import ReeveModel

/// An event of pools that a simulation counts. All but the first six are faults.
package enum PoolMark: Int, Sendable, CaseIterable {
  case machineStarted
  case machineStopped
  case savedToStorage
  case savedToNode
  /// A new leader has repeated a `start`.
  case startRepeated
  /// An agent has started although the master had given up its machine.
  case joinedTooLate
  case noCapacity
  case quotaReached
  case startDenied
  /// The provider has rejected the pool's options, such as a type that the region lacks.
  case optionsInvalid
  case startedTooFew
  case startedTwice
  /// The provider did its work, but didn't answer.
  case providerHung
  /// The provider did its work, but its answer was unreadable.
  case printedGarbage
  case listFailed
  case stopFailed
  case saveFailed
  case listedLate
  case bootedLate
  case neverBooted
  /// A machine has waited in its provider's queue.
  case waitedInQueue
  /// The provider lists a machine as stopping, because its agent has exited at once.
  case exitedAtOnce
  case vanished
  /// A machine got a notice, and ended at its deadline.
  case interrupted
  /// All processes of an interrupted machine got SIGTERM.
  case terminatedAtOnce
  /// An interrupted machine ended before its deadline.
  case reclaimedEarly
  /// An interrupted machine stayed after all.
  case noticeWithdrawn
  /// An attempt has ended with the reason `interrupted`.
  case attemptInterrupted

  package var name: String { "\(self)" }
}

/// The provider of all pools. It outlives the masters.
struct SimulatedCloud: Sendable {
  /// Machines by the index of their agent, including those that are gone.
  var machines: [Int: Machine] = [:]
  /// The number of machines that each key has started.
  var keys: [String: Int] = [:]
  /// The probability of each fault while faults last.
  var faultRate = 0.0
  /// The number of machines that may still be interrupted.
  var noticesLeft = 0
  /// A pool whose orders all fail, even after all other faults have ended. Empty: none.
  var exhausted = ""
  /// The newest version of each file in the object storage.
  var bucket: [DataName: DataItem] = [:]

  struct Machine: Sendable {
    var pool: String
    var key: String
    var listedFrom: Instant
    var queuedUntil: Instant?
    var hasExited = false
    var hasBooted = false
    var isStopping = false
    var isGone = false
    var wasChosenForNotice = false
    var notice: SimulatedNotice?
  }

  /// Whether an agent can run. Agents of no pool always can.
  func isOn(_ agent: Int) -> Bool { machines[agent].map { $0.hasBooted && !$0.isGone } ?? true }

  var living: [Int] { machines.filter { !$0.value.isGone }.keys.sorted() }
}

enum CloudEvent: Sendable {
  /// A call reaches the provider, even if its master has died meanwhile.
  case call(ProviderCall, life: Int)
  case reply(ProviderReply, life: Int)
  case save(FileSaveRequest, life: Int)
  case saveReply(FileSaveRequest, problem: String?, life: Int)
  case boot(agent: Int)
  case vanish(agent: Int)
  case powerOff(agent: Int)
  case interruption(InterruptionEvent, agent: Int)
}

// The provider of pools, and the machines that it starts.
extension World {
  mutating func callProvider(_ call: ProviderCall) {
    let time = now + random.skewedSpan(.milliseconds(1), .seconds(1))
    queue.schedule(.cloud(.call(call, life: master.lifecycle.number)), at: time)
  }

  mutating func handleEvent(_ event: CloudEvent) {
    switch event {
    case .call(let call, let incarnation):
      var reply = answer(call)
      var delay = random.skewedSpan(.milliseconds(1), .seconds(2))
      if occurs(.providerHung, times: 0.3) {
        reply = call.reply(ProviderFailure(.failed, "no answer"))
        delay = random.span(.seconds(5), .seconds(60))
      } else if occurs(.printedGarbage, times: 0.2) {
        reply = call.reply(ProviderFailure(.failed, "the answer isn't JSON"))
      }
      addTrace(.master, 70, "calls \(call.operation) of pool \(call.pool.name): \(reply) in \(delay)")
      queue.schedule(.cloud(.reply(reply, life: incarnation)), at: now + delay)
    case .reply(let reply, let incarnation):
      if master.lifecycle.isUp, master.lifecycle.number == incarnation {
        post(.providerReplied(reply), to: .master)
      }
    case .save(let request, let incarnation): save(request, life: incarnation)
    case .saveReply(let request, let problem, let incarnation):
      if master.lifecycle.isUp, master.lifecycle.number == incarnation {
        post(.filesSaved(request, problem: problem), to: .master)
      }
    case .boot(let i):
      guard let machine = cloud.machines[i], !machine.isGone else { return }
      if master.core.state.pools.table.machine("m\(i)", of: machine.pool)?.phase == .stopping {
        invariants.tally[.joinedTooLate] += 1
      }
      cloud.machines[i]?.hasBooted = true
      restart(.agent(i))
      planInterruption(of: i)
    case .interruption(let event, let i): handleEvent(event, to: i)
    case .vanish(let i): vanish(i)
    case .powerOff(let i):
      guard cloud.machines[i]?.isGone == false else { return }
      cloud.machines[i]?.isGone = true
      stopNode(i, wiped: true)
    }
  }

  /// Ends a machine without a `stop`.
  ///
  /// A machine with a node waits until the journal has it. Otherwise a master may never learn that the node
  /// was of a pool, and an operator has to forget it.
  private mutating func vanish(_ agentIndex: Int) {
    guard let machine = cloud.machines[agentIndex], !machine.isGone else { return }
    let isKnown =
      master.lifecycle.isUp && master.disk.isIdle
      && master.core.state.pools.table.machine("m\(agentIndex)", of: machine.pool) != nil
    guard machine.hasBooted, !isKnown else { return handleEvent(CloudEvent.powerOff(agent: agentIndex)) }
    queue.schedule(.cloud(.vanish(agent: agentIndex)), at: now + .seconds(1))
  }

  /// Draws whether a fault occurs, and counts it. `times` scales its probability.
  mutating func occurs(_ fault: PoolMark, times: Double = 1) -> Bool {
    guard !faults.isHealed, random.chance(cloud.faultRate * times) else { return false }
    invariants.tally[fault] += 1
    return true
  }

  private static let refusals: [(PoolMark, ProviderFailure.FailureClass)] = [
    (.noCapacity, .capacity), (.quotaReached, .quota), (.startDenied, .denied), (.optionsInvalid, .invalid),
  ]

  private mutating func answer(_ call: ProviderCall) -> ProviderReply {
    let pool = call.pool.name
    switch call.operation {
    case .list:
      if occurs(.listFailed, times: 0.3) {
        return call.reply(ProviderFailure(.denied, "the token has expired"))
      }
      let listedMachines = cloud.living.compactMap { i -> ListedMachine? in
        guard let machine = cloud.machines[i], machine.pool == pool, machine.listedFrom <= now else {
          return nil
        }
        var entry = ListedMachine(id: "m\(i)", key: machine.key, node: agents[i].name)
        if let end = machine.queuedUntil, now < end { entry.state = .queued }
        if machine.isStopping || machine.hasExited { entry.state = .stopping }
        return entry
      }
      return .listed(pool: pool, .success(listedMachines))
    case .start(let count, let key):
      if let started = cloud.keys[key] {
        invariants.tally[.startRepeated] += 1
        return .started(pool: pool, key: key, .success(started))
      }
      let (fault, cause) = random.pick(Self.refusals)
      if occurs(fault) || pool == cloud.exhausted { return call.reply(ProviderFailure(cause, fault.name)) }
      let started = occurs(.startedTwice) ? 2 * count : occurs(.startedTooFew) ? count / 2 : count
      cloud.keys[key] = started
      for _ in 0..<started { startMachine(of: call.pool, key: key) }
      return .started(pool: pool, key: key, .success(started))
    case .stop(let ids):
      if occurs(.stopFailed) { return call.reply(ProviderFailure(.busy, "too many requests")) }
      for i in cloud.living where ids.contains("m\(i)") && cloud.machines[i]?.isStopping == false {
        cloud.machines[i]?.isStopping = true
        invariants.tally[.machineStopped] += 1
        queue.schedule(
          .cloud(.powerOff(agent: i)),
          at: now + random.skewedSpan(.milliseconds(1), .seconds(15))
        )
      }
      return .stopped(pool: pool, nil)
    }
  }

  private mutating func startMachine(of pool: MachinePool, key: String) {
    let i = agents.count
    let node = Workload.Node(
      name: "n\(i)",
      label: nil,
      total: pool.resources,
      attributes: pool.nodeAttributes,
      turns: false,
      units: pool.units
    )
    agents.append(AgentProcess(node))
    let hidden = occurs(.listedLate) ? random.span(.seconds(1), .seconds(20)) : .zero
    cloud.machines[i] = SimulatedCloud.Machine(pool: pool.name, key: key, listedFrom: now + hidden)
    invariants.tally[.machineStarted] += 1
    if occurs(.vanished) {
      queue.schedule(.cloud(.vanish(agent: i)), at: now + random.span(.zero, .seconds(30)))
    }
    let hasExited = occurs(.exitedAtOnce, times: 0.5)
    cloud.machines[i]?.hasExited = hasExited
    guard !hasExited, !occurs(.neverBooted) else { return }
    let start = occurs(.waitedInQueue) ? now + random.span(.seconds(1), .seconds(90)) : now
    cloud.machines[i]?.queuedUntil = start
    let bootDelay = occurs(.bootedLate) ? pool.joinWithin : .zero
    queue.schedule(
      .cloud(.boot(agent: i)),
      at: start + bootDelay + random.span(.milliseconds(100), .seconds(5))
    )
  }

  /// Gives pools the time to recover from the faults.
  mutating func healPools() {
    // Failed orders pause their pool for minutes.
    faults.deadline = faults.deadline + .seconds(900)
    // After jumps of clocks, jobs may have ended in the master's future, and their outputs keep machines.
    guard invariants.tally[Fault.clockJump] > 0 else { return }
    master.lifecycle.wallSkew = master.lifecycle.wallSkew + .seconds(86_400)
  }

  /// Describes the machines, orders and nodes of pools that are left. At the end, there must be none.
  var poolLeftovers: [String] {
    let state = master.core.state
    let nodes = cloud.machines.keys.sorted().map { agents[$0].name }.filter {
      state.registry.node(named: $0) != nil
    }
    return cloud.living.map { "machine m\($0) still exists" } + nodes.map { "node \($0) is still listed" }
      + state.pools.table.allMachines.map { "the master has \($0)" }
      + state.pools.table.orders.map { "\($0) is open" }
  }

  /// Whether a simulation with pools has cleaned up. Others always have.
  var arePoolsEmpty: Bool { !options.hasPools || cloud.living.isEmpty && poolLeftovers.isEmpty }
}
