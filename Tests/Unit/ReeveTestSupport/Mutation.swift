extension RandomNumberGenerator {
  /// A number in a small range. In tests, which aren't optimized, it is much faster than `Int.random`.
  package mutating func number(in range: ClosedRange<Int>) -> Int {
    range.lowerBound + Int(next() >> 1) % (range.upperBound - range.lowerBound + 1)
  }

  /// Makes one to three random changes. Half of the results differ only in values.
  package mutating func mutation(of bytes: [UInt8]) -> [UInt8] {
    var bytes = bytes
    let isGentle = next() & 1 == 1
    for _ in 0..<number(in: 1...3) {
      if isGentle { alter(&bytes) } else { mutate(&bytes) }
    }
    return bytes
  }

  /// Changes a byte but not its high bit, so that each number keeps its length.
  private mutating func alter(_ bytes: inout [UInt8]) {
    guard !bytes.isEmpty else { return }
    let index = number(in: 0...bytes.count - 1)
    bytes[index] = bytes[index] & 0x80 | UInt8(truncatingIfNeeded: next()) & 0x7F
  }

  private mutating func mutate(_ bytes: inout [UInt8]) {
    let index = number(in: 0...bytes.count)
    let length = min(number(in: 0...8), bytes.count - index)
    switch number(in: 0...5) {
    case 0 where index < bytes.count: bytes[index] ^= 1 << UInt8(number(in: 0...7))
    case 1 where index < bytes.count: bytes[index] = UInt8(truncatingIfNeeded: next())
    case 2: bytes.removeSubrange(index..<index + length)
    case 3: bytes.insert(contentsOf: bytes[index..<index + length], at: index)
    // Inserts the largest number that fits.
    case 4: bytes.insert(contentsOf: [UInt8](repeating: 0xFF, count: 9) + [1], at: index)
    default: bytes.removeSubrange(index...)
    }
  }
}
