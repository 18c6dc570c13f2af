import ReeveCore
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// The cluster's state from the newest usable snapshot. Empty: there is none.
package struct RestoredState: Sendable {
  var state = ClusterState()
  /// The last position of the journal that is included. 0: there is no snapshot.
  private(set) var position: UInt64 = 0
  /// The time of the last included entry.
  private(set) var wall = WallTime.none
  /// The results of tasks in the last groups. The arrays are shared with the entries, so nothing is copied.
  private var recentTaskEnds: [[[TaskEnd]]] = []
  /// The number of groups in `recentTaskEnds`. A turn is usually one group, and several if it has large jobs.
  private static let endsKept = 8
  /// Bytes of the journal that were applied after the snapshot.
  private(set) var journalBytes = 0
  /// The size of the snapshot in bytes, without compression.
  private(set) var bytes = 0
  /// Newer snapshots that are damaged.
  private(set) var damaged: [SnapshotManifest] = []
  /// The position of the newest snapshot that can't be read now but may be intact. 0: there is none.
  private(set) var unreadable: UInt64 = 0
  /// Results that a standby couldn't write to its history.
  var unwrittenEnds: [TaskEnd] = []
  /// Translates the journal until an entry raises the state's version to today's.
  var earlierRecords = EarlierRecords()

  package init() {}

  /// A state in memory. It must include exactly the entries up to `position`.
  init(_ state: ClusterState, at position: UInt64, _ wall: WallTime) {
    self.state = state
    self.position = position
    self.wall = wall
  }

  /// - Parameters:
  ///   - parts: The parts of a snapshot, in order.
  ///   - position: The last position of the journal that is included.
  ///   - version: The version whose format the parts have.
  /// - Throws: The reason why the parts can't be decoded.
  init(from parts: [[UInt8]], at position: UInt64, version: ReleaseVersion) throws {
    try restore(version, isUrgent: false) { try parts.forEach($0) }
    self.position = position
    bytes = parts.reduce(0) { $0 + $1.count }
  }

  /// - Parameters:
  ///   - snapshots: The snapshots to choose from.
  ///   - isUrgent: Whether to use all CPUs, because the cluster waits for the result.
  ///   - warn: Called with a sentence for each snapshot that is skipped.
  /// - Throws: `JournalError` if a snapshot belongs to another cluster or has an unknown format.
  init(from snapshots: any Snapshots, isUrgent: Bool, warn: (String) -> Void) throws {
    let list = try snapshots.list(warn: warn)
    unreadable = list.unreadable
    for manifest in list.complete {
      do {
        try restore(manifest, of: snapshots, isUrgent: isUrgent)
        return
      } catch let error as JournalError where error.isAboutFormat {
        throw error
      } catch let error as JournalError where error.code != .damaged {
        unreadable = max(unreadable, manifest.position)
        warn(
          "the snapshot at position \(manifest.position) is skipped and left unchanged: \(error)"
        )
      } catch {
        damaged.append(manifest)
        warn("the snapshot at position \(manifest.position) is skipped, and an older one is used: \(error)")
      }
    }
  }

  /// Reads the state of one snapshot.
  /// - Throws: `JournalError`, or the reason why its parts can't be decoded.
  init(_ manifest: SnapshotManifest, of snapshots: any Snapshots) throws {
    try restore(manifest, of: snapshots, isUrgent: true)
  }

  private mutating func restore(_ manifest: SnapshotManifest, of snapshots: any Snapshots, isUrgent: Bool)
    throws
  {
    try restore(ReleaseVersion(number: manifest.version), isUrgent: isUrgent) {
      try snapshots.read(manifest, $0)
    }
    position = manifest.position
    bytes = manifest.unpackedBytes
  }

  private mutating func restore(
    _ version: ReleaseVersion,
    isUrgent: Bool,
    forEachPart: (([UInt8]) throws -> Void) throws -> Void
  ) throws {
    guard version.isCurrent else {
      var snapshot = EarlierSnapshot()
      try forEachPart { try snapshot.restore($0) }
      (state, wall) = try snapshot.finish()
      earlierRecords = snapshot.records
      return
    }
    var restoration = Restoration()
    if isUrgent {
      // Restoring a part takes as long as decoding it. More parts at once would only delay the first one.
      var decodingQueue = OrderedParallelMap<SnapshotPart>(countMax: 2)
      try forEachPart { part in
        try decodingQueue.add(bytes: part.count) {
          try decodeSnapshotPart(part)
        } take: {
          try restoration.restore($0)
        }
      }
      try decodingQueue.finish { try restoration.restore($0) }
    } else {
      try forEachPart { try restoration.restore(decodeSnapshotPart($0)) }
    }
    (state, wall) = try restoration.finish()
  }

  /// The results of tasks in the last groups.
  var lastEnds: [TaskEnd] { recentTaskEnds.joined().flatMap(\.self) }

  /// Applies the journal up to a position, and passes the entries of each position to `note`.
  /// - Throws: `JournalError`, or the reason why a payload can't be decoded.
  mutating func advance(
    through end: UInt64,
    of journal: JournalFiles,
    note: (_ position: UInt64, _ entries: [JournalEntry]) throws -> Void = { _, _ in }
  ) throws {
    do {
      try journal.read(after: position, through: end) { try note($0, apply($1, at: $0)) }
    } catch let entry as UnreadableEntry {
      throw journal.unreadable(entry.position, because: entry.reason)
    }
  }

  /// Applies the payload of the next position. `prepare` gets each entry with the state before it.
  /// - Returns: Its entries.
  @discardableResult
  mutating func apply(
    _ payload: [UInt8],
    at position: UInt64,
    prepare: (JournalEntry, ClusterState) throws -> Void = { _, _ in }
  ) throws -> [JournalEntry] {
    if state.version.isCurrent {
      let group = try UnreadableEntry.name(position) { try decodeGroup(payload) }
      try apply(group.entries, at: position, group.at, bytes: payload.count, prepare: prepare)
      return group.entries
    }
    let group = try EarlierRecords.group(payload)
    var entries: [JournalEntry] = []
    for fact in group.facts {
      for entry in try earlierRecords.entries(for: fact, after: state) {
        try prepare(entry, state)
        state.apply(entry)
        entries.append(entry)
      }
    }
    noteGroup(entries, at: position, group.at, bytes: payload.count)
    return entries
  }

  /// The number of terms to skip if the cluster continues from this state.
  var skippedTerms: UInt32 {
    let age = wall == .none ? 0 : BootClock().now().wall.microseconds - wall.microseconds
    return Term.skipped(forAge: TimeSpan(microseconds: age))
  }

  @discardableResult func write(to snapshots: FileSnapshots, beforeEachPart: () throws -> Void = {}) throws
    -> SnapshotManifest
  {
    try snapshots.write(position: position, version: ReleaseVersion.current.series) { add in
      try state.forEachPart(at: wall) { part in
        try beforeEachPart()
        try add(encodeSnapshotPart(part))
      }
    }
  }

  /// Notes a new snapshot, which includes the first `includedBytes` of `journalBytes`.
  mutating func noteSnapshot(bytes: Int, includedBytes: Int) {
    self.bytes = bytes
    journalBytes -= includedBytes
  }

  /// Applies the entries of the next position. `prepare` gets each entry with the state before it.
  mutating func apply(
    _ entries: [JournalEntry],
    at position: UInt64,
    _ wall: WallTime,
    bytes: Int,
    prepare: (JournalEntry, ClusterState) throws -> Void
  ) rethrows {
    for entry in entries {
      try prepare(entry, state)
      state.apply(entry)
    }
    noteGroup(entries, at: position, wall, bytes: bytes)
  }

  private mutating func noteGroup(
    _ entries: [JournalEntry],
    at position: UInt64,
    _ wall: WallTime,
    bytes: Int
  ) {
    self.position = position
    self.wall = max(self.wall, wall)
    journalBytes += bytes
    recentTaskEnds.append(
      entries.compactMap { entry -> [TaskEnd]? in if case .ended(let ends) = entry { ends } else { nil } }
    )
    if recentTaskEnds.count > Self.endsKept { recentTaskEnds.removeFirst() }
  }
}

extension ClusterState {
  /// The IDs of the listed tokens and the invitations.
  var logins: [UInt64] { credentials.records.values.filter(\.isTokenOrInvitation).map(\.id).sorted() }

  /// Checks that the journal continues in today's format, so that a command may append to it.
  func checkIsMigrated() throws(JournalError) {
    if term != Term(0), !version.isCurrent { throw version.mismatch(of: "the cluster") }
  }
}

extension FileSnapshots {
  /// Opens the snapshots of a master's state.
  /// - Throws: `JournalError`.
  init(of cluster: ClusterID, in directory: String) throws {
    try self.init(directory: directory, cluster: cluster.value)
  }
}
