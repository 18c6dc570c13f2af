package import ReeveModel
import Synchronization

/// The files of a store that tasks of one job have written, on this node or on others.
package struct WrittenSet: Sendable {
  package var job: JobID
  package var names: [DataName] = []
}

extension DataStore {
  /// All data that tasks have written, by job.
  package var writtenSets: [WrittenSet] {
    let names = rows.filter { $0.held.item.name.isWritten }.map(\.held.item.name)
    return Dictionary(grouping: names, by: \.set).map { WrittenSet(job: JobID($0.key), names: $0.value) }
      .sorted { $0.job < $1.job }
  }

  /// The inodes of all files.
  package var inodes: Set<UInt64> { Set(rows.map(\.stamp.inode)) }

  /// A file that takes space in the store. `nil`: it is missing.
  package func item(_ name: DataName) -> DataItem? { row(name)?.held.item }
}
