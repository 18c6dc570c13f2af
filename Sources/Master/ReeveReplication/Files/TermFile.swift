import Glibc
import Synchronization

/// The highest term of a cluster, in `DIR/master/term`. It is stored apart from the journal.
///
/// Nodes obey no master with a lower term than before. If the journal is lost or replaced by an old copy, a
/// new leader could take such a term, and no node would join it. This file reveals that.
///
/// It has one line of fixed length, which is overwritten in place because that takes one sync:
///
///     reeve-term 2 CLUSTER HIGHEST TERM POSITION CHECKSUM
package final class TermFile: Sendable {
  package struct Record: Equatable, Sendable {
    /// The highest term of any leader.
    package var highest: UInt32
    /// The last term whose first entry is in the journal.
    package var term: UInt32
    /// The minimum last position of the journal or a snapshot. 0: there may be no journal.
    package var position: UInt64

    package init(highest: UInt32, term: UInt32, position: UInt64) {
      self.highest = highest
      self.term = term
      self.position = position
    }
  }

  private static let format = "reeve-term 2"
  private static let bytes = 128

  private let directory: String
  private let cluster: UInt128
  private let state: Mutex<Record?>

  /// - Parameters:
  ///   - directory: The directory of the master's files.
  ///   - cluster: The ID of the cluster.
  /// - Throws: `JournalError` if the file can't be read or belongs to another cluster.
  package init(in directory: String, of cluster: UInt128) throws {
    self.cluster = cluster
    self.directory = directory
    state = Mutex(try Self.read(in: directory, of: cluster))
  }

  /// Reads the record, and changes nothing. `nil`: there is none.
  package static func read(in directory: String, of cluster: UInt128) throws -> Record? {
    let outer = outerPath(directory).flatMap { try? contents(of: $0) }.flatMap {
      $0.cluster == cluster ? $0.record : nil
    }
    do {
      guard let inner = try contents(of: directory + name) else { return outer }
      guard inner.cluster == cluster else {
        throw JournalError.otherCluster(directory + name, found: inner.cluster, expected: cluster)
      }
      return [inner.record, outer ?? inner.record].max {
        ($0.highest, $0.position) < ($1.highest, $1.position)
      }
    } catch let error as JournalError where error.code == .damaged && outer != nil { return outer }
  }

  /// The cluster that the file names. `nil`: it is missing or damaged.
  package static func cluster(in directory: String) -> UInt128? {
    (try? contents(of: directory + name))?.cluster
  }

  /// Removes the file if it is damaged. The caller must know the highest term from elsewhere.
  package static func removeIfDamaged(in directory: String) throws {
    do { _ = try contents(of: directory + name) } catch let error as JournalError where error.code == .damaged
    {
      unlink(directory + name)
    }
  }

  private static let name = "/term"

  /// The path of a second copy next to the directory. If the whole directory is replaced by an old copy, this
  /// file still has the highest term.
  private static func outerPath(_ directory: String) -> String? {
    directory.hasSuffix("/master") ? String(directory.dropLast("/master".count)) + name : nil
  }

  private static func contents(of path: String) throws -> (cluster: UInt128, record: Record)? {
    guard access(path, F_OK) == 0 else { return nil }
    let bytes = try Descriptor(opening: path, flags: O_RDONLY).contents()
    guard !bytes.isEmpty else { return nil }
    let fields = String(decoding: bytes, as: UTF8.self).split { $0 == " " || $0 == "\n" }.map(String.init)
    guard fields.count == 7, fields.prefix(2).joined(separator: " ") == format,
      fields[6] == checksum(of: fields.prefix(6).joined(separator: " ")),
      let owner = UInt128(fields[2], radix: 16), let highest = UInt32(fields[3]),
      let term = UInt32(fields[4]),
      let position = UInt64(fields[5])
    else { throw JournalError.noTerm(path) }
    return (owner, Record(highest: highest, term: term, position: position))
  }

  private static func checksum(of text: String) -> String {
    String(Array(text.utf8).withUnsafeBytes { CRC32C.checksum($0) }, radix: 16)
  }

  /// The current record. `nil`: no master of this version has opened the directory yet.
  package var record: Record? { state.withLock { $0 } }

  /// Records a new term after its first entry was written to the journal. The record is durable on return.
  package func begin(_ term: UInt32, at position: UInt64) throws {
    try change { record in
      record = Record(highest: max(term, record?.highest ?? 0), term: term, position: position)
    }
  }

  /// Records that the journal reaches a later position.
  package func reached(_ position: UInt64) throws {
    try change { record in
      guard let termRecord = record, termRecord.position < position else { return }
      record?.position = position
    }
  }

  /// Accepts a journal that ends at this position. Later entries are given up.
  package func accept(_ term: UInt32, at position: UInt64) throws {
    try change { record in
      record = Record(highest: max(term, record?.highest ?? 0), term: term, position: position)
    }
  }

  /// Treats all terms up to this one as used.
  package func skip(through term: UInt32) throws {
    try change { record in
      if let highest = record?.highest, highest < term { record?.highest = term }
    }
  }

  /// Writes the record again if a copy differs from it.
  /// - Returns: Whether the first copy did.
  package func restore() throws -> Bool {
    try state.withLock { state in
      guard let state else { return false }
      let paths = [directory + Self.name, Self.outerPath(directory)].compactMap(\.self)
      for path in paths { Descriptor.dropCache(of: path) }
      let differences = paths.map { (try? Self.contents(of: $0))?.record != state }
      if differences.contains(true) { try write(state) }
      return differences[0]
    }
  }

  private func change(_ body: (inout Record?) -> Void) throws {
    try state.withLock { state in
      var newState = state
      body(&newState)
      guard let newState, newState != state else { return }
      try write(newState)
      state = newState
    }
  }

  private func write(_ record: Record) throws {
    let text =
      "\(Self.format) \(String(cluster, radix: 16)) \(record.highest) \(record.term) \(record.position)"
    let checked = "\(text) \(Self.checksum(of: text))"
    let padding = String(repeating: " ", count: Self.bytes - 1 - checked.utf8.count)
    let line = Array((checked + padding + "\n").utf8)
    let path = directory + Self.name
    let isNew = access(path, F_OK) != 0
    let file = try Descriptor(opening: path, flags: O_RDWR | O_CREAT)
    try file.write(line[...], at: 0)
    try file.syncData()
    if isNew { try Directory.sync(directory) }
    // The second copy isn't synced, so that the start of a master doesn't wait for it.
    guard let outerPath = Self.outerPath(directory) else { return }
    try? Descriptor(opening: outerPath, flags: O_RDWR | O_CREAT).write(line[...], at: 0)
  }
}

extension JournalError {
  fileprivate static func noTerm(_ path: String) -> JournalError {
    JournalError(
      .damaged,
      "\(path) is damaged: it should contain the cluster's highest term",
      hint: repairAdvice(path)
    )
  }

  /// The error for a journal that lacks entries of an earlier leader.
  /// - Parameters:
  ///   - actualPosition: The last position of the journal or of the newest snapshot. 0: there is neither.
  ///   - record: The record of the term file.
  ///   - directory: The directory of the master's files.
  ///   - hasJournal: Whether there is a journal, and not only a snapshot.
  /// - Returns: The error, with solutions.
  package static func behind(
    _ actualPosition: UInt64,
    _ record: TermFile.Record,
    in directory: String,
    hasJournal: Bool = true
  ) -> JournalError {
    let end =
      actualPosition == 0
      ? "has no journal"
      : hasJournal
        ? "has a journal up to position \(actualPosition)"
        : "has no journal, only a snapshot at position \(actualPosition)"
    let data = directory.hasSuffix("/master") ? String(directory.dropLast("/master".count)) : directory
    return JournalError(
      .segmentMissing,
      "\(directory) \(end), but the master of term \(record.term) wrote position \(record.position): "
        + "files are missing or outdated; nothing was changed",
      hint: "restore the latest files in \(directory); without them, "
        + (actualPosition == 0
          ? "`reeve store reset --data \(data)` creates a new cluster" : repairAdvice(directory))
    )
  }
}
