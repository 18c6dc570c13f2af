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
  /// Gives a new agent its record.
  mutating func recoverWrites(of agentIndex: Int) {
    let machine = agents[agentIndex].machine
    let time = clock(of: .agent(agentIndex))
    let boot = "\(machine.writes.boots)"
    let record =
      machine.writes.record?.reopened(in: boot, results: machine.ends.map(\.attempt))
      ?? WriteRecord(boot: boot, first: WriteEpoch(UInt32(1 + random.below(1 << 27))))
    agents[agentIndex].machine.writes.record = record
    agents[agentIndex].core?.trackWrites(from: record, at: time)
  }

  mutating func beginSync(_ sync: WriteTracker.Sync, on agentIndex: Int) {
    let attempts = sync.hasFiles ? agents[agentIndex].machine.writes.unsynced : []
    queue.schedule(
      .writesSynced(agent: agentIndex, life: agents[agentIndex].lifecycle.number, sync.record, attempts),
      at: now + random.skewedSpan(.zero, .seconds(5))
    )
  }

  mutating func endSync(_ record: WriteRecord, of attempts: [AttemptID], on agentIndex: Int) {
    agents[agentIndex].machine.writes.record = record
    agents[agentIndex].machine.writes.unsynced.removeAll(where: attempts.contains)
    post(.synced(record), to: .agent(agentIndex))
  }

  /// Keeps the records of the starts that must not be repeated, on a machine that dies without losing files.
  ///
  /// A real node has these records, or reports a power cut. The other records vanish, which tests more.
  mutating func keepSingleStarts(on agentIndex: Int) {
    for process in agents[agentIndex].machine.running where process.spawn.template.onNodeLoss == .fail {
      var end = TaskEnd(attempt: process.spawn.attempt, task: process.spawn.task, reason: .nodeLost)
      end.started = process.started
      end.ended = wallClock(of: .agent(agentIndex))
      agents[agentIndex].machine.ends.append(end)
      observe(.exited(agent: agentIndex, end))
    }
  }

  mutating func cutPower(of agentIndex: Int) {
    observe(.filesLost(agent: agentIndex, agents[agentIndex].machine.writes.unsynced))
    agents[agentIndex].machine.writes.unsynced = []
    if !isPlanted(.hidesPowerCut) { agents[agentIndex].machine.writes.boots += 1 }
  }
}
