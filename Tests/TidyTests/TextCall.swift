import Foundation

/// A call in the sources that takes texts for users, such as `Refusal(…)` or `log.info(…)`.
struct TextCall {
  /// A string literal, or several that are joined with `+`. Each interpolation is replaced by `…`.
  struct Text {
    /// The label of the argument that contains the literal. Empty: it has none.
    var label: String
    var text: String
  }

  /// The file and the line.
  var location: String
  /// The literals that are arguments or branches of arguments. Those in nested brackets are left out.
  var texts: [Text]

  /// Finds the calls of functions whose names end with one of `names`.
  static func all(of names: [String], in file: SourceTree.File) -> [TextCall] {
    let starts = names.map { $0 + "(" }
    return file.lines(with: starts).flatMap { number, line -> [TextCall] in
      guard !line.drop(while: { $0 == " " }).hasPrefix("//") else { return [] }
      let following = file.lines[number...].dropFirst().prefix(20).joined(separator: "\n")
      return starts.compactMap { line.range(of: $0) }.map { name in
        var scanner = ArgumentScanner(rest: Array("\(line[name.upperBound...])\n\(following)".utf8)[...])
        return TextCall(location: "\(file.path):\(number + 1)", texts: scanner.texts())
      }
    }
  }
}

/// Reads Swift code up to the bracket that closes the current call.
private struct ArgumentScanner {
  var rest: ArraySlice<UInt8>

  mutating func texts() -> [TextCall.Text] {
    var texts: [TextCall.Text] = []
    // The code since the start of the argument or since the last literal, without white space.
    var code = ""
    var label = ""
    while let byte = rest.first {
      if let text = literal() {
        if code == "+", !texts.isEmpty {
          texts[texts.count - 1].text += text
        } else {
          texts.append(TextCall.Text(label: label, text: text))
        }
        code = ""
        continue
      }
      rest.removeFirst()
      let character = Character(Unicode.Scalar(byte))
      switch character {
      case ")", "]", "}": return texts
      case "(", "[", "{":
        _ = self.texts()
        code += "()"
      case ",":
        code = ""
        label = ""
      case ":" where !code.isEmpty && code.allSatisfy(\.isLetter) && label.isEmpty: (code, label) = ("", code)
      default: if !character.isWhitespace { code.append(character) }
      }
    }
    return texts
  }

  /// Reads the literal that starts here. `nil`: none does.
  private mutating func literal() -> String? {
    guard let open = ["#\"\"\"\n", "\"\"\"\n", "#\"", "\""].first(where: { take($0) }) else { return nil }
    let mark = open.hasPrefix("#") ? "#" : ""
    let close = open.filter { $0 == "\"" } + mark
    var text: [UInt8] = []
    while !rest.isEmpty, !take(close) {
      if take("\\\(mark)(") {
        _ = texts()
        text += "…".utf8
      } else if take("\\\(mark)\n") {
        rest = rest.drop { $0 == UInt8(ascii: " ") }
      } else {
        _ = take("\\\(mark)")
        text += rest.popFirst().map { [$0] } ?? []
      }
    }
    let whole = String(decoding: text, as: UTF8.self)
    return open.hasSuffix("\n") ? whole.trimmingCharacters(in: .whitespacesAndNewlines) : whole
  }

  private mutating func take(_ text: String) -> Bool {
    guard rest.starts(with: text.utf8) else { return false }
    rest.removeFirst(text.utf8.count)
    return true
  }
}
