package import ReeveModel

// Lets a job reuse the outputs of another one.
extension DataStore {
  /// The sum of `DataName.digest` for these files.
  package func digest(of names: [DataName]) -> UInt64 {
    names.reduce(0) { $0 &+ $1.digest(row($1)?.held.item.checksum ?? .zero) }
  }

  /// The named files, and those that meet a condition. Files that were changed are left out.
  package func intactFiles(named names: [DataName], and isWanted: ((HeldData) -> Bool)?) -> [HeldData] {
    let wanted = isWanted.map { isWanted in rows.filter { isWanted($0.held) } } ?? []
    return (wanted + names.compactMap { row($0) }).filter { FileStamp(path: $0.path) == $0.stamp }.map(\.held)
  }

  /// Adds a hard link to a file to the data set of another job.
  /// - Throws: `.missing` if the store no longer has this content, or `.system`.
  package func link(_ item: DataItem, into job: JobID) throws(DataError) -> HeldData {
    guard var row = matchingRow(item), let name = try? DataName(set: job.text, path: item.name.path) else {
      throw DataError(.missing, "\(item.name) not found in the node's store")
    }
    row.held.item.name = name.bound(to: item.origin)
    return try keepForGood(row)
  }
}
