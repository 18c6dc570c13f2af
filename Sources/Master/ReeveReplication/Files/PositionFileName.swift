/// File names for positions of the journal. They have twenty digits, so that they sort by number.
struct PositionFileName {
  /// The name of a segment, from its first position.
  static let segment = PositionFileName(suffix: ".segment")
  /// The name of a snapshot's directory, from the last position that it contains.
  static let snapshot = PositionFileName(suffix: "")

  let suffix: String

  func of(_ position: UInt64) -> String { position.padded(to: 20) + suffix }

  /// The position in `name`, or `nil` if it names something else.
  func position(in name: String) -> UInt64? {
    guard let position = UInt64(name.prefix(20)), of(position) == name else { return nil }
    return position
  }
}

extension FixedWidthInteger {
  /// The number with leading zeroes, with at least `width` digits.
  package func padded(to width: Int, radix: Int = 10) -> String {
    let digits = String(self, radix: radix)
    return String(repeating: "0", count: Swift.max(0, width - digits.count)) + digits
  }
}
