import OrderedCollections
package import ReeveModel

/// The result of a scan of a shared directory.
package struct DataSetIndex: Equatable, Sendable {
  package var pages: [DataSetPage] = []
  /// Links count as files, but add no bytes.
  package var files: Int64 = 0
  package var bytes: Int64 = 0

  package init(_ pages: [DataSetPage] = []) {
    self.pages = pages
    for page in pages {
      for entry in page.entries where entry.kind != .directory {
        files += 1
        if entry.kind == .file { bytes = bytes.saturatingAdd(entry.bytes) }
      }
    }
  }

  /// Whether the scan has found a file of the data set with this path and size.
  package func has(_ file: SharedFile, in set: String) -> Bool {
    let key = DataName.dataSetKey(set, file.path)
    let entries = pages.dropFirst(Int(DataSetPage.number(of: key))).first?.entries ?? []
    let i = entries.partitioningIndex { $0.key >= key }
    return i < entries.count && entries[i].key == key && entries[i].bytes == file.size
  }
}

/// The indexes of a node's data sets, with the pages that its rack scheduler doesn't know yet.
struct DataSetReports: Sendable {
  private struct PageID: Hashable, Sendable {
    let set: String
    let number: Int
  }

  private(set) var indexes = OrderedDictionary<String, DataSetIndex>()
  private var unreported = OrderedSet<PageID>()

  /// A report takes no further page after this many entries, so that results don't wait long behind it.
  private static let entriesPerReport = 16_384

  var hasChanges: Bool { !unreported.isEmpty }

  /// Unchanged pages share their storage with the earlier ones, so comparing them takes no time.
  mutating func record(_ index: DataSetIndex, of set: String) {
    for (i, page) in index.pages.enumerated() where indexes[set]?.pages[i] != page {
      unreported.append(PageID(set: set, number: i))
    }
    indexes[set] = index
  }

  mutating func beginSession() {
    for (set, index) in exchange(&indexes, with: [:]) { record(index, of: set) }
  }

  mutating func takePages() -> [DataSetPage] {
    var pages: [DataSetPage] = []
    var count: Int = 0
    while count < Self.entriesPerReport, let id = unreported.last,
      let page = indexes[id.set]?.pages[id.number]
    {
      unreported.removeLast()
      pages.append(page)
      count += page.entries.count
    }
    return pages
  }
}
