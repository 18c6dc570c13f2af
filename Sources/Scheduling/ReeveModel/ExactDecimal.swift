/// A decimal number exactly as written.
///
/// A `Double` can't represent 0.1, and rounds odd byte counts above 8 PiB.
/// The value is `digits` × 10^`exponent`, or slightly more if `isCut`.
package struct ExactDecimal: Sendable {
  package private(set) var isNegative = false
  private var digits: UInt64 = 0
  private var exponent = 0
  /// Whether nonzero digits were dropped because `digits` was full.
  private var isCut = false

  package var isZero: Bool { digits == 0 && !isCut }

  /// Parses a number at the start of `text` and removes it: `12`, `+1.5`, `.5`, `-3e6`.
  ///
  /// `nil`: `text` starts with something else and stays unchanged.
  package init?(takenFrom text: inout Substring.UTF8View) {
    var unparsed = text
    if let sign = unparsed.first, sign == UInt8(ascii: "-") || sign == UInt8(ascii: "+") {
      isNegative = sign == UInt8(ascii: "-")
      unparsed.removeFirst()
    }
    var count = takeDigits(from: &unparsed, afterPoint: false)
    if unparsed.first == UInt8(ascii: ".") {
      unparsed.removeFirst()
      count += takeDigits(from: &unparsed, afterPoint: true)
    }
    guard count > 0 else { return nil }
    takeExponent(from: &unparsed)
    text = unparsed
  }

  /// Parses a text that consists of one number.
  package init?(_ text: String) {
    var unparsed = Substring(text).utf8
    self.init(takenFrom: &unparsed)
    if !unparsed.isEmpty { return nil }
  }

  private mutating func takeDigits(from text: inout Substring.UTF8View, afterPoint: Bool) -> Int {
    var count = 0
    while let byte = text.first, byte >= 0x30, byte <= 0x39 {
      text.removeFirst()
      count += 1
      if digits < 1_000_000_000_000_000_000 {
        digits = digits * 10 + UInt64(byte - 0x30)
        if afterPoint { exponent -= 1 }
      } else {
        isCut = isCut || byte != 0x30
        if !afterPoint { exponent += 1 }
      }
    }
    return count
  }

  /// Parses an exponent. `e` needs a digit after it because the `E` of `1EiB` is a unit.
  private mutating func takeExponent(from text: inout Substring.UTF8View) {
    guard let exponentMark = text.first, exponentMark | 0x20 == UInt8(ascii: "e") else { return }
    var unparsed = text.dropFirst()
    let isNegative = unparsed.first == UInt8(ascii: "-")
    if isNegative || unparsed.first == UInt8(ascii: "+") { unparsed.removeFirst() }
    guard let first = unparsed.first, first >= 0x30, first <= 0x39 else { return }
    var power = 0
    while let byte = unparsed.first, byte >= 0x30, byte <= 0x39 {
      unparsed.removeFirst()
      power = min(power * 10 + Int(byte - 0x30), 1_000_000)
    }
    exponent += isNegative ? -power : power
    text = unparsed
  }

  /// The magnitude times `unit`, rounded up so that a task never gets less than requested.
  ///
  /// The sign is ignored. `nil`: the result exceeds `Int64`.
  package func scaled(by unit: Int64) -> Int64? {
    var product = UInt128(digits) * UInt128(unit.magnitude)
    var remainder = isCut
    if product == 0 { return 0 }
    if exponent > 0 {
      for _ in 0..<exponent {
        product *= 10
        if product > UInt128(Int64.max) { return nil }
      }
    }
    for _ in 0..<max(0, -exponent) {
      if product == 0 { break }
      let (quotient, lastDigit) = product.quotientAndRemainder(dividingBy: 10)
      product = quotient
      remainder = remainder || lastDigit != 0
    }
    if remainder { product += 1 }
    return Int64(exactly: product)
  }

  /// The value if it is a whole number, in any notation: `5`, `5.0` and `50e-1` are 5.
  ///
  /// `nil`: it has a fraction or exceeds `Int64`.
  package var integer: Int64? {
    guard !isCut, isWhole, let magnitude = scaled(by: 1) else { return nil }
    return isNegative ? -magnitude : magnitude
  }

  private var isWhole: Bool {
    var remainingDigits = digits
    for _ in 0..<max(0, -exponent) {
      if remainingDigits == 0 { return true }
      if remainingDigits % 10 != 0 { return false }
      remainingDigits /= 10
    }
    return true
  }
}
