package import ReeveModel

// Tells deleted files from lost ones. A deletion leaves the directory in place, or removes it.
// If a disk fails, another directory appears at its mount point.
extension DataSetInventory {
  /// Replaces the entries by those of a scan, except in lost directories.
  package func updated(by scan: DataSetInventory) -> DataSetInventory {
    let scanned = Dictionary(scan.entries.map { (StableHash($0.path).value, $0) }) { first, _ in first }
    func current(_ entry: Entry) -> Entry? { scanned[StableHash(entry.path).value] }
    func isBack(_ entry: Entry) -> Bool {
      switch entry.kind {
      case .file: current(entry).map { $0.kind == .file && $0.size >= entry.size } ?? false
      case .directory: true
      case .summary: current(entry)?.digest ?? 0 == entry.digest
      }
    }
    func isLost(_ directory: Entry) -> Bool {
      let new = current(directory)
      guard directory.hasFiles, new?.identity != directory.identity, new?.digest != directory.digest else {
        return false
      }
      // Users replace other directories, too. Only an empty one may be a mount point of the same file system.
      guard directory.isMountPoint else { return new?.digest == 0 }
      return entries.contains { directory.contains($0.path) && !isBack($0) }
    }
    var earlier = self
    for i in entries.indices { earlier.entries[i].isLost = isLost(entries[i]) }
    let lost = earlier.entries.filter { $0.isLost }
    let merged = DataSetInventory(
      scan.entries.filter { !lost.contain($0.path) } + earlier.entries.filter { lost.contain($0.path) }
    )
    return merged.storedBytes <= Self.bytesMax ? merged : earlier
  }

  /// The directories that a node must probe when it lists an input, because the last scan may be outdated.
  package func directories(for input: DataName) -> [Entry] {
    let selection = DataSetSelection(input)
    return directories.filter(selection.overlaps)
  }

  /// The directories with files.
  package var directories: [Entry] { entries.filter { $0.hasFiles } }
}

extension DataSetInventory.Entry {
  /// Whether this is a directory with files below it.
  var hasFiles: Bool { kind != .file && digest != 0 }
}

extension [DataSetInventory.Entry] {
  func contain(_ path: String) -> Bool { contains { $0.contains(path) } }

  /// The directories that are lost by their probes, which have the same order. A missing probe finds no directory.
  ///
  /// A new disk counts as lost until a scan has found all files on it.
  package func lost(by probes: [DirectoryProbe]) -> [Element] {
    indices.filter { i in
      let probe = i < probes.count ? probes[i] : .absent
      return probe.identity != self[i].identity && (self[i].isMountPoint || self[i].isLost || probe.isEmpty)
    }.map { self[$0] }
  }

  /// Describes lost directories of a data set. `nil`: there are none.
  package func problem(in set: String) -> String? {
    first.map {
      "it has lost \($0.path.isEmpty ? "the shared directory \(set.quoted)" : "\(set):\($0.path)")"
    }
  }
}

/// The paths that a file, a directory or a pattern selects in a data set.
struct DataSetSelection {
  private let names: [String]
  private let patterns: [PathPattern]

  init(_ input: DataName) {
    names = Self.names(in: input.path)
    patterns = names.map { PathPattern($0) }
  }

  private static func names(in path: String) -> [String] {
    path.utf8.split(separator: UInt8(ascii: "/")).map { String(Substring($0)) }
  }

  /// Whether the entry is a selected file, or a directory that may have some.
  func overlaps(_ entry: DataSetInventory.Entry) -> Bool {
    let path = Self.names(in: entry.path)
    guard entry.kind != .file || path.count >= names.count else { return false }
    return zip(path, names.indices).allSatisfy { name, i in name == names[i] || patterns[i].matches(name) }
  }
}
