/// A path without the last three digits of its task's array index. Up to a thousand tasks share it.
///
/// The bytes 1, 2 and 3 stand for the units, the tens and the hundreds. No valid path contains them.
package struct PathForm: Hashable, Sendable {
  package let text: String

  /// Indices at this distance have the same last digits.
  package static let period = 1_000
  private static let placeValues = [1, 10, 100]
  /// A path with more numbers stays as it is, because a search tries each of them as the index.
  private static let numbersMax = 32

  /// The last digits of a number in a path.
  private struct Ending {
    var digits: Range<Int>
    var value: Int
  }

  package init(text: String) { self.text = text }

  /// `nil`: the path is invalid.
  package init?(of path: String, index: Int) {
    var bytes = Array(path.utf8)
    guard !bytes.contains(where: Self.isPlace) else { return nil }
    for ending in Self.endings(in: bytes) where ending.value == index % Self.period {
      for i in ending.digits { bytes[i] = UInt8(ending.digits.upperBound - i) }
    }
    text = String(decoding: bytes, as: UTF8.self)
  }

  /// All forms that a path can have, each with the last digits of its tasks' indices. `nil`: any digits.
  package static func all(of path: String) -> [(form: PathForm, ending: Int?)] {
    guard !path.utf8.contains(where: isPlace) else { return [] }
    var forms: [(form: PathForm, ending: Int?)] = [(PathForm(text: path), nil)]
    for ending in endings(in: Array(path.utf8)) where !forms.contains(where: { $0.ending == ending.value }) {
      if let form = PathForm(of: path, index: ending.value) { forms.append((form, ending.value)) }
    }
    return forms
  }

  package func path(index: Int) -> String {
    replacingPlaces { UInt8(ascii: "0") + UInt8(index / Self.placeValues[Int($0) - 1] % 10) }
  }

  /// The form with wildcards, for `PathPattern.mayOverlap`.
  package var pattern: String { replacingPlaces { _ in UInt8(ascii: "?") } }

  private func replacingPlaces(by replacement: (UInt8) -> UInt8) -> String {
    var bytes = Array(text.utf8)
    for i in bytes.indices where Self.isPlace(bytes[i]) { bytes[i] = replacement(bytes[i]) }
    return String(decoding: bytes, as: UTF8.self)
  }

  private static func isPlace(_ byte: UInt8) -> Bool { byte >= 1 && byte <= 3 }

  private static func isDigit(_ byte: UInt8) -> Bool {
    byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9")
  }

  private static func endings(in bytes: [UInt8]) -> [Ending] {
    var endings: [Ending] = []
    var start = 0
    while let first = bytes[start...].firstIndex(where: isDigit) {
      guard endings.count < numbersMax else { return [] }
      start = bytes[first...].firstIndex { !isDigit($0) } ?? bytes.count
      let digits = (first..<start).suffix(placeValues.count)
      let value = bytes[digits].reduce(0) { 10 * $0 + Int($1 - UInt8(ascii: "0")) }
      endings.append(Ending(digits: digits, value: value))
    }
    return endings
  }
}
