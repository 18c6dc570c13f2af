import ReeveModel
import ReeveWire
import SwiftProtobuf
import Testing

@Suite("Wire: invalid bytes")
struct HostileInputTests {
  @Test(arguments: Form.all)
  func `a damaged message is refused or read, and never traps`(_ form: Form) throws {
    for seed in 1...1_000 as ClosedRange<UInt64> {
      var random = RandomValues(seed: seed)
      let bytes = random.mutation(of: try form.bytes(&random))
      try? form.read(bytes)
    }
  }

  @Test func `a damaged journal group is refused or read`() throws {
    for seed in 1...1_000 as ClosedRange<UInt64> {
      var random = RandomValues(seed: seed)
      let entries = RandomValues.factKinds.map { random.fact($0) }
      let bytes = random.mutation(of: try encodeGroup(entries, at: random.wall()))
      _ = try? decodeGroup(bytes)
    }
  }
}

extension RandomValues {
  /// Makes one to three random changes. Half of the results differ only in values.
  mutating func mutation(of bytes: [UInt8]) -> [UInt8] {
    var bytes = bytes
    let isGentle = bool()
    for _ in 0..<count(1...3) {
      if isGentle { alter(&bytes) } else { mutate(&bytes) }
    }
    return bytes
  }

  /// Changes a byte but not its high bit, so that each number keeps its length.
  private mutating func alter(_ bytes: inout [UInt8]) {
    guard !bytes.isEmpty else { return }
    let index = count(0...bytes.count - 1)
    bytes[index] = bytes[index] & 0x80 | UInt8(truncatingIfNeeded: next()) & 0x7F
  }

  private mutating func mutate(_ bytes: inout [UInt8]) {
    let index = count(0...bytes.count)
    let length = min(count(0...8), bytes.count - index)
    switch count(0...5) {
    case 0 where index < bytes.count: bytes[index] ^= 1 << UInt8(count(0...7))
    case 1 where index < bytes.count: bytes[index] = UInt8(truncatingIfNeeded: next())
    case 2: bytes.removeSubrange(index..<index + length)
    case 3: bytes.insert(contentsOf: bytes[index..<index + length], at: index)
    // Inserts the largest number that fits.
    case 4: bytes.insert(contentsOf: [UInt8](repeating: 0xFF, count: 9) + [1], at: index)
    default: bytes.removeSubrange(index...)
    }
  }
}
