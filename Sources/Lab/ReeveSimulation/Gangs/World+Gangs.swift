import ReeveCore
import ReeveModel

/// The step servers of one attempt of a gang.
struct SimulatedGang: Sendable {
  /// The processes by rank. `nil`: it hasn't started, or is gone.
  var members: [(agent: Int, serial: Int)?]
  var isCommandRunning = false
  var hasLostMember = false

  /// The exit status of a command that has lost a member. No other command has it.
  static let brokenStatus: Int32 = 99
  /// Members don't use up an extreme grace period, because the cores stop them after each command.
  static let stopTimeMax = TimeSpan.seconds(2)
}

/// The reaction of a member to the end of another one.
enum PeerReaction: Sendable {
  /// The command has ended in order, and the member follows it.
  case follows
  /// The command fails at once, as `mpirun` does.
  case fails
  case disconnects
}

// The step servers of gangs. Many of them hang after a fault, so that only the cores can end them.
extension World {
  /// Connects a new member. The last one starts the command.
  mutating func connect(_ member: GangMember, _ process: SimulatedMachine.Process, on agentIndex: Int) {
    var gang =
      gangs[member.gang.first] ?? SimulatedGang(members: Array(repeating: nil, count: member.gang.count))
    defer { gangs[member.gang.first] = gang }
    gang.members[member.rank] = (agentIndex, process.serial)
    planFault(beside: process)
    guard gang.members.allSatisfy({ $0 != nil }) || isPlanted(.skipsBarrier), !gang.hasLostMember,
      let first = gang.members[0]
    else { return }
    gang.isCommandRunning = true
    observe(.commandStarted(member.gang))
    let runTime = TimeSpan.milliseconds(Behaviour(arguments: process.spawn.arguments).milliseconds)
    queue.schedule(.exit(agent: first.agent, serial: first.serial), at: now + runTime)
  }

  /// Lets the other members notice that a process is gone.
  mutating func disconnect(_ process: SimulatedMachine.Process, inOrder: Bool) {
    guard let member = process.spawn.member, let gang = gangs[member.gang.first] else { return }
    gangs[member.gang.first]?.members[member.rank] = nil
    gangs[member.gang.first]?.hasLostMember = true
    guard !gang.hasLostMember, gang.members[member.rank] != nil else { return }
    planFault(beside: process)
    for case (let rank, let peer?) in gang.members.enumerated()
    where rank != member.rank && random.chance(0.6) {
      let reaction: PeerReaction =
        if member.rank == 0, inOrder {
          .follows
        } else if rank == 0, gang.isCommandRunning, random.chance(0.7) {
          .fails
        } else {
          .disconnects
        }
      let delay = random.skewedSpan(.zero, .seconds(reaction == .disconnects ? 10 : 1))
      queue.schedule(.peerGone(agent: peer.agent, serial: peer.serial, reaction), at: now + delay)
    }
  }

  /// May add a fault while a long gang starts or stops. Random times rarely hit these phases.
  private mutating func planFault(beside process: SimulatedMachine.Process) {
    guard process.spawn.shared.user == Workload.gangUser, random.chance(0.15) else { return }
    let time = now + random.skewedSpan(.zero, .milliseconds(100))
    let fault = random.pick([Fault.masterDeath, .rackDeath, .agentDeath, .nodeDeath, .cut])
    if time < faults.healsAt { queue.schedule(.fault(fault), at: time) }
  }

  /// Checks that gangs have left nothing behind.
  mutating func checkGangsAreGone() {
    let reserved = master.sessions.flatMap { scheduling.closedNodes[$0.session] ?? [] }
    // A framework that has left keeps its demand for a while.
    let hasPlan = frameworks.isEmpty && (!master.core.plannedGangs.isEmpty || !reserved.isEmpty)
    guard hasPlan || !master.core.state.gangs.isEmpty else { return }
    reportViolation(
      "no plan or member remains",
      "nodes \(reserved) are reserved, and gangs \(master.core.state.gangs.keys.sorted()) have members"
    )
  }
}

extension TaskEnd {
  mutating func apply(_ reaction: PeerReaction) {
    detail = Detail()
    switch reaction {
    case .follows:
      reason = .none
      status = 0
    case .fails:
      reason = .exitCode
      status = SimulatedGang.brokenStatus
    case .disconnects:
      reason = .nodeLost
      status = 0
      detail?.isDisconnected = true
    }
  }
}
