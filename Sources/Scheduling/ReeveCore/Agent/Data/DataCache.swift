import OrderedCollections
package import ReeveModel

/// The files of a node's store, with the changes that its rack scheduler doesn't know yet.
///
/// Fetched files are a cache. If it is full, the least recently used file that no launch needs is deleted
/// first. Files that tasks wrote here stay.
package struct DataCache: Sendable {
  private var rows: [DataName: Row] = [:]
  private let cacheBytes: Int64
  /// Files with changes to report to the rack scheduler.
  private var unreportedNames = OrderedSet<DataName>()
  /// A logical clock that advances when a file is added or pinned.
  private(set) var useClock: UInt64 = 0
  /// Counts of files and bytes, in total and for fetched copies, and of the traffic.
  package private(set) var figures = DataFigures()

  private struct Row: Sendable {
    var held: HeldData
    /// The number of waiting launches that need the file.
    var pins = 0
    var usedAt: UInt64
    let addedAt: UInt64
    let source: InputSource
    /// Whether an attempt has started with the file.
    var isCounted = false
    /// Another node has the version of a later attempt. This one is deleted when no launch needs it.
    var isSuperseded = false
  }

  /// Creates the table of a store.
  /// - Parameters:
  ///   - heldData: the files that the node already has.
  ///   - cacheBytes: the maximum size of all fetched files.
  package init(_ heldData: [HeldData], cacheBytes: Int64) {
    self.cacheBytes = cacheBytes
    for storedData in heldData { add(storedData) }
  }

  package subscript(name: DataName) -> DataItem? { rows[name]?.held.item }
  package var names: [DataName] { rows.keys.sorted() }

  /// Adds a file, or replaces an older version of it.
  package mutating func add(_ heldData: HeldData, from source: InputSource = .node) {
    let name = heldData.item.name
    let heldData = heldData.replacing(rows[name]?.held)
    let pins = remove(name)?.pins ?? 0
    useClock += 1
    rows[name] = Row(held: heldData, pins: pins, usedAt: useClock, addedAt: useClock, source: source)
    adjustFigures(heldData, 1)
    unreportedNames.append(name)
  }

  package mutating func drop(_ name: DataName) {
    if remove(name) != nil { unreportedNames.append(name) }
  }

  private mutating func remove(_ name: DataName) -> Row? {
    guard let row = rows.removeValue(forKey: name) else { return nil }
    adjustFigures(row.held, -1)
    return row
  }

  private mutating func adjustFigures(_ heldData: HeldData, _ sign: Int64) {
    figures.files += sign
    figures.bytes += sign * heldData.item.size
    if heldData.isCopy { figures.cachedBytes += sign * heldData.item.size }
  }

  // MARK: Pins

  /// Pins the inputs of a launch until it starts.
  /// - Returns: the missing and the outdated inputs.
  package mutating func pin(_ inputs: [DataName]) -> [DataName] {
    inputs.filter { name in
      guard let row = rows[name], !row.isSuperseded else { return true }
      figures.localBytes += row.held.item.size
      pin(name)
      return false
    }
  }

  package mutating func pin(_ name: DataName) {
    useClock += 1
    rows[name]?.pins += 1
    rows[name]?.usedAt = useClock
  }

  /// Unpins the inputs of a launch.
  /// - Returns: the files to delete now.
  package mutating func unpin(_ inputs: some Sequence<DataName>) -> [DataName] {
    inputs.filter { name in
      guard let row = rows[name], row.pins > 0 else { return false }
      rows[name]?.pins -= 1
      guard row.pins == 1, row.isSuperseded else { return false }
      drop(name)
      return true
    }
  }

  /// Marks files as outdated, because another node has a later version.
  /// - Returns: the files to delete now.
  package mutating func supersede(_ names: [DataName]) -> [DataName] {
    names.filter { name in
      rows[name]?.isSuperseded = true
      guard rows[name]?.pins ?? 0 == 0 else { return false }
      drop(name)
      return true
    }
  }

  /// Classifies a start by the source of most of its input bytes. In a tie, the more distant source wins.
  ///
  /// A file counts as fetched for the launches that waited for it, and for the first one that starts with it.
  /// Only that first one counts the transfer, so the bytes aren't lost if a waiting launch leaves the node.
  mutating func countStart(with inputs: [DataName], sharedBytes: Int64?, soughtAt: UInt64) -> LocalityCounts {
    var counts = LocalityCounts()
    var bytes: [InputSource: Int64] = [:]
    // The limit keeps huge sparse files from overflowing the sums.
    bytes[.node] = sharedBytes.map { min($0, Limits.bytes) }
    figures.localBytes = min(figures.localBytes + (bytes[.node] ?? 0), .max / 4)
    for name in inputs {
      guard let row = rows[name] else { continue }
      let source = row.isCounted && row.addedAt <= soughtAt ? .node : row.source
      bytes[source, default: 0] += row.held.item.size
      if source == .remote, !row.isCounted { counts.remoteBytes += row.held.item.size }
      rows[name]?.isCounted = true
    }
    let mostLocalBytes = bytes.values.max() ?? 0
    if bytes[.remote] == mostLocalBytes {
      counts.remote = 1
    } else if bytes[.rack] == mostLocalBytes {
      counts.rackLocal = 1
    } else {
      counts.nodeLocal = 1
    }
    return counts
  }

  package mutating func fetched(_ bytes: Int64) { figures.fetchedBytes += bytes }
  package mutating func served(_ bytes: Int64) { figures.servedBytes += bytes }

  /// Frees space for a file to fetch. This frees a tenth of the cache more than needed, so that the next
  /// files cause no search.
  /// - Returns: the files to delete.
  package mutating func makeRoom(for bytes: Int64) -> [DataName] {
    guard figures.cachedBytes + bytes > cacheBytes else { return [] }
    let targetBytes = max(0, cacheBytes - cacheBytes / 10 - bytes)
    let unpinnedCopies = rows.filter { $0.value.held.isCopy && $0.value.pins == 0 }
      .sorted { $0.value.usedAt < $1.value.usedAt }
    var removedNames: [DataName] = []
    for (name, _) in unpinnedCopies {
      guard figures.cachedBytes > targetBytes else { break }
      drop(name)
      removedNames.append(name)
    }
    return removedNames
  }

  // MARK: Reports

  /// Marks all files as unreported, because a new session begins.
  package mutating func beginSession() { unreportedNames = OrderedSet(names) }

  package var hasChanges: Bool { !unreportedNames.isEmpty }

  /// The maximum number of names in a message.
  private static let namesPerReportMax = 4_096

  package mutating func takeChanges(into data: inout NodeData) {
    for name in unreportedNames.prefix(Self.namesPerReportMax) {
      if let item = rows[name]?.held.item { data.stored.append(item) } else { data.dropped.append(name) }
    }
    unreportedNames.removeFirst(min(unreportedNames.count, Self.namesPerReportMax))
  }

  package func violations() -> [String] {
    var sums = DataFigures()
    for row in rows.values {
      sums.files += 1
      sums.bytes += row.held.item.size
      if row.held.isCopy { sums.cachedBytes += row.held.item.size }
    }
    guard (sums.files, sums.bytes, sums.cachedBytes) == (figures.files, figures.bytes, figures.cachedBytes)
    else {
      return ["data are counted as \(figures), and are \(sums)"]
    }
    return []
  }
}
