import ReeveModel

/// Times and durations are plain numbers of microseconds on the wire. They are never negative.
extension WallTime {
  init(_ field: String, wire micros: Int64) throws(WireError) {
    self.init(microseconds: try check(field, micros, in: Limits.amounts))
  }
}

extension TimeSpan {
  init(_ field: String, wire micros: Int64) throws(WireError) {
    self.init(microseconds: try check(field, micros, in: Limits.amounts))
  }

  /// Decodes an optional limit. 0 on the wire stands for `nil`.
  static func limit(_ field: String, wire micros: Int64) throws(WireError) -> TimeSpan? {
    micros == 0 ? nil : try TimeSpan(field, wire: micros)
  }
}
