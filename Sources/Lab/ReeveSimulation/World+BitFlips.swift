import ReeveCore
import ReeveModel

/// Flipped bits in the journal, which lose acknowledged entries. `Disk.recover` has those in snapshots.
struct BitFlips: Sendable {
  var random: Generator
  /// The highest term that was used or skipped, as in the master's term file.
  var highestTerm: UInt32 = 0
  /// The attempts whose assignments are lost, for each flip.
  var lostAttempts: [Range<AttemptID>] = []

  init(seed: UInt64) { random = Generator(seed: ~seed) }

  /// Whether entries are lost. Most promises end then, and so do their checks.
  var hasLosses: Bool { !lostAttempts.isEmpty }
}

extension World {
  /// Sometimes damages an entry while no master runs. The last one is cut at the start, any other by a repair.
  mutating func mayFlipBit() {
    // Replicas get their lost entries from etcd again.
    guard options.hasBitFlips, replicas == nil else { return }
    let readable = master.disk.recover(newestIsDamaged: bitFlips.random.chance(0.2))
    guard !faults.isHealed, !readable.after.isEmpty, bitFlips.random.chance(0.5) else {
      return
    }
    let damaged =
      bitFlips.random.chance(0.3) ? readable.after.endIndex - 1 : bitFlips.random.pick(readable.after.indices)
    addTrace(.master, 66, "loses the facts from \(damaged) on")
    for case .termBegan(let term) in master.disk.durable {
      bitFlips.highestTerm = max(bitFlips.highestTerm, term.rawValue)
    }
    let remaining = master.disk.cut(at: damaged)
    master.archive = master.archive.filter { $0.key < remaining.jobs.next }
    bitFlips.lostAttempts.append(
      remaining.firstFreeAttempt..<AttemptID(term: Term(bitFlips.highestTerm + 1), number: 0)
    )
    if !isPlanted(.reusesNumbers) { bitFlips.highestTerm += Term.skipped(forAge: .zero) }
    invariants.abandonLedger()
  }

  /// Whether a cluster with lost entries has had the time to recover. Its clients may wait for lost jobs forever.
  var hasOutlivedLosses: Bool { bitFlips.hasLosses && now > faults.settlesAt + .seconds(90) }

  /// Checks that the cores are consistent, and that the nodes have dropped the lost attempts.
  mutating func checkEndAfterLosses() {
    var violations = master.core.violations()
    for rack in racks where rack.lifecycle.isUp { violations += rack.core.violations() }
    for (i, agent) in agents.enumerated() where cloud.isOn(i) {
      violations += agent.core?.violations() ?? []
      for attempt in agent.machine.running.map(\.spawn.attempt) + agent.machine.ends.map(\.attempt)
      where bitFlips.lostAttempts.contains(where: { $0.contains(attempt) }) {
        violations.append("\(agent.name) still has the lost attempt \(attempt)")
      }
    }
    invariants.findings += violations.map {
      Finding(invariant: "a repaired cluster recovers", violation: $0, time: now)
    }
  }
}
