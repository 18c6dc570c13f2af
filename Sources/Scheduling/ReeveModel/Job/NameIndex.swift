/// A hash table that finds strings of a `PackedStrings` without creating a `String`.
///
/// The table uses open addressing with linear probing, and is at most half full. `Hasher` has a new seed in
/// each process, so users can't choose names that collide. Results don't depend on the seed.
/// - Complexity: O(1) per lookup, 16 to 32 bytes per name.
package struct NameIndex: Sendable {
  /// The part of a slot with the index. The rest has bits of the hash.
  private static var indexMask: UInt64 { UInt64(UInt32.max) }

  /// The upper half of the hash, then the string's index + 1. 0: free.
  private var slots: [UInt64]
  private var usedSlotCount = 0

  package init(capacity: Int) {
    var size = 16
    while size < 2 * capacity { size *= 2 }
    slots = [UInt64](repeating: 0, count: size)
  }

  /// Adds all names. A lookup finds the first of equal names.
  package init(of names: PackedStrings) {
    self.init(capacity: names.count)
    for i in 0..<names.count { _ = insert(i, of: names) }
  }

  /// Adds the string at index `nameIndex` of `names`.
  /// - Returns: the index of an equal string that was added before. The new one is then not added.
  package mutating func insert(_ nameIndex: Int, of names: PackedStrings) -> Int? {
    precondition(2 * usedSlotCount < slots.count, "an index for \(slots.count / 2) names is full")
    let hash = names.bytes.withUnsafeBytes { bytes in
      Self.hash(UnsafeRawBufferPointer(rebasing: bytes[names.range(nameIndex)]))
    }
    let (slot, existingIndex) = probe(hash, in: names) { index in
      Self.equal(names.bytes, names.range(index), names.bytes, names.range(nameIndex))
    }
    if let existingIndex { return existingIndex }
    slots[slot] = hash & ~Self.indexMask | UInt64(nameIndex + 1)
    usedSlotCount += 1
    return nil
  }

  /// Finds the string with the bytes `text[range]`. `names` must be the strings that were added.
  package func find(_ text: [UInt8], _ range: Range<Int>, in names: PackedStrings) -> Int? {
    let hash = text.withUnsafeBytes { Self.hash(UnsafeRawBufferPointer(rebasing: $0[range])) }
    return probe(hash, in: names) { Self.equal(names.bytes, names.range($0), text, range) }.found
  }

  /// The slot of the first name that `matches`, or the free slot for it.
  private func probe(
    _ hash: UInt64,
    in names: PackedStrings,
    matches: (Int) -> Bool
  ) -> (slot: Int, found: Int?) {
    let mask = slots.count - 1
    var slot = Int(truncatingIfNeeded: hash) & mask
    while slots[slot] != 0 {
      let index = Int(slots[slot] & Self.indexMask) - 1
      if slots[slot] >> 32 == hash >> 32 && matches(index) { return (slot, index) }
      slot = (slot + 1) & mask
    }
    return (slot, nil)
  }

  private static func hash(_ bytes: UnsafeRawBufferPointer) -> UInt64 {
    var hasher = Hasher()
    hasher.combine(bytes: bytes)
    return UInt64(bitPattern: Int64(hasher.finalize()))
  }

  private static func equal(_ a: [UInt8], _ firstRange: Range<Int>, _ b: [UInt8], _ j: Range<Int>) -> Bool {
    firstRange.count == j.count && a[firstRange].elementsEqual(b[j])
  }
}
