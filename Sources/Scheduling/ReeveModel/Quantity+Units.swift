// Amounts of custom resources, in thousandths of a unit.
extension Quantity {
  /// Parses `4` or `0.25` into thousandths. Finer amounts are rejected instead of rounded.
  package static func unitMillis(_ text: String, of name: String, field: String) throws(Refusal) -> Int64 {
    guard ExactDecimal(text) != nil, let amount = Double(text), amount >= 0,
      let millis = Int64(exactly: (amount * 1_000).rounded()), Double(millis) / 1_000 == amount,
      name == CustomResourceAmount.gpuName || millis % 1_000 == 0
    else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid amount \(text.quoted) for the resource \(name.quoted)",
        hint: name == CustomResourceAmount.gpuName
          ? "use a whole number, or a fraction in steps of 0.001, such as 0.25"
          : "use a whole number, such as \(name)=2"
      )
    }
    return millis
  }

  /// Thousandths as a decimal number: `4`, `0.25`.
  package static func text(unitMillis millis: Int64) -> String {
    millis % 1_000 == 0 ? "\(millis / 1_000)" : "\(Double(millis) / 1_000)"
  }
}
