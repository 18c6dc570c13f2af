package import ReeveModel

/// Reads all records of a history, to check or to correct it.
package struct HistoryScan {
  private let folder: String
  private static let emptyRecord = ArraySlice<UInt8>(repeating: 0, count: HistoryRecord.bytes)

  /// - Parameter directory: The same directory as for `FileHistory`.
  package init(directory: String) { folder = directory + "/history" }

  /// The tasks whose results have a wrong checksum. A master may write meanwhile.
  package func damagedTasks() throws -> [TaskNumber] {
    var tasks: [TaskNumber] = []
    try forEachRecord { task, record, segment in
      // The first read may have overlapped with a write.
      let offset = HistoryRecord.offset(of: task)
      let record =
        try record ?? HistoryRecord(segment.records(bytes: HistoryRecord.bytes, at: offset), at: 0, of: task)
      if let record, try record.detail == 0 || segment.hasIntactDetail(of: record) { return }
      tasks.append(task)
    }
    return tasks
  }

  /// Removes the results of this attempt and all later ones, durably. No master may use the history.
  package func removeResults(from first: AttemptID) throws {
    try forEachRecord { task, record, segment in
      guard let record, record.end.attempt >= first else { return }
      try segment.ends.write(Self.emptyRecord, at: HistoryRecord.offset(of: task))
    }
    try sync()
  }

  /// Gives up the damaged results, durably. A task keeps its record if only the details are damaged.
  /// - Returns: The number of these results.
  @discardableResult package func removeDamage() throws -> Int {
    let damaged = Set(try damagedTasks())
    guard !damaged.isEmpty else { return 0 }
    try forEachRecord { task, record, segment in
      guard damaged.contains(task) else { return }
      let bytes = record.map { HistoryRecord($0.end, rack: $0.rack).encoded[...] } ?? Self.emptyRecord
      try segment.ends.write(bytes, at: HistoryRecord.offset(of: task))
    }
    try sync()
    return damaged.count
  }

  private func sync() throws {
    var segments = try HistorySegments(folder: folder)
    for number in try segments.numbers() { try segments.forReading(number)?.ends.syncData() }
  }

  /// Passes each written record to `body`. `nil`: it is damaged.
  private func forEachRecord(_ body: (TaskNumber, HistoryRecord?, HistorySegment) throws -> Void) throws {
    var segments = try HistorySegments(folder: folder)
    for number in try segments.numbers() {
      guard let segment = try segments.forReading(number) else { continue }
      let bytes = try segment.ends.contents()
      for i in 0..<bytes.count / HistoryRecord.bytes {
        let task = TaskNumber(number * HistorySegment.tasks + UInt64(i) + 1)
        let offset = i * HistoryRecord.bytes
        guard bytes[offset..<offset + HistoryRecord.bytes] != Self.emptyRecord else { continue }
        try body(task, HistoryRecord(bytes, at: offset, of: task), segment)
      }
    }
  }
}
