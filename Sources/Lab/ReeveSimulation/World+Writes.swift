import ReeveCore
import ReeveModel

/// The files that attempts have written on a machine, as far as a power cut concerns them.
struct SimulatedWrites: Sendable {
  var boots = 0
  /// `nil`: no agent has started on this disk.
  var record: WriteRecord?
  /// Ended attempts whose files are only in memory.
  var unsynced: [AttemptID] = []
}

// Syncs and power cuts. Without the option, machines lose no files.
extension World {
  /// Gives a new agent its record, and the results that the supervisor has kept.
  mutating func recoverWrites(of i: Int) {
    let (machine, time) = (agents[i].machine, clock(of: .agent(i)))
    let boot = "\(machine.writes.boots)"
    let record =
      machine.writes.record?.reopened(in: boot, results: machine.ends.map(\.attempt))
      ?? WriteRecord(boot: boot, first: WriteEpoch(UInt32(1 + chance.below(1 << 27))))
    agents[i].machine.writes.record = record
    agents[i].core?.trackWrites(from: record, at: time)
    var effects: [AgentEffect] = []
    for var end in machine.ends {
      if end.reason == .none, record.doubtedResults.contains(end.attempt) { end.override(by: .exitUnknown) }
      agents[i].core?.handle(.ended(end), at: time, into: &effects)
    }
  }

  mutating func beginSync(_ sync: WriteTracker.Sync, on i: Int) {
    let attempts = sync.hasFiles ? agents[i].machine.writes.unsynced : []
    queue.schedule(
      .writesSynced(agent: i, life: agents[i].life.number, sync.record, attempts),
      at: now + chance.skewedSpan(.zero, .seconds(5))
    )
  }

  mutating func endSync(_ record: WriteRecord, of attempts: [AttemptID], on i: Int) {
    agents[i].machine.writes.record = record
    agents[i].machine.writes.unsynced.removeAll(where: attempts.contains)
    post(.synced(record), to: .agent(i))
  }

  mutating func cutPower(of i: Int) {
    see(.filesLost(agent: i, agents[i].machine.writes.unsynced))
    agents[i].machine.writes.unsynced = []
    if !plants(.hidesPowerCut) { agents[i].machine.writes.boots += 1 }
  }
}
