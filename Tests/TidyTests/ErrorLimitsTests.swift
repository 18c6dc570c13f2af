import Testing

/// The limits for errors on standard error. `BadInputTests` checks each of its cases.
enum ErrorLimits {
  static func violations(in errors: String) -> [String] {
    let lines = errors.split(separator: "\n")
    let texts = lines.map { $0.drop { $0 != " " }.dropFirst() }
    let rules = [
      ("not one problem", lines.first?.hasPrefix("reeve: ") != true),
      ("more than a hint", lines.count > 2 || lines.dropFirst().contains { !$0.hasPrefix("hint: ") }),
      // Names of variables and formats, such as REEVE_DATA and YAML, keep their case.
      ("upper case", texts.contains { $0.prefixMatch(of: /[A-Z]([a-z]| )/) != nil }),
      ("final period", texts.contains { $0.hasSuffix(".") && !$0.hasSuffix("..") && !$0.hasSuffix(" .") }),
    ]
    return rules.filter(\.1).map(\.0)
  }
}

@Suite("Limits of errors") struct ErrorLimitsTests {
  @Test(arguments: [
    "error: a\n", "reeve: a\nhint: b\nhint: c\n", "reeve: a\nUsage: b\n", "reeve: The a\n",
    "reeve: a\nhint: b.\n",
  ])
  func `an error outside of the limits is noticed`(errors: String) {
    #expect(ErrorLimits.violations(in: errors).count == 1)
  }
}
