package import ReeveModel
import Synchronization

/// The files of a store that tasks of one job have written, on this node or on others.
package struct WrittenSet: Sendable {
  package var job: JobID
  package var names: [DataName] = []
  /// When the last file was modified.
  package var modified = WallTime.none
}

extension DataStore {
  /// All data that tasks have written, by job. The data that was modified first comes first.
  package var writtenSets: [WrittenSet] {
    var sets: [String: WrittenSet] = [:]
    for row in rows where row.held.item.origin != .none {
      let name = row.held.item.name
      let modified = WallTime(microseconds: row.stamp.modifiedNanos / 1_000)
      var set = sets.removeValue(forKey: name.set) ?? WrittenSet(job: JobID(name.set))
      set.names.append(name)
      set.modified = max(set.modified, modified)
      sets[name.set] = set
    }
    return sets.values.sorted { ($0.modified, $0.job) < ($1.modified, $1.job) }
  }
}
