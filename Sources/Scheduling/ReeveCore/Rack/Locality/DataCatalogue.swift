package import ReeveModel

/// Locations of files, and the lists of inputs that launches read.
///
/// Files and lists have numbers, so that placement compares no strings. If copies of a file differ,
/// the version on most nodes counts.
package struct DataCatalogue: Sendable {
  private var entries: [Entry] = []
  private var vacantEntries: [Int] = []
  private var entryOf: [DataName: Int] = [:]
  /// Files on each node as indices in `entries`, by node index.
  private var entriesByNode: [Set<Int>] = []
  var shares = DataSetCatalogue()
  private var sets: [InputSet] = []
  private var vacantSets: [Int] = []
  private var setOf: [InputKey: InputsNumber] = [:]

  private struct Entry: Sendable {
    var name: DataName
    /// Sorted by node index.
    var copies: [Copy] = []
    /// The version that counts.
    var best: DataItem?
    /// Number of launches on their way that need the file there, by node index.
    var expected: [Int: Int] = [:]
    /// Number of input lists that contain the file.
    var useCount = 0
  }

  private struct Copy: Sendable {
    var node: Int
    var item: DataItem
  }

  private struct InputKey: Hashable, Sendable {
    var names: [DataName] = []
    var preferredNodes: [Int]?
  }

  private struct InputSet: Sendable {
    var key = InputKey()
    var entries: [Int]
    /// Number of unstarted launches that read the list.
    var useCount = 0
  }

  package init() {}

  package var isEmpty: Bool { entryOf.isEmpty }

  // MARK: Files

  /// Adds files that a node has reported.
  package mutating func recordItems(_ items: [DataItem], on node: Int) {
    while entriesByNode.count <= node { entriesByNode.append([]) }
    for item in items {
      let entry = entry(of: item.name)
      entriesByNode[node].insert(entry)
      let olderItem = entries[entry].copies.first { $0.node == node }?.item
      entries[entry].copies.removeAll { $0.node == node }
      let index = entries[entry].copies.firstIndex { $0.node > node } ?? entries[entry].copies.count
      entries[entry].copies.insert(Copy(node: node, item: item), at: index)
      // Another copy of the current version changes nothing. This is the usual case, because nodes share
      // files.
      if entries[entry].best != item || olderItem ?? item != item { chooseBest(entry) }
    }
  }

  /// All copies of some files.
  func copies(of names: [DataName]) -> [(node: Int, name: DataName)] {
    names.compactMap { entryOf[$0] }.flatMap { entry in
      entries[entry].copies.map { (node: $0.node, name: entries[entry].name) }
    }
  }

  /// Removes files that a node no longer has.
  package mutating func drop(_ names: [DataName], on node: Int) {
    for name in names {
      guard let entry = entryOf[name], node < entriesByNode.count, entriesByNode[node].remove(entry) != nil
      else { continue }
      removeCopy(of: entry, on: node)
    }
  }

  /// Removes all files of a node.
  package mutating func forget(_ node: Int) {
    shares.forget(node)
    guard node < entriesByNode.count else { return }
    for entry in entriesByNode[node] { removeCopy(of: entry, on: node) }
    entriesByNode[node] = []
  }

  private mutating func removeCopy(of entry: Int, on node: Int) {
    entries[entry].copies.removeAll { $0.node == node }
    chooseBest(entry)
    dropIfIdle(entry)
  }

  private mutating func chooseBest(_ entry: Int) {
    var counts: [DataItem: Int] = [:]
    for held in entries[entry].copies { counts[held.item, default: 0] += 1 }
    entries[entry].best =
      counts.max { a, b in
        a.value != b.value ? a.value < b.value : a.key.checksum > b.key.checksum
      }?.key
  }

  private mutating func entry(of name: DataName) -> Int {
    if let existingEntry = entryOf[name] { return existingEntry }
    let entry = vacantEntries.popLast() ?? entries.count
    if entry < entries.count {
      entries[entry] = Entry(name: name)
    } else {
      entries.append(Entry(name: name))
    }
    entryOf[name] = entry
    return entry
  }

  private mutating func dropIfIdle(_ entry: Int) {
    guard entries[entry].copies.isEmpty, entries[entry].useCount == 0 else { return }
    entryOf[entries[entry].name] = nil
    vacantEntries.append(entry)
  }

  /// The version of a file that counts, and the nodes that have it.
  package func location(of name: DataName) -> (item: DataItem, nodes: [Int])? {
    guard let entry = entryOf[name], let best = entries[entry].best else { return nil }
    return (best, nodes(of: entry))
  }

  private func nodes(of entry: Int) -> [Int] {
    guard let best = entries[entry].best else { return [] }
    return entries[entry].copies.compactMap { $0.item == best ? $0.node : nil }
  }

  // MARK: Inputs

  /// Counts a use of an input list.
  /// - Returns: the number of the list, which is valid until its last use is released.
  package mutating func retain(_ names: [DataName], preferring nodes: [Int]? = nil) -> InputsNumber {
    guard !names.isEmpty || nodes != nil else { return .none }
    let key = InputKey(names: names, preferredNodes: nodes)
    if let existingSet = setOf[key] {
      sets[existingSet.rawValue].useCount += 1
      return existingSet
    }
    let set = InputSet(key: key, entries: names.map { entry(of: $0) }, useCount: 1)
    for entry in set.entries { entries[entry].useCount += 1 }
    let number = InputsNumber(rawValue: vacantSets.popLast() ?? sets.count)
    if number.rawValue < sets.count { sets[number.rawValue] = set } else { sets.append(set) }
    setOf[key] = number
    return number
  }

  /// Ends a use of an input list. After the last one, the number is reused for another list.
  package mutating func release(_ number: InputsNumber) {
    guard number != .none else { return }
    sets[number.rawValue].useCount -= 1
    guard sets[number.rawValue].useCount == 0 else { return }
    setOf[sets[number.rawValue].key] = nil
    for entry in sets[number.rawValue].entries {
      entries[entry].useCount -= 1
      dropIfIdle(entry)
    }
    sets[number.rawValue] = InputSet(entries: [])
    vacantSets.append(number.rawValue)
  }

  /// Notes that a node will soon have these inputs, because a launch is on its way.
  package mutating func expect(_ number: InputsNumber, on node: Int) {
    guard number != .none else { return }
    for entry in sets[number.rawValue].entries { entries[entry].expected[node, default: 0] += 1 }
  }

  /// Reverses `expect` when a launch has started or won't start.
  ///
  /// After a start, the node has already reported the files that it fetched.
  package mutating func unexpect(_ number: InputsNumber, on node: Int) {
    guard number != .none else { return }
    for entry in sets[number.rawValue].entries {
      guard let count = entries[entry].expected[node] else { continue }
      entries[entry].expected[node] = count > 1 ? count - 1 : nil
    }
  }

  /// Bytes of these inputs that each node has or will soon have, by node index. `nil`: none.
  /// - Complexity: O(nodes + copies).
  package func bytes(of number: InputsNumber, nodes count: Int) -> [Int64]? {
    guard number != .none else { return nil }
    if let preferred = preferredNodes(of: number) {
      return preferred.reduce(into: Array(repeating: 0, count: count)) { $0[$1] = 1 }
    }
    var sums = bytes(ofEntries: sets[number.rawValue].entries, nodes: count)
    for entry in sets[number.rawValue].entries where entries[entry].copies.isEmpty {
      shares.addBytes(of: entries[entry].name, expectedOn: entries[entry].expected, to: &sums, nodes: count)
    }
    return sums
  }

  /// The preferred nodes in this rack. They alone count as having the inputs. `nil`: no preferences.
  func preferredNodes(of number: InputsNumber) -> [Int]? {
    number == .none ? nil : sets[number.rawValue].key.preferredNodes
  }

  func bytes(of names: [DataName], nodes count: Int) -> [Int64]? {
    var sums = bytes(ofEntries: names.compactMap { entryOf[$0] }, nodes: count)
    for name in names { shares.addBytes(of: name, to: &sums, nodes: count) }
    return sums
  }

  private func bytes(ofEntries inputs: [Int], nodes count: Int) -> [Int64]? {
    var bytes: [Int64]?
    for entry in inputs {
      // Empty files are no reason to prefer a node.
      guard let best = entries[entry].best, best.size > 0 else { continue }
      var sums = bytes ?? Array(repeating: 0, count: count)
      bytes = nil
      let holders = nodes(of: entry)
      for node in holders { sums[node] += best.size }
      for node in entries[entry].expected.keys where !holders.contains(node) { sums[node] += best.size }
      bytes = sums
    }
    return bytes
  }

  /// Number of expected inputs by node index, summed over all launches.
  package var expected: [Int: Int] {
    entries.reduce(into: [:]) { $0.merge($1.expected, uniquingKeysWith: +) }
  }

  /// Whether a list consists of an image instead of files.
  package func isImage(_ number: InputsNumber) -> Bool {
    number != .none && sets[number.rawValue].key.names.first?.isImage == true
  }

  /// Number of inputs on a list.
  package func count(of number: InputsNumber) -> Int {
    number == .none ? 0 : sets[number.rawValue].entries.count
  }

  /// Number of unstarted launches that read each list, by list number.
  package var useCounts: [Int] { sets.map(\.useCount) }

  package func violations() -> [String] {
    var violations: [String] = []
    for (name, entry) in entryOf where entries[entry].name != name {
      violations.append("\(name) is not found")
    }
    for node in entriesByNode.indices {
      for entry in entriesByNode[node] where !entries[entry].copies.contains(where: { $0.node == node }) {
        violations.append("node at \(node) has no copy of \(entries[entry].name)")
      }
    }
    if entries.reduce(0, { $0 + $1.copies.count }) != entriesByNode.reduce(0, { $0 + $1.count }) {
      violations.append("copies are miscounted")
    }
    return violations.sorted()
  }
}

/// The rack's number for a list of inputs. `.none`: no inputs.
package struct InputsNumber: Hashable, Sendable {
  fileprivate var rawValue: Int
  package static let none = InputsNumber(rawValue: -1)

  package var index: Int? { self == .none ? nil : rawValue }
}
