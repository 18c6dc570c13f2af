package import ReeveModel

extension DataStore {
  /// Blocks until these files are durable, with their names and their lines in the index.
  ///
  /// Copies that can be fetched again need no sync, because the store verifies all files after a reboot.
  package func sync(_ names: [DataName]) throws(DataError) {
    let files = names.compactMap { row($0) }.map(\.path)
    do throws(FileError) {
      try GroupSync.shared.sync(files + ["\(directory)/objects", "\(directory)/index"])
    } catch { throw DataError(.system, "\(error)") }
  }
}
