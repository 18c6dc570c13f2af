import ReeveModel

extension TaskOptions {
  /// Creates the retry rule from `--retries` and its companions.
  func retryRule() throws -> RetryRule {
    var rule = RetryRule(limit: retries ?? 0, delay: retryDelay ?? RetryRule.defaultDelay)
    for word in (retryOn ?? "").split(separator: ",") {
      if let code = UInt8(word), code > 0 {
        rule.exitCodes.append(code)
      } else if let reason = FailureReason(code: String(word)), reason.mayBeRetried {
        rule.reasons.append(reason)
      } else {
        let validReasons = FailureReason.allCases.filter(\.mayBeRetried).map(\.code).joined(separator: ", ")
        throw UsageError(
          "invalid value \(String(word).quoted) for --retry-on",
          hint: "use an exit code from 1 to 255, or one of: \(validReasons)"
        )
      }
    }
    if retries == nil, retryDelay != nil || retryOn != nil {
      throw UsageError(
        "--retry-delay and --retry-on need --retries",
        hint: "add the number of retries, such as --retries 3"
      )
    }
    return rule
  }
}
