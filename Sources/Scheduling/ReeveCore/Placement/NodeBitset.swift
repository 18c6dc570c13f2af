/// A set of indices in a `CapacityIndex`, with one bit per node.
struct NodeBitset: Hashable, Sendable {
  private var words: [UInt64] = []

  static let wordSize = 64
  private static var wordShift: Int { wordSize.trailingZeroBitCount }
  private static var bitMask: Int { wordSize - 1 }

  var count: Int { words.reduce(0) { $0 + $1.nonzeroBitCount } }
  var isEmpty: Bool { words.allSatisfy { $0 == 0 } }

  subscript(node: Int) -> Bool {
    get {
      node >> Self.wordShift < words.count
        && words[node >> Self.wordShift] & 1 << UInt64(node & Self.bitMask) != 0
    }
    set {
      while words.count <= node >> Self.wordShift { words.append(0) }
      let bit: UInt64 = 1 << UInt64(node & Self.bitMask)
      words[node >> Self.wordShift] =
        newValue ? words[node >> Self.wordShift] | bit : words[node >> Self.wordShift] & ~bit
    }
  }

  /// Replaces the bits of 16 nodes. `first` is a multiple of that number.
  mutating func replaceBits(from first: Int, by bits: UInt16) {
    while words.count <= first >> Self.wordShift { words.append(0) }
    let shift = UInt64(first & Self.bitMask)
    let others: UInt64 = words[first >> Self.wordShift] & ~(UInt64(UInt16.max) << shift)
    words[first >> Self.wordShift] = others | UInt64(bits) << shift
  }

  var first: Int? {
    guard let index = words.firstIndex(where: { $0 != 0 }) else { return nil }
    return index * Self.wordSize + words[index].trailingZeroBitCount
  }

  /// The nodes that aren't in `other`, ascending.
  func members(besides other: NodeBitset = NodeBitset()) -> [Int] {
    var nodes: [Int] = []
    nodes.reserveCapacity(count)
    for index in words.indices {
      var word = words[index] & ~(index < other.words.count ? other.words[index] : 0)
      while word != 0 {
        nodes.append(index << Self.wordShift + word.trailingZeroBitCount)
        word &= word - 1
      }
    }
    return nodes
  }

  func intersects(_ other: NodeBitset) -> Bool { zip(words, other.words).contains { $0 & $1 != 0 } }

  mutating func formUnion(_ other: NodeBitset) {
    while words.count < other.words.count { words.append(0) }
    for index in other.words.indices { words[index] |= other.words[index] }
  }

  func intersection(_ other: NodeBitset) -> NodeBitset {
    var common = self
    for index in words.indices { common.words[index] &= index < other.words.count ? other.words[index] : 0 }
    return common
  }

  func subtracting(_ other: NodeBitset) -> NodeBitset {
    var rest = self
    rest.subtract(other)
    return rest
  }

  mutating func subtract(_ other: NodeBitset) {
    for index in 0..<min(words.count, other.words.count) where words[index] & other.words[index] != 0 {
      words[index] &= ~other.words[index]
    }
  }
}
