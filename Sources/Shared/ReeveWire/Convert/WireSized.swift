package import ReeveModel

/// An item whose size users decide. Lists of them are divided by bytes, not by their count.
package protocol WireSized: Sendable {
  /// An estimate of the encoded size.
  var wireBytes: Int { get }
}

/// A batch ends when it has this size. It is far below all limits, so one more item always fits.
package let wireBatchBytes = 1 << 20

extension Array where Element: WireSized {
  package var wireBytes: Int { reduce(0) { $0 + $1.wireBytes } }

  /// Divides the items into batches. `nil`: one is enough.
  package func dividedIfLarge() -> [[Element]]? {
    var batches = [[Element]]()
    var start = 0
    var bytes = 0
    for i in indices.dropLast() {
      bytes += self[i].wireBytes
      guard bytes >= wireBatchBytes else { continue }
      batches.append(Array(self[start...i]))
      start = i + 1
      bytes = 0
    }
    return batches.isEmpty ? nil : batches + [Array(self[start...])]
  }
}

extension TaskEnd: WireSized {
  package var wireBytes: Int {
    guard let detail else { return 64 }
    let texts = detail.message.utf8.count + detail.stdoutTail.count + detail.stderrTail.count
    let rows = 1 + detail.pastAttempts.count + detail.members.count
    return 128 * rows + texts + detail.missingInputs.wireBytes + detail.outputs.wireBytesMax
  }
}

extension DataName: WireSized {
  package var wireBytes: Int { 24 + self.set.utf8.count + path.utf8.count }
}

extension DataItem: WireSized {
  package var wireBytes: Int { 48 + name.wireBytes }
}

extension DataLocation: WireSized {
  package var wireBytes: Int { item.wireBytes + addresses.byteCount }
}

extension InputQuery: WireSized {
  package var wireBytes: Int { names.wireBytes }
}

extension JournalEntry: WireSized {
  package var wireBytes: Int {
    switch self {
    case .jobSubmitted(let job): job.spec.wireBytesMax
    case .jobUnarchived(let job):
      job.dataSetPins.reduce(job.wireBytesMax + job.outputs.wireBytesMax) { $0 + $1.storedBytes }
    case .ended(let ends), .retried(let ends), .membersEnded(let ends): ends.wireBytes
    case .scheduleChanged(.set(let schedule)): schedule.job.wireBytesMax
    case .dataSetsPinned(let pins): pins.storedBytes
    case .dataSetRecorded(let record): record.inventory.storedBytes
    case .filesRecorded(_, let files, let lineage):
      WrittenFile.wireBytesMax(of: files.lazy.map { $0.path }) + (lineage?.wireBytesMax ?? 0)
    default: 0
    }
  }

  /// Divides a long list of results into entries that have the same effect. `nil`: one is enough.
  package func dividedIfLarge() -> [JournalEntry]? {
    switch self {
    case .ended(let ends): ends.dividedIfLarge()?.map { .ended($0) }
    case .retried(let ends): ends.dividedIfLarge()?.map { .retried($0) }
    case .membersEnded(let ends): ends.dividedIfLarge()?.map { .membersEnded($0) }
    default: nil
    }
  }
}
