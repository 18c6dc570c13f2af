/// Many strings in two arrays. A million strings cost two allocations, in memory and on the wire.
package struct PackedStrings: Hashable, Sendable {
  /// All strings as UTF-8, concatenated.
  package private(set) var bytes: [UInt8]
  /// The end of each string in `bytes`, ascending.
  package private(set) var ends: [UInt32]

  package init() {
    bytes = []
    ends = []
  }

  package init(_ strings: some Sequence<String>) {
    self.init()
    for string in strings { append(string) }
  }

  /// Creates the value from received arrays. `nil`: the ends descend or don't match the bytes.
  package init?(bytes: [UInt8], ends: [UInt32]) {
    var last: UInt32 = 0
    for end in ends {
      guard end >= last else { return nil }
      last = end
    }
    guard Int(last) == bytes.count else { return nil }
    self.bytes = bytes
    self.ends = ends
  }

  package var count: Int { ends.count }
  package var isEmpty: Bool { ends.isEmpty }

  package func range(_ index: Int) -> Range<Int> {
    (index == 0 ? 0 : Int(ends[index - 1]))..<Int(ends[index])
  }

  /// The string at an index. Invalid UTF-8 becomes replacement characters.
  package subscript(index: Int) -> String { String(decoding: bytes[range(index)], as: UTF8.self) }

  package mutating func append(_ string: String) {
    bytes.append(contentsOf: string.utf8)
    ends.append(UInt32(bytes.count))
  }

  /// Copies a string from `other` without creating a `String`.
  package mutating func append(_ index: Int, of other: PackedStrings) {
    bytes.append(contentsOf: other.bytes[other.range(index)])
    ends.append(UInt32(bytes.count))
  }

  /// Copies a string from `other` and appends `.index`, as in the names of array tasks.
  package mutating func append(_ i: Int, of other: PackedStrings, index: UInt32) {
    bytes.append(contentsOf: other.bytes[other.range(i)])
    bytes.append(UInt8(ascii: "."))
    let start = bytes.count
    var remainingDigits = index
    repeat {
      bytes.append(UInt8(ascii: "0") + UInt8(remainingDigits % 10))
      remainingDigits /= 10
    } while remainingDigits > 0
    bytes[start...].reverse()
    ends.append(UInt32(bytes.count))
  }

  package mutating func append(contentsOf other: PackedStrings) {
    let base = UInt32(bytes.count)
    bytes.append(contentsOf: other.bytes)
    ends.append(contentsOf: other.ends.lazy.map { $0 + base })
  }

  package mutating func removeAll() {
    bytes.removeAll(keepingCapacity: true)
    ends.removeAll(keepingCapacity: true)
  }

  package var strings: [String] { ends.indices.map { self[$0] } }
}

/// Many lists of strings in three arrays, such as the arguments of a job's tasks.
package struct PackedLists: Hashable, Sendable {
  package private(set) var strings: PackedStrings
  /// The end of each list in `strings`, ascending.
  package private(set) var ends: [UInt32]

  package init() {
    strings = PackedStrings()
    ends = []
  }

  /// Creates the value from received arrays. `nil`: the ends descend or don't match the strings.
  package init?(strings: PackedStrings, ends: [UInt32]) {
    var last: UInt32 = 0
    for end in ends {
      guard end >= last else { return nil }
      last = end
    }
    guard Int(last) == strings.count else { return nil }
    self.strings = strings
    self.ends = ends
  }

  package var count: Int { ends.count }

  package func range(_ index: Int) -> Range<Int> {
    (index == 0 ? 0 : Int(ends[index - 1]))..<Int(ends[index])
  }

  package subscript(index: Int) -> [String] { range(index).map { strings[$0] } }

  package mutating func append(_ list: some Sequence<String>) {
    for string in list { strings.append(string) }
    ends.append(UInt32(strings.count))
  }

  package mutating func append(_ index: Int, of other: PackedLists) {
    for stringIndex in other.range(index) { strings.append(stringIndex, of: other.strings) }
    ends.append(UInt32(strings.count))
  }

  package mutating func append(contentsOf other: PackedLists) {
    let base = UInt32(strings.count)
    strings.append(contentsOf: other.strings)
    ends.append(contentsOf: other.ends.lazy.map { $0 + base })
  }
}
