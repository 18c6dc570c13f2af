import ReeveModel

/// The indexes of the directories that the nodes of a rack share.
struct DataSetCatalogue: Sendable {
  /// By data set, node index and page number.
  private var pages: [String: [Int: [UInt8: [DataSetPage.Entry]]]] = [:]

  mutating func record(_ page: DataSetPage, on node: Int) {
    pages[page.set, default: [:]][node, default: [:]][page.number] = page.entries
  }

  mutating func forget(_ node: Int) {
    for set in Array(pages.keys) {
      pages[set]?[node] = nil
      if pages[set]?.isEmpty == true { pages[set] = nil }
    }
  }

  /// Adds the size of an input to the nodes that have it, at least one byte. Incomplete indexes don't count.
  ///
  /// A pattern counts as the directory before its first wildcard.
  func addBytes(
    of name: DataName,
    expectedOn expected: [Int: Int] = [:],
    to sums: inout [Int64]?,
    nodes count: Int
  ) {
    guard !pages.isEmpty, name.origin == .none, let indexes = pages[name.set] else { return }
    let parts = name.path.utf8.split(separator: UInt8(ascii: "/")).map { String(Substring($0)) }
    let key = DataName.dataSetKey(
      name.set,
      parts.prefix { !PathPattern.hasWildcard($0) }.joined(separator: "/")
    )
    var sizes: [Int: Int64] = [:]
    for (node, index) in indexes where index.count == DataSetPage.count {
      let entries = index[DataSetPage.number(of: key)] ?? []
      let i = entries.partitioningIndex { $0.key >= key }
      if i < entries.count, entries[i].key == key { sizes[node] = max(1, entries[i].bytes) }
    }
    guard let largest = sizes.values.max() else { return }
    for node in expected.keys { sizes[node] = largest }
    var bytes = sums.take() ?? Array(repeating: 0, count: count)
    for (node, size) in sizes { bytes[node] = bytes[node].saturatingAdd(size) }
    sums = bytes
  }
}
