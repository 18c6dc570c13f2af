import ReeveModel

/// A kind of fault.
///
/// To add a kind, write a case here and a line in `World.strike`. The tests then require that it occurs.
package enum Fault: Int, Sendable, CaseIterable {
  /// A connection breaks. Each direction loses some of its last messages.
  case cut
  /// Two processes can't reach each other for a while.
  case partition
  /// A node can't reach any process until it is lost. The node returns with its tasks.
  case longSilence
  /// A rack scheduler can't reach the master, while its agents reach both. Some racks get a second scheduler
  /// meanwhile.
  case rackCutOff
  case masterDeath
  case masterDeathInSync
  /// The master dies while it writes a snapshot.
  case masterDeathInSnapshot
  case rackDeath
  /// A rack gets a second process while the first one still runs. At least one of them dies later.
  case rackSuccession
  case agentDeath
  case frameworkDeath
  /// A master, a rack scheduler or an agent gets SIGTERM. All messages that it has sent arrive.
  case termination
  /// All clients of a master or a rack scheduler connect again at once, and are admitted one by one.
  case slowAdmission
  /// The supervisor dies with all its tasks, so that their results are unknown.
  case supervisorDeath
  /// All processes of a node get SIGTERM, as in a reboot.
  case nodeShutdown
  case nodeDeath
  case nodeWiped
  /// A node is unhealthy for a while, and its agent detects that.
  case illness
  /// All attempts that start on a node fail at once, for a while.
  case blackHole
  /// All processes die at once, and sometimes all machines.
  case blackout
  /// A process is suspended for a while.
  case stop
  case slowDisk
  /// The wall clock of a machine jumps.
  case clockJump

  package var name: String { "\(self)" }
}

/// The faults of a simulation with their times. There are none after `healsAt`.
struct FaultPlan: Sendable {
  var schedule: [(time: Instant, fault: Fault)] = []
  var healsAt: Instant
  /// The time at which all accepted tasks must have ended. `World.heal` sets it, once it knows the work left.
  var deadline: Instant
  var isHealed = false
  /// Whether outputs of tasks vanish from nodes.
  var losesOutputs = false
  var slowMessageShare = 0.0
  var messageDelayMax = TimeSpan.milliseconds(10)

  /// The time in which processes restart and connect again.
  static let settlingTime = TimeSpan.seconds(5)
  var settlesAt: Instant { healsAt + Self.settlingTime }

  /// Draws the kinds of faults and their number, so that some simulations have only one kind.
  init(_ options: SimulationOptions, _ random: inout Generator) {
    let length = TimeSpan.seconds(Int64(random.within(20...90)))
    healsAt = Instant(microseconds: 0) + length
    deadline = healsAt
    guard options.faults else {
      healsAt = Instant(microseconds: 0)
      return
    }
    if random.chance(0.5) {
      slowMessageShare = random.fraction() * 0.2
      messageDelayMax = random.skewedSpan(.milliseconds(10), .seconds(10))
    }
    for fault in Fault.allCases where random.chance(0.5) {
      for _ in 0..<random.within(1...8) {
        schedule.append((Instant(microseconds: 0) + random.span(.zero, length), fault))
      }
    }
    // With all faults, few windows would reach their nodes.
    if options.hasWindows {
      schedule = schedule.filter { time, fault in
        // The time is random, so this keeps a quarter without another draw.
        fault == .masterDeath || fault == .clockJump || time.microseconds.isMultiple(of: 4)
      }
    }
    schedule.sort { $0.time < $1.time }
    losesOutputs = options.seed.isMultiple(of: 3)
  }
}
