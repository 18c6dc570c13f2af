extension String {
  /// The text in quotes for a message. At most 60 characters are shown, and unprintable ones are escaped.
  package var quoted: String {
    var quotedText = "\""
    for scalar in unicodeScalars.prefix(60) {
      quotedText += scalar.isPrintable || scalar == " " ? String(scalar) : scalar.escaped(asASCII: true)
    }
    if unicodeScalars.count > 60 { quotedText += "…" }
    return quotedText + "\""
  }

  /// The text with escapes for the characters that could control a terminal or begin a line.
  package var printable: String {
    guard !utf8.allSatisfy({ (0x20..<0x7f).contains($0) }) else { return self }
    return unicodeScalars.map { scalar in
      let isShown = scalar.isPrintable || scalar.properties.generalCategory == .spaceSeparator
      return isShown ? String(scalar) : scalar.escaped(asASCII: true)
    }.joined()
  }

  /// The text as one word of a shell command, in single quotes if necessary.
  package var shellWord: String {
    let isPlain = utf8.allSatisfy {
      $0 >= 0x30 && $0 <= 0x39 || $0 | 0x20 >= 0x61 && $0 | 0x20 <= 0x7a || "/._-+=:,@%".utf8.contains($0)
    }
    if isPlain, !isEmpty { return self }
    return "'" + split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
  }
}

extension Unicode.Scalar {
  /// Whether the character is visible. Spaces, controls and invisible formatting characters aren't.
  package var isPrintable: Bool {
    if value < 0x80 { return value > 0x20 && value < 0x7f }
    return switch properties.generalCategory {
    case .control, .format, .surrogate, .privateUse, .unassigned: false
    case .spaceSeparator, .lineSeparator, .paragraphSeparator: false
    default: true
    }
  }
}
