import ReeveModel

/// Explains syntax errors.
extension YAMLParser {
  func failure(at offset: Int, _ message: String, hint: String = "") -> Refusal {
    Refusal(.syntax, "\(TextPosition(of: offset, in: source)): \(message)", hint: hint)
  }

  /// Converts an error of libyaml. `start` is the byte at which libyaml began to count.
  mutating func failure(_ mistake: YAMLStream.Mistake, from start: Int) -> Refusal {
    if let byte = mistake.byte { return unreadable(at: start + byte, mistake) }
    let offset = offsets.offset(of: mistake.index)
    if let knownMistake = Self.clearerMessage(mistake, byte: offset < source.count ? source[offset] : 0) {
      return failure(at: offset, knownMistake.message, hint: knownMistake.hint)
    }
    let began = TextPosition(of: offsets.offset(of: mistake.contextIndex), in: source)
    let context = mistake.context.isEmpty ? "" : " (\(mistake.context) that starts at \(began))"
    return failure(at: offset, "\(mistake.problem)\(context)")
  }

  private func unreadable(at offset: Int, _ mistake: YAMLStream.Mistake) -> Refusal {
    guard mistake.problem == "control characters are not allowed" else {
      // For an incomplete character, libyaml reports the byte after it. The first byte is at fault.
      let isCut = mistake.problem == "invalid trailing UTF-8 octet"
      let first = isCut ? source[..<offset].lastIndex { $0 >= 0xc0 } ?? offset : offset
      let byte = first < source.count ? String(source[first], radix: 16) : "00"
      return failure(at: first, "invalid UTF-8 byte 0x\(byte)", hint: "save the file as UTF-8")
    }
    return failure(
      at: offset,
      "control character 0x\(String(mistake.value, radix: 16)) isn't allowed in YAML",
      hint: "remove it, or use an escape such as \"\\u0007\" in double quotes"
    )
  }

  /// A clearer message and a hint for a frequent error. `byte` is the byte at its position. `nil`: there is none.
  private static func clearerMessage(_ mistake: YAMLStream.Mistake, byte: UInt8) -> (
    message: String, hint: String
  )? {
    switch mistake.problem {
    case "found character that cannot start any token" where byte == UInt8(ascii: "\t"),
      "found a tab character that violates indentation",
      "found a tab character where an indentation space is expected":
      return ("tabs can't indent YAML", "use spaces")
    case "found character that cannot start any token":
      return ("a value can't start with '\(Character(Unicode.Scalar(byte)))'", "put the value in quotes")
    case "did not find expected alphabetic or numeric character":
      let sign = mistake.context.hasSuffix("anchor") ? "&" : "*"
      return ("'\(sign)' has a special meaning at the start of a value", "put the value in quotes")
    case "could not find expected ':'":
      return ("expected ':' after a key", "add the ':', check the indentation, or put the text in quotes")
    case "mapping values are not allowed in this context":
      return
        ("unexpected ':'", "put the value in quotes if it contains the ':', or check the indentation")
    case "did not find expected key", "did not find expected '-' indicator",
      "did not find expected <document start>":
      return (
        "unexpected text", "check the indentation; if a value contains quotes, put the whole value in quotes"
      )
    case "did not find expected node content":
      return ("expected a value", "add the value, or close the open list or object")
    case "found unexpected end of stream":
      return ("unterminated string", "add the closing quote")
    case let problem where problem.hasPrefix("Maximum nesting level"):
      return ("values are nested more than \(Document.deepest) levels deep", "")
    default: return nil
    }
  }
}
