import Foundation
import ReeveCore
package import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// Continues a cluster from the last entry before the damage in its files. It skips numbers as a restore does.
///
/// Intact entries after a damaged one are given up too, because they build on it. All logins end, because a lost
/// entry may have revoked any of them.
package struct StoreRepair: Sendable {
  /// The changes after the damage, as far as they can be read.
  package struct Loss: Sendable {
    package var jobs: [(id: JobID, user: String, tasks: Int)] = []
    package var results = 0
    package var commands: [CommandRecord] = []
    /// Changes of logins, secrets and the identities of nodes.
    package var accessChanges = 0
    package var hasTokenReplacement = false
    /// The known number of damaged or missing entries. More may have followed the last intact one.
    package var unreadableEntries = 0
  }

  package private(set) var loss = Loss()
  /// Whether no master can start with these files.
  package private(set) var isNeeded = false
  /// The last position that is kept.
  package var position: UInt64 { remaining.position }

  /// The number of listed tokens and invitations that end.
  package var logins: Int { remaining.state.logins.count }

  private let layout: StoreLayout
  private let lease: FileLease
  private let cluster: ClusterID
  private var remaining: RestoredState
  private let snapshotPosition: UInt64
  private var highestTerm: UInt32 = 0
  /// The terms to skip for the numbers of the readable lost jobs.
  private var termsForLostJobs: UInt32 = 0
  /// The last readable replacement of the token after the damage.
  private var lostReplacement: CredentialRecord?

  /// Finds the damage, and changes nothing.
  /// - Throws: `Refusal` if a master is running or the directory has no journal of its own, or `JournalError`.
  package init(of layout: StoreLayout) throws {
    guard let directory = layout.directories(usesEtcd: false).first else { throw Self.noJournal(in: layout) }
    try self.init(of: layout, under: .acquireUnused(directory))
  }

  init(of layout: StoreLayout, under lease: FileLease) throws {
    self.layout = layout
    self.lease = lease
    // The term file comes first, because it has a checksum.
    let namedCluster = layout.cluster(usesEtcd: false)
    guard let cluster = TermFile.cluster(in: lease.directory).map({ ClusterID(value: $0) }) ?? namedCluster
    else {
      throw Self.noJournal(in: layout)
    }
    self.cluster = cluster
    remaining = try RestoredState(from: FileSnapshots(of: cluster, in: lease.directory), isUrgent: true) {
      _ in
    }
    snapshotPosition = remaining.position
    let journal = JournalFiles(directory: lease.directory)
    let record = try? TermFile(under: lease, of: cluster).record
    try read(journal, reaching: record?.position ?? 0)
    try remaining.state.checkIsMigrated()
    guard remaining.unreadable <= position else {
      throw Refusal(
        .unavailable,
        "the snapshot at position \(remaining.unreadable) can't be read at the moment, but may be intact",
        hint: "make it readable, or move it out of \(lease.directory)/snapshots"
      )
    }
    highestTerm = max(highestTerm, record?.highest ?? 0, remaining.state.term.rawValue)
    let expected = JournalExpectation(cluster: cluster.value, after: snapshotPosition, termRecord: record)
    let end = try? journal.check(expecting: expected) { _ in }
    isNeeded = end != position || record == nil || namedCluster != cluster
  }

  private mutating func read(_ journal: JournalFiles, reaching knownEnd: UInt64) throws {
    var last = position
    try journal.salvage(of: cluster.value) { next, payload in
      guard next > last else { return }
      loss.unreadableEntries += Int(clamping: next - last - 1)
      last = next
      let group: (entries: [JournalEntry], at: WallTime)
      do { group = try UnreadableEntry.name(next) { try decodeGroup(payload) } } catch is UnreadableEntry {
        return loss.unreadableEntries += 1
      }
      if next == position + 1 {
        remaining.apply(group.entries, at: next, group.at, bytes: payload.count) { _, _ in }
      } else {
        for entry in group.entries { recordLoss(of: entry) }
      }
    }
    loss.unreadableEntries += Int(clamping: max(knownEnd, last) - last)
  }

  private mutating func recordLoss(of entry: JournalEntry) {
    switch entry {
    case .termBegan(let term): highestTerm = max(highestTerm, term.rawValue)
    case .jobSubmitted(let job):
      termsForLostJobs = max(termsForLostJobs, remaining.state.jobs.terms(toSkip: job))
      loss.jobs.append((job.spec.id, job.spec.user, job.spec.count))
    case .ended(let ends): loss.results += ends.count
    case .commanded(let command): loss.commands.append(command)
    case .accessChanged(.recorded(let record)) where record.id == TokenHistory.recordID:
      loss.hasTokenReplacement = true
      lostReplacement = record
    case .accessChanged: loss.accessChanges += 1
    default: break
    }
  }

  /// Replaces the journal by a snapshot of the remaining state. An interrupted repair can be repeated.
  /// - Returns: The path of a copy of the old files.
  package func run() throws -> String {
    let directory = lease.directory
    let copy = try copyFiles()
    try lease.confirm()
    // The lost replacement had ended the logins of earlier jobs.
    if loss.hasTokenReplacement { try layout.requireNewToken() }
    // The terms come first, so that no master can start without skipping numbers.
    try TermFile.removeIfDamaged(in: directory)
    let terms = try TermFile(under: lease, of: cluster)
    try terms.skip(through: highestTerm + remaining.skippedTerms + termsForLostJobs)
    // No master starts before these changes are in the new journal.
    let changes = accessChanges
    if !changes.isEmpty { try terms.reached(position + 1) }
    try writeWhole("\(cluster)\n", to: directory + "/cluster")
    try rewindHistory()
    let snapshots = try FileSnapshots(of: cluster, in: directory)
    if position > snapshotPosition { try remaining.write(to: snapshots) }
    try snapshots.remove { $0 != position }
    if FileManager.default.fileExists(atPath: directory + "/journal") {
      try FileManager.default.removeItem(atPath: directory + "/journal")
    }
    let journal = try FileJournal(
      under: lease,
      warn: { _ in },
      expecting: JournalExpectation(cluster: cluster.value, after: position)
    )
    if !changes.isEmpty {
      _ = try journal.append(encodeGroup(changes.map { .accessChanged($0) }, at: remaining.wall))
    }
    try terms.accept(remaining.state.term.rawValue, at: journal.nextPosition - 1)
    return copy
  }

  /// Ends all logins, and keeps replaced tokens invalid.
  private var accessChanges: [AccessChange] {
    var changes: [AccessChange] = logins == 0 ? [] : [.dropped(remaining.state.logins)]
    if case .tokenHistory(let lost) = lostReplacement?.purpose {
      // The numbers of tasks are those of the remaining state.
      var history = remaining.state.credentials.tokenHistory
      history.retired = lost.retired
      history.current = lost.current
      changes.append(.recorded(CredentialRecord(id: TokenHistory.recordID, .tokenHistory(history))))
    }
    return changes
  }

  private func copyFiles() throws -> String {
    let staging = layout.data + "/repairing"
    let target = layout.replaced(cluster, by: "repaired") + "/master"
    do {
      try DirectoryCopy.make(of: lease.directory, in: staging) { try moveDurably(staging, to: target) }
    } catch {
      throw Refusal(
        .unavailable,
        "can't copy \(lease.directory), so nothing was changed: \(error)",
        hint: "check the free space and the permissions of \(layout.data.quoted)"
      )
    }
    return target
  }

  /// Removes lost results, and repeats the writes to history and archive that a replay would repeat.
  private func rewindHistory() throws {
    try HistoryScan(directory: lease.directory).removeResults(from: remaining.state.firstFreeAttempt)
    let history = try FileHistory(directory: lease.directory)
    let archive = try JobArchive(in: lease.directory)
    history.remember(remaining.state.registry)
    try JournalFiles(directory: lease.directory).salvage(of: cluster.value) { next, payload in
      guard next <= position, let entries = try? decodeGroup(payload).entries else { return }
      for case .ended(let ends) in entries { history.complete(ends) }
      for case .jobsForgotten(let jobs) in entries { archive.enqueue(.jobsForgotten(jobs)) }
    }
    try history.sync()
    if archive.hasUnwritten { try archive.flush() }
  }

  private static func noJournal(in layout: StoreLayout) -> Refusal {
    Refusal(
      .notFound,
      field: "data",
      "no cluster with a journal in files found in \(layout.data.quoted)",
      hint: layout.directories(usesEtcd: true).isEmpty
        ? "name another directory with --data"
        : "start the master, which replaces a damaged journal from etcd; if a file `cluster` is damaged, remove it"
    )
  }
}
