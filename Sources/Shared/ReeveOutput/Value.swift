package import ReeveModel

/// A value for scripts, encoded as JSON.
package enum Value: Hashable, Sendable {
  case null
  case flag(Bool)
  case integer(Int64)
  /// Thousandths of cores or seconds. They are exact, unlike binary fractions.
  case thousandths(Int64)
  /// Millionths, for ratios.
  case millionths(Int64)
  case text(String)
  case list([Value])
  case object([Field])

  /// Rounds a number to millionths.
  package static func millionths(rounding amount: Double) -> Value {
    .millionths(Int64((max(-1e12, min(1e12, amount)) * 1e6).rounded()))
  }
  package static func integer(_ number: Int) -> Value { .integer(Int64(number)) }
  static func integer(_ number: Int32) -> Value { .integer(Int64(number)) }
  /// Returns `null` for an empty text.
  package static func word(_ text: String) -> Value { text.isEmpty ? .null : .text(text) }
  /// Formats a time by RFC 3339 in UTC with milliseconds. `null`: it hasn't happened.
  package static func time(_ time: WallTime) -> Value {
    time == .none ? .null : .text(Timestamp.text(time))
  }
  package static func strings(_ strings: [String]) -> Value { .list(strings.map { .text($0) }) }
  package static func variables(_ variables: [String: String]) -> Value {
    .object(variables.sortedByKey.map { Field($0.key, .text($0.value)) })
  }
  static func counts(_ counts: [String: Int64]) -> Value {
    .object(counts.sortedByKey.map { Field($0.key, .integer($0.value)) })
  }
  package static func counts(_ units: [CustomResourceAmount]) -> Value {
    .object(units.map { Field($0.name, $0.isFraction ? .thousandths($0.millis) : .integer($0.count)) })
  }
}

/// A name and its value. Objects keep the order of their fields.
package struct Field: Hashable, Sendable {
  package var name: String
  package var value: Value

  package init(_ name: String, _ value: Value) {
    self.name = name
    self.value = value
  }
}
