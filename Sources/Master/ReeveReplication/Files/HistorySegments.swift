import Glibc
package import ReeveModel

/// The two files with the results of consecutive tasks. Readers can keep using them after their removal.
final class HistorySegment: Sendable {
  /// The records of a segment take 6 MiB. One old job keeps its whole segment on disk.
  static let tasks: UInt64 = 65_536

  let ends: Descriptor
  let details: Descriptor

  /// The number of the segment with a task.
  static func number(of task: UInt64) -> UInt64 { (max(1, task) - 1) / tasks }

  fileprivate init(ends: String, details: String, flags: Int32) throws {
    self.details = try Descriptor(opening: details, flags: O_RDWR | O_CREAT)
    self.ends = try Descriptor(opening: ends, flags: O_RDWR | flags)
  }

  /// Writes the records of consecutive tasks, and appends their details. Only one thread may write at a time.
  func write(_ records: ArraySlice<HistoryRecord>) throws {
    guard let first = records.first else { return }
    // The offset 0 means that a result has no details.
    let detailsEnd = records.contains { $0.end.detail != nil } ? max(8, try details.size()) : 0
    var recordBytes = [UInt8]()
    var detailBytes = [UInt8]()
    recordBytes.reserveCapacity(records.count * HistoryRecord.bytes)
    for var record in records {
      if let detail = record.end.withoutFiles.detail {
        record.detail = UInt64(detailsEnd + detailBytes.count)
        detailBytes += try HistoryDetail.encode(detail, of: record.end.task)
      }
      // The whole details follow separately, so that lists of tasks needn't read their files.
      if let detail = record.end.detail, !detail.outputs.files.isEmpty {
        detailBytes += try HistoryDetail.encode(detail, of: record.end.task)
      }
      recordBytes += record.encoded
    }
    try details.write(detailBytes[...], at: detailsEnd)
    try ends.write(recordBytes[...], at: HistoryRecord.offset(of: first.end.task))
  }

  func records(bytes: Int, at offset: Int) throws -> [UInt8] { try ends.read(bytes, at: offset) }

  /// `nil`: the record has no details, or they are damaged.
  func detail(of record: HistoryRecord, withFiles: Bool) throws -> TaskEnd.Detail? {
    var offset = Int(record.detail)
    guard let short = try detail(of: record, at: &offset) else { return nil }
    // Following details without files belong to a later result.
    guard withFiles, let whole = try detail(of: record, at: &offset), !whole.outputs.files.isEmpty else {
      return short
    }
    return whole
  }

  /// Whether the details of a record are intact, with the list of files that may follow them.
  func hasIntactDetail(of record: HistoryRecord) throws -> Bool {
    var offset = Int(record.detail)
    guard try detail(of: record, at: &offset) != nil else { return false }
    return try !HistoryDetail.isDamaged(at: offset, in: details, of: record.end.task)
  }

  private func detail(of record: HistoryRecord, at offset: inout Int) throws -> TaskEnd.Detail? {
    guard offset > 0,
      let count = HistoryDetail.length(
        try details.read(HistoryDetail.headBytes, at: offset),
        of: record.end.task
      )
    else { return nil }
    defer { offset += count }
    return HistoryDetail.decode(try details.read(count, at: offset))
  }
}

extension TaskEnd {
  /// The result without its list of files, which can have megabytes.
  package var withoutFiles: TaskEnd {
    var end = self
    end.detail?.outputs.removeFiles()
    return end
  }
}

/// The segments of the history in their folder. They are opened when they are needed.
struct HistorySegments {
  /// Each open segment takes two file descriptors.
  private static let openMax = 32
  private static let endsName = PositionFileName(suffix: ".ends")
  private static let detailsName = PositionFileName(suffix: ".details")

  let folder: String
  private var opened: [UInt64: HistorySegment] = [:]
  /// Segments that may have changes which aren't durable.
  var unsynced: Set<UInt64> = []
  /// Segments that were written since the last removal.
  private var written: Set<UInt64> = []

  init(folder: String) throws {
    self.folder = folder
    try Directory.make(folder)
    // An earlier leader may have written any of them.
    unsynced = Set(try numbers())
    written = unsynced
  }

  /// The numbers of the existing segments, ascending.
  func numbers() throws -> [UInt64] {
    try Directory.names(in: folder).compactMap { Self.endsName.position(in: $0) }.sorted()
  }

  /// `nil`: the segment doesn't exist.
  mutating func forReading(_ number: UInt64) throws -> HistorySegment? {
    if let segment = opened[number] { return segment }
    guard access(path(Self.endsName, number), F_OK) == 0 || errno != ENOENT else { return nil }
    return try open(number, flags: 0)
  }

  /// Creates the segment if necessary.
  mutating func forWriting(_ number: UInt64) throws -> HistorySegment {
    unsynced.insert(number)
    written.insert(number)
    return try opened[number] ?? open(number, flags: O_CREAT)
  }

  /// Removes segments, except those that were written since the previous call.
  mutating func remove(where isUnneeded: (UInt64) -> Bool) throws {
    for number in try numbers() where isUnneeded(number) && !written.contains(number) {
      opened[number] = nil
      // Records go first, so that none refers to missing details after a crash.
      for path in [path(Self.endsName, number), path(Self.detailsName, number)] {
        guard unlink(path) == 0 || errno == ENOENT else { throw JournalError.system(errno, "remove", path) }
      }
    }
    written = []
  }

  private mutating func open(_ number: UInt64, flags: Int32) throws -> HistorySegment {
    if opened.count >= Self.openMax { opened = [:] }
    let segment = try HistorySegment(
      ends: path(Self.endsName, number),
      details: path(Self.detailsName, number),
      flags: flags
    )
    opened[number] = segment
    return segment
  }

  private func path(_ name: PositionFileName, _ number: UInt64) -> String { "\(folder)/\(name.of(number))" }
}
