import ReeveCore
import ReeveModel

// The archive. It survives the master. Its slow writes and look-ups overlap with requests and fail-overs.
extension World {
  mutating func store(_ rows: [ArchiveRow]) {
    let isStored = faults.isHealed || random.chance(0.9)
    for row in rows where isStored {
      master.archive[row.job.number] = row
      if let leader = replicas?.leader { replicas?.all[leader].archive[row.job.number] = row }
    }
    answerLater(.archived(isStored: isStored), within: .seconds(3))
  }

  mutating func lookUp(_ keys: [ArchiveKey], _ number: UInt64) {
    let leader = replicas.map { $0.all[$0.leader] }
    let isComplete = leader?.faults.contains(.archive) != true
    let rows = (leader?.archive ?? master.archive).values.filter { keys.contains(where: $0.matches) }
    answerLater(
      .lookedUp(number, .success(rows.map { $0.job }), isComplete: isComplete),
      within: .milliseconds(500)
    )
  }

  private mutating func answerLater(_ event: MasterEvent, within limit: TimeSpan) {
    let time = now + random.skewedSpan(.milliseconds(1), limit)
    queue.schedule(.archiveAnswered(event, life: master.lifecycle.number), at: time)
  }
}

extension ArchiveRow {
  fileprivate func matches(_ key: ArchiveKey) -> Bool {
    switch key {
    case .number(let number): job.number == number
    case .task(let task): tasks.contains { $0.first <= task && task < $0.end }
    case .name(let name): SerialPatterns.matching(name).contains { names.contains($0) }
    }
  }
}
