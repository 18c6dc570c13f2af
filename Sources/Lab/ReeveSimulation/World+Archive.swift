import ReeveCore
package import ReeveModel

// The archive. It survives the master. Its slow writes and look-ups overlap with requests and fail-overs.
extension World {
  mutating func store(_ rows: [ArchiveRow]) {
    let isStored = faults.isHealed || random.chance(0.9)
    for row in rows where isStored {
      master.archive.store(row)
      if let leader = replicas?.leader { replicas?.all[leader].archive.store(row) }
    }
    answerLater(.archived(isStored: isStored), within: .seconds(3))
  }

  mutating func lookUp(_ keys: [ArchiveKey], _ number: UInt64) {
    let leader = replicas.map { $0.all[$0.leader] }
    let isComplete = leader?.faults.contains(.archive) != true
    let rows = (leader?.archive ?? master.archive).rows(matching: keys)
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

extension [JobNumber: ArchiveRow] {
  package mutating func store(_ row: ArchiveRow) {
    for number in row.job.movedParts.map(\.job.number) { self[number] = nil }
    self[row.job.number] = row
  }

  /// Searches like the real archive, but through all rows.
  package func rows(matching keys: [ArchiveKey]) -> [ArchiveRow] {
    let all = sorted { $0.key < $1.key }.map(\.value)
    let numbers = keys.flatMap { key in
      let numbers = all.filter { $0.matches(key) }.map(\.job.number)
      guard case .additions(let filter, _) = key else { return numbers }
      return Array(numbers.prefix(filter.limit ?? .max))
    }
    return Set(numbers).sorted().compactMap { self[$0] }
  }
}

extension ArchiveRow {
  fileprivate func matches(_ key: ArchiveKey) -> Bool {
    switch key {
    case .number(let number): job.number == number
    case .task(let task): tasks.contains { $0.first <= task && task < $0.end }
    case .name(let name): SerialPatterns.matching(name).contains { names.contains($0) }
    case .trait(let trait, let head): names.contains(trait.text(in: head))
    case .page(let name, let last): names.contains(name) && job.tasks(after: last) != nil
    case .additions(let filter, let head):
      job.isAddition && job.head == head
        && filter.admits(nextTask: job.parts[1].nextTask, nextPosition: job.parts[1].nextPosition)
        && !(filter.skipsCompleted && progress.counts[.succeeded] == progress.counts.total)
    }
  }
}
