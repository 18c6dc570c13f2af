import ReeveModel

/// The options in the comments at the head of a script, in `#REEVE` and `#SBATCH` lines.
///
/// As in Slurm, the head ends at the first line that is neither empty nor a comment.
package struct ScriptDirectives: Sendable {
  /// A value, with the number of its line.
  package struct NumberedValue<Value: Sendable>: Sendable {
    package var line: Int
    package var value: Value
  }

  /// The words of each `#REEVE` line: options of `reeve submit`.
  package var reeveLines: [NumberedValue<[String]>] = []
  /// The words of each `#SBATCH` line.
  var slurmLines: [NumberedValue<[String]>] = []
  /// Notices for the user about lines that are ignored.
  package var notices: [String] = []

  package var isForSlurm: Bool { !slurmLines.isEmpty }

  init(_ lines: ScriptLines) throws(Refusal) {
    var isHead = true
    for (number, line) in lines.afterFirst {
      isHead = isHead && (line.first { !$0.isWhitespace } ?? "#") == "#"
      for (mark, list) in [("#REEVE", \Self.reeveLines), ("#SBATCH", \Self.slurmLines)] {
        guard let text = Self.words(of: line, after: mark) else { continue }
        if isHead {
          let words = try split(text, number)
          self[keyPath: list].append(.init(line: number, value: words))
        } else {
          notices.append(
            "line \(number): the \(mark) line is ignored, because it comes after the first command"
          )
        }
      }
    }
  }

  /// The text after the mark. `nil`: the line doesn't begin with the mark.
  private static func words(of line: Substring, after mark: String) -> Substring? {
    guard line.hasPrefix(mark) else { return nil }
    let unparsed = line.dropFirst(mark.count)
    return unparsed.first?.isWhitespace ?? true ? unparsed : nil
  }
}

extension ScriptDirectives {
  /// Splits a text into words, like a shell.
  ///
  /// Quotes group characters, and a backslash escapes the next character. A `#` at the beginning of a word
  /// ends the line.
  private func split(_ text: Substring, _ line: Int) throws(Refusal) -> [String] {
    var words: [String] = []
    var word: String?
    var quote: Character?
    var unparsed = text[...]
    while let sign = unparsed.popFirst() {
      if sign == "\\", quote != "'", let next = unparsed.popFirst() {
        word = (word ?? "") + String(next)
      } else if let openQuote = quote {
        if sign == openQuote { quote = nil } else { word?.append(sign) }
      } else if sign == "\"" || sign == "'" {
        quote = sign
        word = word ?? ""
      } else if sign.isWhitespace {
        if let finishedWord = word { words.append(finishedWord) }
        word = nil
      } else if sign == "#" && word == nil {
        break
      } else {
        word = (word ?? "") + String(sign)
      }
    }
    if let quote {
      throw Refusal(.syntax, "line \(line): unterminated quote \(quote)", hint: "add the closing quote")
    }
    if let word { words.append(word) }
    return words
  }
}
