import ReeveCore
package import ReeveEtcd
package import ReeveModel
import ReeveReplication
package import ReeveRuntime
import ReeveWire

/// The result of checking a master's journal and snapshots.
package struct StoreCheck: Sendable {
  package let cluster: ClusterID
  /// The positions of the snapshots, the newest first.
  package private(set) var snapshots: [UInt64] = []
  /// The last position of the journal.
  package private(set) var position: UInt64 = 0
  /// The state at that position.
  private(set) var restored = RestoredState()
  /// Additions to an open job don't count.
  package var jobs: Int { restored.state.jobs.jobs.count { $0.head == $0.number } }
  package var tasks: Int { restored.state.jobs.taskCount }
  /// Whether the archive may have further jobs.
  package var hasArchive: Bool { restored.state.jobs.hasGaps }
  /// A sentence for each defect that a master would ignore.
  package private(set) var warnings: [String] = []

  /// Verifies all checksums, and replays the journal from the older snapshot to its end. Nothing is changed.
  ///
  /// If a master is running and the first check finds a defect, the check is repeated. The defect may have
  /// been a half-written or removed file.
  /// - Parameter data: The cluster's directory.
  /// - Returns: The findings. With etcd, they describe the newest copy, and have the warnings about all copies.
  /// - Throws: `JournalError` if a master wouldn't start, `Refusal` if there is no cluster.
  package static func run(on data: String) throws -> StoreCheck {
    let layout = StoreLayout(data)
    let checks = try layout.journalDirectories().map { try runWithHistory(in: $0, of: layout) }
    guard var newest = checks.max(by: { $0.position < $1.position }) else {
      throw noCluster(in: layout)
    }
    newest.warnings = checks.flatMap(\.warnings)
    return newest
  }

  private static func runWithHistory(in directory: String, of layout: StoreLayout) throws -> StoreCheck {
    var check = try run(in: directory, of: layout)
    check.warnings += try check.warnings(about: ArchiveFile(in: directory))
    let damaged = try HistoryScan(directory: directory).damagedTasks()
    if let first = damaged.first {
      let name = check.restored.state.jobs.number(of: first).map {
        "job \(check.restored.state.jobs[$0].spec.id)"
      }
      check.warnings.append(
        "\(directory)/history has damaged results (\(damaged.count)), the first of \(name ?? "an archived job")"
      )
    }
    return check
  }

  /// - Throws: `JournalError` if the archive is from another version.
  func warnings(about archive: ArchiveFile) throws -> [String] {
    let missing = hasArchive ? ["the archive \(archive.path) is missing or incomplete"] : []
    guard archive.exists else { return missing }
    do {
      let database = try archive.connect()
      try JobArchive.verify(database)
      return try database.integer("SELECT is_complete FROM status") == 1 ? [] : missing
    } catch let error as SQLiteDatabase.Failure {
      return ["the archive \(archive.path) is \(error.isDamage ? "damaged" : "unreadable"): \(error)"]
    }
  }

  /// Checks the directory of one master, and passes the entries after its newest snapshot to `note`.
  static func run(
    in directory: String,
    of layout: StoreLayout,
    note: ([JournalEntry]) throws -> Void = { _ in }
  ) throws -> StoreCheck {
    let isMasterRunning = FileLease.holder(of: directory)?.process.isAlive ?? false
    for _ in 1..<triesMax where isMasterRunning {
      if let check = try? StoreCheck(directory, layout, note), check.warnings.isEmpty { return check }
    }
    return try StoreCheck(directory, layout, note)
  }

  private static func noCluster(in layout: StoreLayout) -> Refusal {
    Refusal(
      .notFound,
      field: "data",
      "no cluster found in \(layout.data.quoted)",
      hint: "name another directory with --data"
    )
  }

  /// A busy master can disturb several checks in a row.
  private static let triesMax = 5

  /// Checks the newest snapshot and the journal in etcd. `note` gets at least the results in the journal.
  package static func run(on store: EtcdStore, note: ([JournalEntry]) throws -> Void = { _ in }) async throws
    -> StoreCheck
  {
    guard let cluster = try await store.cluster() else {
      throw Refusal(
        .notFound,
        field: "store",
        "no cluster found in the store",
        hint: "name another store with --store"
      )
    }
    let journal = EtcdLog(store, cluster: cluster) { _ in }
    if let check = try? await StoreCheck(journal, of: ClusterID(value: cluster), note) { return check }
    return try await StoreCheck(journal, of: ClusterID(value: cluster), note)
  }

  private init(_ journal: EtcdLog, of cluster: ClusterID, _ note: ([JournalEntry]) throws -> Void)
    async throws
  {
    self.cluster = cluster
    var parts: [[UInt8]] = []
    var state = RestoredState()
    if let snapshot = try await journal.readSnapshot({ parts.append($0) }) {
      state = try RestoredState(from: parts, at: snapshot.position, version: snapshot.version)
      snapshots = [snapshot.position]
    }
    let first = try await journal.firstPosition()
    guard first <= state.position + 1 else {
      throw JournalError(
        .segmentMissing,
        "the journal in etcd starts at position \(first), and no snapshot there has the earlier entries",
        hint: "start a master that has them in its own files"
      )
    }
    position = first - 1
    while try await journal.read(
      after: position,
      { next, payload in
        try note(next > state.position ? state.apply(payload, at: next) : EarlierRecords.results(in: payload))
        position = next
      }
    ) {}
    restored = state
  }

  private init(_ directory: String, _ layout: StoreLayout, _ note: ([JournalEntry]) throws -> Void) throws {
    var warnings: [String] = []
    func warn(_ warning: String) { warnings.append(warning) }
    guard let cluster = try ClusterID.read(in: directory) else { throw Self.noCluster(in: layout) }
    self.cluster = cluster
    // The terms are read before the journal, because a running master may append to it.
    let termRecord = try directory == layout.shared ? TermFile.storedRecord(in: directory, of: cluster) : nil
    let files = try FileSnapshots(of: cluster, in: directory)
    let journal = JournalFiles(directory: directory)
    var state: RestoredState?
    for manifest in try files.list(warn: warn).complete.reversed() {
      do {
        let snapshot = try RestoredState(manifest, of: files)
        snapshots.insert(manifest.position, at: 0)
        // A master needs only the newest snapshot, even if the journal before it is damaged.
        guard var olderState = exchange(&state, with: snapshot) else { continue }
        try olderState.advance(through: manifest.position, of: journal)
        // Today's replay derives values that an earlier format lacks.
        if ReleaseVersion(number: manifest.version).isCurrent, olderState.state != snapshot.state {
          warn(
            "the snapshot at position \(manifest.position) doesn't match the journal and the "
              + "previous snapshot"
          )
        }
      } catch let error as JournalError where error.code == .damaged {
        let problem = state?.position == manifest.position ? "follows a damaged journal" : "is unusable"
        warn("the snapshot at position \(manifest.position) \(problem): \(error.message)")
      }
    }
    var newest = state ?? RestoredState()
    let expected = JournalExpectation(cluster: cluster.value, after: newest.position, termRecord: termRecord)
    position = try journal.check(expecting: expected, warn: warn)
    try newest.advance(through: position, of: journal) { try note($1) }
    // Damage in the archive is no question of its format. `warnings` reports it.
    do {
      try ArchiveMigration(of: ArchiveFile(in: directory).path)?.check(against: &newest.earlierRecords)
    } catch is SQLiteDatabase.Failure {}
    restored = newest
    self.warnings = warnings
  }
}
