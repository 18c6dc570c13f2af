package import ReeveModel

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

  // The following options come from `#SBATCH` lines. If an option is repeated, the last value counts.
  package var name: NumberedValue<String>?
  package var allocation = SlurmAllocation()
  package var disk: NumberedValue<Int64>?
  /// The time limit. A value of `nil`: no limit.
  package var time: NumberedValue<TimeSpan?>?
  package var begin: NumberedValue<WallTime>?
  /// The signal before the time limit, such as `USR1@60s`.
  package var warning: NumberedValue<String>?
  /// The signal of the warning, if only the steps of the script get it. `nil`: its shell gets it, too.
  package var stepSignal: String?
  package var priority: NumberedValue<Int32>?
  package var onNodeLoss: NumberedValue<NodeLossChoice>?
  package var directory: NumberedValue<String>?
  package var exports: NumberedValue<SlurmExports>?
  package var output: NumberedValue<SlurmFileName>?
  /// `nil`: standard error goes to the same file as standard output.
  package var error: NumberedValue<SlurmFileName>?
  package var appendsOutput: NumberedValue<Bool>?
  /// The indices as they are written.
  package var array: NumberedValue<String>?
  package var dependencies: [NumberedValue<SlurmDependency>] = []
  package var isHeld = false
  package var sameRack = false
  /// Whether the script has a `#SBATCH` line.
  package var isForSlurm = false
  /// Notices for the user about options that are ignored or have another effect.
  package var notices: [NumberedValue<String>] = []

  init(_ lines: ScriptLines) throws(Refusal) {
    var isHead = true
    for (number, line) in lines.afterFirst {
      isHead = isHead && (line.first == "#" || line.allSatisfy(\.isWhitespace))
      if let words = Self.words(of: line, after: "#REEVE") {
        if isHead {
          reeveLines.append(.init(line: number, value: try split(words, number)))
        } else {
          noteLateDirective(number, "#REEVE")
        }
      } else if let words = Self.words(of: line, after: "#SBATCH") {
        guard isHead else {
          noteLateDirective(number, "#SBATCH")
          continue
        }
        isForSlurm = true
        try readSlurm(try split(words, number), line: number)
      }
    }
    try allocation.checkNodes()
    if let notice = allocation.nodesNotice { notices.append(notice) }
  }

  private mutating func noteLateDirective(_ line: Int, _ mark: String) {
    addNote(line, "the \(mark) line is ignored, because it comes after the first command")
  }

  mutating func addNote(_ line: Int, _ text: String) { notices.append(.init(line: line, value: text)) }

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
