import ReeveCore
import ReeveModel

/// Checks that each move is reversible, with all sums, and that snapshots restore the gaps.
struct ArchiveCheck: Checker {
  static let invariant = "a move to the archive loses nothing and counts nothing twice"
  private var state = ClusterState()
  private var storedJobs: [JobNumber: ArchivedJob] = [:]
  private var movedJobs: [JobNumber: ArchivedJob] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    if case .left(.archive(let rows)) = event { for row in rows { storedJobs[row.job.number] = row.job } }
    guard case .durable(let entry) = event else { return [] }
    switch entry {
    case .jobsArchived(let heads):
      for head in heads {
        movedJobs[head] = state.archiveRow(of: head).job
        if movedJobs[head] != storedJobs[head] { return ["the archive has an outdated job \(head)"] }
      }
      let before = state
      state.apply(entry)
      var returned = state
      for job in heads.compactMap({ movedJobs[$0] }) { returned.apply(.jobUnarchived(job)) }
      let latest = heads.map { before.jobs[$0].submitted.microseconds }.max() ?? 0
      let parts = [returned, before].map { Self.lastingParts(of: $0, at: latest) }
      guard parts[0] == parts[1], returned.jobs.jobs == before.jobs.jobs else {
        return ["jobs \(heads) would return changed"]
      }
    case .jobUnarchived(let job):
      let rows = job.rowNumbers.compactMap { movedJobs.removeValue(forKey: $0) }
      var moved = rows.first
      for row in rows.dropFirst() { moved?.append(row) }
      guard moved == job else { return ["an outdated job \(job.number) returns"] }
      state.apply(entry)
    default:
      state.apply(entry)
      return []
    }
    return checkSnapshot()
  }

  private func checkSnapshot() -> [String] {
    var restoration = Restoration()
    let parts = Self.parts(of: state)
    do throws(SnapshotFlaw) {
      for part in parts { try restoration.restore(part) }
      let restored = try restoration.finish().state
      let isSame =
        Self.parts(of: restored) == parts && restored.jobs.jobs == state.jobs.jobs
        && restored.templates == state.templates
      return isSame ? [] : ["a snapshot restores another state"]
    } catch { return ["a snapshot is rejected: \(error)"] }
  }

  /// Leaves out the receipts that a move may change: those of archived jobs, and those that are over a day old.
  private static func lastingParts(of state: ClusterState, at microseconds: Int64) -> [SnapshotPart] {
    let oldest = microseconds - TimeSpan.seconds(86_400).microseconds
    return parts(of: state).compactMap { part in
      guard case .receipts(let rows) = part else { return part }
      let lasting = rows.filter { $0.issued.microseconds >= oldest && !$0.id.user.hasSuffix("\njobs") }
      return lasting.isEmpty ? nil : .receipts(lasting)
    }
  }

  private static func parts(of state: ClusterState) -> [SnapshotPart] {
    var parts: [SnapshotPart] = []
    state.forEachPart(at: .none) { parts.append($0) }
    return parts
  }
}
