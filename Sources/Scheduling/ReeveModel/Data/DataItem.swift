/// A published version of a file.
package struct DataItem: Hashable, Sendable {
  package var name: DataName
  /// Bytes.
  package var size: Int64
  package var checksum: DataChecksum

  package init(name: DataName, size: Int64, checksum: DataChecksum) {
    self.name = name
    self.size = size
    self.checksum = checksum
  }

  /// The attempt that wrote the file. `.none`: it comes from outside the cluster's tasks.
  package var origin: AttemptID { name.origin }
}

/// The SHA-256 of a file.
///
/// A CRC would be enough to detect transmission errors. But only the checksum distinguishes files of the same
/// name and size, and any agent can offer them.
package struct DataChecksum: Hashable, Comparable, Sendable, CustomStringConvertible {
  private let words: [4 of UInt64]

  package static let byteCount = 32

  /// The checksum of items whose content isn't compared.
  package static let zero = DataChecksum()

  private init() { words = [0, 0, 0, 0] }

  /// - Returns: `nil` unless there are 32 bytes.
  package init?(bytes: some Collection<UInt8>) {
    guard bytes.count == Self.byteCount else { return nil }
    var words: [4 of UInt64] = [0, 0, 0, 0]
    for (i, byte) in bytes.enumerated() { words[i / 8] = words[i / 8] << 8 | UInt64(byte) }
    self.words = words
  }

  /// Parses 64 hexadecimal digits in lower case.
  package init?(hexadecimal text: some StringProtocol) {
    let digits = text.utf8.compactMap { Self.value(ofDigit: $0) }
    guard digits.count == 2 * Self.byteCount, digits.count == text.utf8.count else { return nil }
    self.init(bytes: stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] })
  }

  private static func value(ofDigit byte: UInt8) -> UInt8? {
    switch byte {
    case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
    case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
    default: nil
    }
  }

  package var firstWord: UInt64 { words[0] }

  package var bytes: [UInt8] {
    (0..<Self.byteCount).map { UInt8(truncatingIfNeeded: words[$0 / 8] >> UInt64(56 - 8 * ($0 % 8))) }
  }

  package var description: String {
    bytes.map { ($0 < 0x10 ? "0" : "") + String($0, radix: 16) }.joined()
  }

  package static func == (a: Self, b: Self) -> Bool { (0..<4).allSatisfy { a.words[$0] == b.words[$0] } }

  package static func < (a: Self, b: Self) -> Bool {
    for i in 0..<4 where a.words[i] != b.words[i] { return a.words[i] < b.words[i] }
    return false
  }

  package func hash(into hasher: inout Hasher) {
    // A single word is enough because a checksum is already a good hash.
    hasher.combine(words[0])
  }
}

/// A file with the agents that have it.
package struct DataLocation: Hashable, Sendable {
  package var item: DataItem
  /// Agents that serve the file, as `host:port`, in the order in which to ask them.
  package var addresses: [String]
  /// Whether the addresses are outside the rack of the node that has asked.
  package var isRemote: Bool

  /// Stands for the object storage among the addresses.
  package static let storage = "the object storage"

  package init(_ item: DataItem, at addresses: [String], isRemote: Bool = false) {
    self.item = item
    self.addresses = addresses
    self.isRemote = isRemote
  }
}

/// A file on a node.
package struct HeldData: Hashable, Sendable {
  package var item: DataItem
  /// Whether the file was fetched from another node. It may then be deleted.
  package var isCopy: Bool

  package init(_ item: DataItem, isCopy: Bool) {
    self.item = item
    self.isCopy = isCopy
  }

  /// The entry that replaces `oldData` in a store. An original stays one if a fetch of the same file ends later.
  package func replacing(_ oldData: HeldData?) -> HeldData {
    guard let oldData, oldData.item == item else { return self }
    return HeldData(item, isCopy: isCopy && oldData.isCopy)
  }
}
