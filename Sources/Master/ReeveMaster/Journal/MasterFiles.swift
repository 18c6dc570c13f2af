import Foundation
import Glibc
package import ReeveCore
package import ReeveEtcd
package import ReeveModel
package import ReeveReplication
package import ReeveRuntime
import ReeveWire
import Synchronization

/// The files of a master. Its lease keeps other processes from writing them.
package struct MasterFiles {
  package let cluster: ClusterID
  package let journal: FileJournal
  package let history: FileHistory
  let archive: JobArchive
  /// The newest intact snapshot, without its state. The journal contains the entries after it.
  private(set) var restored: RestoredState
  private let state: TransferBox<ClusterState>
  /// A second state, which `replay` needs to translate the entries of an earlier version. Empty: none follow.
  private let earlierState: TransferBox<RestoredState>
  let compaction: Compaction
  private let replica: EtcdJournal?
  private let terms: TermFile

  /// Opens the files, and creates missing ones.
  /// - Parameters:
  ///   - lease: The lease on the master's directory.
  ///   - followedState: The state that a standby has already read. `nil`: read it from the files.
  ///   - replica: The journal in etcd, to which each entry is written first. `nil`: there is none.
  ///   - isCopy: Whether the journal in etcd is the valid one. The one in the files may then end earlier.
  ///   - warn: Called with a sentence for each problem that was repaired or ignored.
  /// - Throws: `JournalError` or `Refusal`.
  package init(
    under lease: FileLease,
    after followedState: RestoredState? = nil,
    replica: EtcdJournal? = nil,
    isCopy: Bool = false,
    warn: (String) -> Void
  ) throws {
    self.replica = replica
    let directory = lease.directory
    cluster = try ClusterID.readOrCreate(in: directory)
    let terms = try TermFile(under: lease, of: cluster)
    self.terms = terms
    let snapshots = try FileSnapshots(of: cluster, in: directory)
    restored = try followedState ?? RestoredState(from: snapshots, isUrgent: true, warn: warn)
    journal = try FileJournal(
      under: lease,
      warn: warn,
      expecting: JournalExpectation(
        cluster: cluster.value,
        after: restored.position,
        lastPositionMin: restored.unreadable,
        termRecord: isCopy ? nil : terms.record
      ),
      beforeCut: {
        // A copy gets its lost entries from etcd again.
        guard !isCopy, let record = terms.record, record.term > 0 else { return }
        try terms.skip(through: record.term + Term.skipped(forAge: .zero))
        warn("the end of the journal is lost, so new jobs skip at least a million numbers")
      }
    )
    history = try FileHistory(directory: directory)
    let archive = try JobArchive(in: directory)
    self.archive = archive
    if journal.nextPosition == 1 { try? archive.markComplete() }
    history.setFallback { try archive.results(around: $0, withFiles: $1) }
    history.remember(restored.state.registry)
    history.complete(restored.unwrittenEnds)
    // An earlier leader may have died before it had added the last results to the history.
    history.complete(restored.lastEnds)
    // A standby has read these entries before they were damaged. No file has them any more.
    if followedState != nil, journal.hasHoles {
      do {
        try history.sync()
        try restored.write(to: snapshots)
      } catch { warn("the snapshot at position \(restored.position) isn't written: \(error)") }
    }
    earlierState = TransferBox(restored.state.version.isCurrent ? nil : restored)
    state = TransferBox(restored.state)
    restored.state = ClusterState()
    compaction = Compaction(
      lease: lease,
      cluster: cluster,
      snapshots: snapshots,
      history: history,
      archive: archive,
      inherited: followedState == nil ? 0 : journal.nextPosition - 1,
      replica: replica,
      terms: terms
    )
    // Damaged snapshots are renamed only after the journal was found to continue from the older one. The
    // previous leader has done that for a standby.
    if followedState == nil { try compaction.setAside(restored.damaged, warn: warn) }
    try snapshots.removeUnfinished()
  }

  /// Returns the restored state, and keeps no reference to it. Further calls return an empty state.
  package func takeState() -> ClusterState { state.take() ?? ClusterState() }

  /// Completes the state of a standby that opens these files again as the leader.
  package func handOver(_ followedState: RestoredState) -> RestoredState {
    var followedState = followedState
    // This saves an archive whose file was deleted.
    try? archive.flush()
    followedState.unwrittenEnds = history.unwritten
    return followedState
  }

  /// The last position of the journal.
  package var position: UInt64 { journal.nextPosition - 1 }

  /// Appends the entries of one turn. They are durable when the function returns.
  ///
  /// A turn with large jobs or results is written as several groups. A crash between two of them is safe,
  /// because no effect of the turn has left the process. A command and its receipt share a group.
  /// - Returns: The number of bytes written.
  package func append(_ entries: [JournalEntry], at wall: WallTime) throws -> Int {
    for entry in entries { try entry.checkRecord() }
    let ofCommands = Set(entries.commandRanges.joined())
    var parts: [(entry: JournalEntry, canBeginGroup: Bool)] = []
    for (i, entry) in entries.enumerated() {
      for part in entry.dividedIfLarge() ?? [entry] { parts.append((part, !ofCommands.contains(i))) }
    }
    var start = 0
    var bytes = 0
    var written = 0
    func write(through end: Int) throws {
      let groupEntries = parts[start..<end].map { $0.entry }
      let group = try encodeGroup(groupEntries, at: wall)
      _ = try replica?.append(group)
      _ = try journal.append(group)
      history.remember(groupEntries)
      let overhead = replica == nil ? 0 : EtcdJournal.overheadBytes
      start = end
      bytes = 0
      written = written + group.count + overhead
    }
    for (i, part) in parts.enumerated() {
      let size = part.entry.wireBytes
      if part.canBeginGroup, size > 0, bytes > 0, bytes + size > Self.groupBytesMax { try write(through: i) }
      bytes += size
    }
    try write(through: parts.count)
    try noteTerms(in: entries)
    // Otherwise a master would cut off a damaged revocation at the end, like an interrupted append.
    if replica == nil, entries.contains(where: \.isRevocation) { try terms.reached(position) }
    return written
  }

  /// Replaces the journal and all snapshots by two snapshots of the state at the last position.
  ///
  /// The journal in etcd stays as it is, because a standby that misses entries loses its complete archive.
  /// - Returns: The reason why that has failed. `nil`: the files are intact again.
  /// - Throws: Like `append`.
  package func rewrite(from state: ClusterState, at wall: WallTime) throws -> (any Error)? {
    // Each empty group gives a snapshot a position of its own, so that it overwrites none.
    _ = try append([], at: wall)
    let base = position
    do { try compaction.write(fromMemory: RestoredState(state, at: base, wall)) } catch { return error }
    try journal.beginSegment()
    _ = try append([], at: wall)
    do {
      try compaction.trim(through: base)
      try RestoredState(state, at: position, wall).write(to: compaction.snapshots)
    } catch { return error }
    return nil
  }

  /// Records new terms from durable entries. They must be on disk before any effect leaves the process.
  func noteTerms(in entries: [JournalEntry]) throws {
    for case .termBegan(let term) in entries { try terms.begin(term.rawValue, at: position) }
  }

  /// The term of the next leader. It is higher than all earlier ones, even if the journal was lost.
  /// - Parameters:
  ///   - last: The last term in the journal.
  ///   - knownTerm: The highest term of masters on other machines.
  /// - Returns: A term that no master has used.
  /// - Throws: `JournalError` if the journal lacks a term that has begun.
  package func nextTerm(after last: Term, _ knownTerm: Term = Term(0)) throws -> Term {
    if let record = terms.record, replica == nil, last.rawValue < record.term {
      throw JournalError.behind(position, record, in: compaction.directory)
    }
    return Term(max(last.rawValue, knownTerm.rawValue, terms.record?.highest ?? 0) + 1)
  }

  /// The reason why the journal has no space for new jobs. `nil`: it has enough.
  var shortage: JournalError? { journal.shortage ?? replica?.shortage }

  /// The maximum size of several entries in one group, in bytes. The limit exists because a group is in memory
  /// several times during the write. A larger job gets a group of its own.
  private static let groupBytesMax = 16 << 20

  /// Calls `body` for each group of entries after the snapshot, in order. Call it only once.
  package func replay(
    _ body: (_ position: UInt64, _ entries: [JournalEntry], _ wall: WallTime, _ bytes: Int) throws -> Void
  ) throws {
    func applyTurn(_ turn: RecordedTurn) throws {
      history.remember(turn.entries, isReplay: true)
      try body(turn.position, turn.entries, turn.wall, turn.bytes)
    }
    var decodingQueue = OrderedParallelMap<RecordedTurn>()
    var earlier = earlierState.take()
    do {
      try journal.replay { position, payload in
        if let entries = try earlier?.apply(payload, at: position), let wall = earlier?.wall {
          if earlier?.state.version.isCurrent == true { earlier = nil }
          return try applyTurn(
            RecordedTurn(position: position, entries: entries, wall: wall, bytes: payload.count)
          )
        }
        try decodingQueue.add(bytes: payload.count, { try .decode(payload, at: position) }, take: applyTurn)
      }
      try decodingQueue.finish(take: applyTurn)
    } catch let entry as UnreadableEntry {
      throw JournalFiles(directory: compaction.directory).unreadable(entry.position, because: entry.reason)
    }
  }

  /// Repeats the writes to the archive that may be missing at a start. `state` is the state before the entry.
  func repairArchive(_ entry: JournalEntry, on state: ClusterState) {
    if case .jobsArchived = entry, archive.isRefilling.load(ordering: .relaxed),
      (try? archive.replay(entry, on: state, history: history)) == nil
    {
      archive.isRefilling.store(false, ordering: .relaxed)
    }
    archive.enqueue(entry)
  }

  /// Ends a replay with `repairArchive`. A journal without a snapshot has brought all jobs back.
  func finishArchiveRepair() {
    if restored.position == 0, archive.isRefilling.load(ordering: .relaxed) { try? archive.markComplete() }
  }

  private struct RecordedTurn: Sendable {
    let position: UInt64
    let entries: [JournalEntry]
    let wall: WallTime
    let bytes: Int

    static func decode(_ payload: [UInt8], at position: UInt64) throws -> RecordedTurn {
      let group = try UnreadableEntry.name(position) { try decodeGroup(payload) }
      return RecordedTurn(position: position, entries: group.entries, wall: group.at, bytes: payload.count)
    }
  }

  /// Makes a snapshot of the whole journal.
  @discardableResult package func compact(warn: (String) -> Void) throws -> SnapshotManifest {
    try compaction.run(through: position, warn: warn)
  }
}

extension JournalEntry {
  fileprivate var isRevocation: Bool {
    switch self {
    case .accessChanged(.dropped), .accessChanged(.nameBlocked(_, true)): true
    default: false
    }
  }
}

extension FileHistory {
  /// Adds the names of all nodes and racks. Entries contain only their numbers.
  func remember(_ registry: NodeRegistry) {
    remember(
      nodes: registry.nodes.enumerated().map { i, node in
        (RegisteredNode(number: NodeNumber(UInt32(i) + 1), name: node.name), node.rack)
      },
      racks: registry.racks.enumerated().map { i, rack in (RackNumber(UInt32(i) + 1), rack.name) }
    )
  }
}

/// An undamaged entry of the journal that this version can't decode.
struct UnreadableEntry: Error, CustomStringConvertible {
  let position: UInt64
  let reason: String

  var description: String { "can't read position \(position) of the journal: \(reason)" }

  /// Runs `decode`, and adds the position to its error.
  static func name<Model>(_ position: UInt64, _ decode: () throws -> Model) throws -> Model {
    do { return try decode() } catch let error as UnknownVersion {
      throw error.version.mismatch(of: "the journal")
    } catch { throw UnreadableEntry(position: position, reason: "\(error)") }
  }
}

extension TermFile {
  /// - Parameters:
  ///   - lease: on the directory of the master's files.
  ///   - cluster: whose they are.
  /// - Throws: `JournalError`.
  convenience init(under lease: FileLease, of cluster: ClusterID) throws {
    try self.init(in: lease.directory, of: cluster.value)
    guard record == nil else { return }
    // A new cluster gets the file at once, because a master may end before its first entry.
    let emptyRecord = lease.hadLeader ? Self.lost : Self.none
    try accept(emptyRecord.term, at: emptyRecord.position)
  }

  private static let none = Record(highest: 0, term: 0, position: 0)

  /// The record for a cluster that has lost its term files. At least one master has led it.
  private static let lost = Record(highest: 1, term: 1, position: 1)

  /// The record that a master would find at its start. Nothing is changed.
  static func storedRecord(in directory: String, of cluster: ClusterID) throws -> Record? {
    if let record = try read(in: directory, of: cluster.value) { return record }
    return FileLease.holder(of: directory).flatMap { $0.address.isEmpty ? nil : lost }
  }
}

extension ClusterID {
  /// Reads the ID of the cluster. The first call creates a random one.
  fileprivate static func readOrCreate(in directory: String) throws -> ClusterID {
    if let storedID = try read(in: directory) { return storedID }
    let id = ClusterID(value: UInt128.random(in: 1 ... .max))
    try writeWhole("\(id)\n", to: directory + "/cluster")
    return id
  }

  /// Records that a master's files belong to this cluster.
  /// - Throws: `Refusal` if they belong to another one.
  func adopt(in directory: String) throws {
    guard let storedID = try Self.read(in: directory) else {
      return try writeWhole("\(self)\n", to: directory + "/cluster", isShared: true)
    }
    guard storedID == self else {
      throw Refusal(
        .conflict,
        field: "store",
        "the store belongs to cluster \(self), but the files in \(directory.quoted) belong to \(storedID)",
        hint: "use another prefix in the store's address, or another --data directory"
      )
    }
  }

  /// Reads the ID of the cluster from a master's directory.
  /// - Returns: `nil` if there is no cluster yet.
  static func read(in directory: String) throws -> ClusterID? {
    let path = directory + "/cluster"
    // An unreadable file must not be replaced, because the journal would then belong to another cluster.
    guard access(path, F_OK) == 0 || errno != ENOENT else { return nil }
    let text = try String(contentsOfFile: path, encoding: .utf8)
    guard let value = UInt128(text.trimmingCharacters(in: .whitespacesAndNewlines), radix: 16) else {
      throw Refusal(
        .invalid,
        field: "cluster",
        "\"\(path)\" doesn't contain a cluster ID of 32 hexadecimal digits",
        hint: JournalError.restoreOrRepair(path)
      )
    }
    return ClusterID(value: value)
  }
}
