import ArgumentParser
import ReeveModel

extension UsageError {
  /// Converts an error of the parser to a problem and a hint. `nil`: the error has another source.
  ///
  /// The parser's error types aren't public, so this reads its messages. `BadInputTests` has a case for each.
  init?(fromParser error: any Error, in path: CommandPath, words: [String] = CommandLine.arguments) {
    guard String(describing: type(of: error)) == "CommandError" else { return nil }
    let cause = Self.cause(in: error, depth: 6)
    guard cause != nil || Reeve.exitCode(for: error) == .validationFailure else { return nil }
    let text = Reeve.message(for: error)
    if let option = cause?.unknownOptionBeforeArgument(in: words, of: path) {
      self = ForeignWords.unknownOption(option, in: words, of: path)
    } else if text.hasPrefix("The value '"), let middle = text.firstRange(of: "' is invalid for '") {
      let label = String(text[middle.upperBound...].prefix { $0 != " " && $0 != "'" })
      let value = String(text[..<middle.lowerBound].dropFirst("The value '".count))
      self = cause ?? Self.invalid(value, for: label, in: path)
      if cause != nil, label.first == "-" { field = label }
    } else {
      self = cause ?? Self.translated(text, in: path, words: words)
    }
  }

  /// The parser takes the value of an unknown option for an argument, and reports that one's error first.
  private func unknownOptionBeforeArgument(in words: [String], of path: CommandPath) -> String? {
    let words = words.prefix { $0 != "--" }
    for (option, value) in zip(words, words.dropFirst()) where option.first == "-" && option.count > 1 {
      var isCause = message.contains(value.quoted)
      // The error of a selector quotes only a part of it.
      do { try Selector(argument: value).check() } catch {
        if (error as? UsageError)?.message == message { isCause = true }
      }
      if isCause, !CommandPage(path).hasOption(option) { return option }
    }
    return nil
  }

  /// Finds the error of Reeve that the parser has wrapped.
  private static func cause(in value: Any, depth: Int) -> UsageError? {
    if let error = value as? UsageError { return error }
    if let refusal = value as? Refusal {
      return UsageError(refusal.message, hint: refusal.hint, field: refusal.field)
    }
    guard depth > 0 else { return nil }
    return Mirror(reflecting: value).children.lazy.compactMap { cause(in: $0.value, depth: depth - 1) }.first
  }

  /// All values that have neither a list nor a parser of their own are numbers.
  private static func invalid(_ value: String, for label: String, in path: CommandPath) -> UsageError {
    if label == "--state", value == "skipped" {
      return UsageError(
        "invalid value \(value.quoted) for \(label)",
        hint: "skipped tasks are failed or cancelled; try --state failed, and look for dependency-failed"
      )
    }
    let values = CommandPage(path).values(of: label)
    return UsageError(
      "invalid value \(value.quoted) for \(label)",
      hint: values.isEmpty
        ? "use a number, as `\(path.name) --help` describes" : "use one of: \(values.joined(separator: ", "))"
    )
  }

  private static func translated(_ text: String, in path: CommandPath, words: [String]) -> UsageError {
    let subject = text.split(separator: "'", omittingEmptySubsequences: false).dropFirst().first ?? ""
    let name = subject.prefix { $0 != " " }
    var usage: String { "use `\(CommandPage(path).usage[0])`" }
    if text.hasPrefix("Unknown option") {
      return ForeignWords.unknownOption(String(subject), in: words, of: path)
    }
    if text.hasPrefix("Missing value") {
      return UsageError("missing value for \(name)", hint: "write \(subject)")
    }
    if text.hasPrefix("Missing expected") {
      return UsageError("missing \(name.first == "-" ? "option" : "argument") \(name)", hint: usage)
    }
    if text.hasPrefix("The option") {
      return UsageError("\(name) takes no value", hint: "write only \(name)")
    }
    if text.hasPrefix("Unexpected argument") || text.first?.isNumber == true {
      let hint = path.names.last == "agent" ? "to use an invitation, write --join before it" : usage
      return UsageError("unexpected argument \(String(subject).quoted)", hint: hint)
    }
    let line = text.prefix { $0 != "\n" }.prefix(200)
    return UsageError(line.prefix(1).lowercased() + line.dropFirst(), hint: path.helpHint)
  }
}
