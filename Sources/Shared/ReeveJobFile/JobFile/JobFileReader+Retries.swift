import ReeveModel

extension JobFileReader {
  /// Reads a rule, such as `3` or `{limit: 3, delay: 10s, exitCodes: [75], reasons: [out-of-memory]}`.
  func retryRule(of value: Int, _ field: JobFileField) throws(Refusal) -> RetryRule {
    switch document.kind(value) {
    case .number: return RetryRule(limit: try wholeNumber(value, field.path, Limits.retries))
    case .object: break
    default: throw invalidValue(value, field, "a number, such as 3, or {\"limit\": 3, \"delay\": \"10s\"}")
    }
    var rule = RetryRule(limit: 0)
    var hasLimit = false
    for (keyNode, value) in document.children(of: value) {
      let word = document.string(keyNode)
      guard let key = RetryKey(rawValue: word) else {
        throw unknownKey(word, at: keyNode, of: field, among: RetryKey.allCases.map(\.rawValue))
      }
      let path = "\(field.path).\(word)"
      switch key {
      case .limit:
        rule.limit = try wholeNumber(value, path, Limits.retries)
        hasLimit = true
      case .delay: rule.delay = try duration(of: value, field)
      case .exitCodes:
        rule.exitCodes = try list(value, path) { node throws(Refusal) in
          try wholeNumber(node, path, UInt8.max)
        }
      case .reasons:
        rule.reasons = try list(value, path) { node throws(Refusal) in try reason(of: node, path) }
      }
    }
    guard hasLimit else {
      throw invalidValue(value, field, "an object with a \"limit\", such as {\"limit\": 3}")
    }
    return rule
  }

  private func list<Element>(
    _ value: Int,
    _ path: String,
    _ read: (Int) throws(Refusal) -> Element
  ) throws(Refusal) -> [Element] {
    guard document.kind(value) == .array else { throw invalidValue(value, path, "a list") }
    var elements: [Element] = []
    for (_, entry) in document.children(of: value) { elements.append(try read(entry)) }
    return elements
  }

  /// Reads a whole number from 0 to `maximum`.
  func wholeNumber<Number: FixedWidthInteger & UnsignedInteger>(
    _ value: Int,
    _ path: String,
    _ maximum: Number
  ) throws(Refusal) -> Number {
    guard document.kind(value) == .number, let integer = ExactDecimal(document.string(value))?.integer,
      let number = Number(exactly: integer), number <= maximum
    else { throw invalidValue(value, path, "a whole number from 0 to \(maximum)") }
    return number
  }

  private func reason(of value: Int, _ path: String) throws(Refusal) -> FailureReason {
    guard document.kind(value) == .string, let reason = FailureReason(code: document.string(value)),
      reason.mayBeRetried
    else {
      let validReasons = FailureReason.allCases.filter(\.mayBeRetried).map(\.code.quoted)
      throw invalidValue(value, path, "one of \(validReasons.joined(separator: ", "))")
    }
    return reason
  }
}
