import Glibc
package import ReeveModel
import Synchronization

// Scans tell the rack scheduler where files are, and the master which ones the node has. They read no content.
extension SharedDirectory {
  /// Builds the index and the inventory in linear time. Unchanged pages share their storage with `earlier`.
  package func scan(after earlier: [DataSetPage]) -> (pages: [DataSetPage], inventory: DataSetInventory) {
    var entries = [[DataSetPage.Entry]](repeating: [], count: DataSetPage.count)
    for (i, page) in earlier.enumerated() { entries[i].reserveCapacity(page.entries.count) }
    var files = 0
    var builder = DataSetInventory.Builder()
    walk { entry, kind, status in
      let key = DataName.dataSetKey(set, entry.path)
      let checksum = kind == .directory ? nil : checksums.withLock { $0[status.dataSetStamp] }
      let content = checksum.map { UInt32(truncatingIfNeeded: $0.firstWord) | 1 } ?? 0
      entries[Int(DataSetPage.number(of: key))].append(
        .init(key: key, bytes: entry.size, content: content, kind: kind)
      )
      if kind == .file { files += 1 }
      guard builder.needs(entry) else { return }
      var entry = entry
      if let checksum { entry.identity = checksum.firstWord }
      // The probe follows the files, so that it notices a disk that has vanished meanwhile.
      if kind == .directory, entry.identity == 0 {
        entry.identity = tree.probe(entry.path, expecting: status).identity
      }
      builder.add(entry)
    }
    // An empty directory may be a disk that isn't mounted yet.
    if files > 0, checksums.withLock({ $0.count }) > files + files / 2 + 1_000 {
      var stamps: Set<UInt64> = []
      walk { _, _, status in stamps.insert(status.dataSetStamp) }
      checksums.withLock { $0.keep(stamps) }
    }
    let pages = entries.indices.map { i in
      let page = DataSetPage(
        set: set,
        number: UInt8(i),
        entries: exchange(&entries[i], with: []).sorted { $0.key < $1.key }
      )
      return i < earlier.count && earlier[i] == page ? earlier[i] : page
    }
    return (pages, builder.inventory)
  }

  /// Computes the missing checksums of the files with these sizes. `pause` is called for each part of a file.
  package func hashFiles(sized sizes: Range<Int64>, pause: () -> Void) {
    walk { entry, kind, status in
      guard kind == .file, sizes.contains(entry.size), checksums.withLock({ $0[status.dataSetStamp] }) == nil
      else { return }
      _ = try? hash(entry.path) {
        pause()
        return false
      }
    }
  }

  /// Visits each file, and then its directory.
  ///
  /// Below a link to a directory, no further ones are followed. Otherwise a few links could make endless paths.
  @discardableResult private func walk(
    _ path: String = "",
    ancestors: [stat] = [],
    isLinked: Bool = false,
    _ body: (DataSetInventory.Entry, DataSetPage.Kind, stat) -> Void
  ) -> DataSetInventory.Entry {
    var directory = DataSetInventory.Entry(path: path, kind: .directory)
    guard case .directory(let own) = tree.entry(at: path), !ancestors.contains(where: own.isSameFile) else {
      return directory
    }
    directory.isMountPoint = ancestors.last?.st_dev != own.st_dev
    tree.visit(path) { child, entry, isLink in
      if case .file(let status) = entry {
        let file = DataSetInventory.Entry(file: child, size: Int64(status.st_size))
        body(file, isLink || isLinked ? .link : .file, status)
        directory.add(file)
      } else if case .directory = entry, !(isLink && isLinked) {
        directory.add(walk(child, ancestors: ancestors + [own], isLinked: isLink || isLinked, body))
      } else if child == path {
        directory.identity = DirectoryProbe.unreadable.identity
        directory.digest = 0
      }
    }
    body(directory, .directory, own)
    return directory
  }
}
