/// A place where a placeholder puts its value into the code of a shell.
struct ShellSlot: Hashable {
  /// The name of the placeholder.
  let name: String
  /// The characters that the shell interprets here.
  private let specials: [UInt8]
  /// Whether the value starts an unquoted word, and whether it is that whole word.
  private let isWordStart: Bool
  private let isWord: Bool

  /// Whether the shell would split, expand, drop or run a value.
  func changes(_ value: some Collection<UInt8>) -> Bool {
    guard let first = value.first else { return isWord }
    return isWordStart && "#~".utf8.contains(first) || value.contains { specials.contains($0) }
  }

  /// Finds the different slots of a command. A value in place of a program is meant as code, and has none.
  static func all(in command: [String]) -> [ShellSlot] {
    let code = ArraySlice(code(in: command).utf8)
    var scanner = Scanner(rest: code)
    var seen: Set<ShellSlot> = []
    return Placeholders.find(in: code).compactMap { name, range in
      scanner.advance(to: range.lowerBound)
      let isWordStart = scanner.isUnquoted && scanner.isBetweenWords
      let isWord = isWordStart && (code[range.upperBound...].first.map(Scanner.separators.contains) ?? true)
      if isWord, scanner.isBeforeProgram { return nil }
      let slot = ShellSlot(name: name, specials: scanner.specials, isWordStart: isWordStart, isWord: isWord)
      return seen.insert(slot).inserted ? slot : nil
    }
  }

  /// The submitted script or the text after `-c`. Empty: the command passes no code to a shell.
  private static func code(in command: [String]) -> String {
    if let (text, interpreter) = ScriptCall.textAndInterpreter(in: command) {
      return interpreter.flatMap { $0.split(separator: " ") }.contains(where: isShell) ? text : ""
    }
    var words = command.drop { !isShell($0[...]) }.dropFirst()
    var hasCode = false
    while let word = words.popFirst() {
      guard word.hasPrefix("-") || word.hasPrefix("+") else { return hasCode ? word : "" }
      if word.hasPrefix("--") { continue }
      if word.contains("c") { hasCode = true }
      if word.lowercased().contains("o") { words = words.dropFirst() }
    }
    return ""
  }

  private static func isShell(_ word: Substring) -> Bool {
    ["sh", "ash", "bash", "dash", "ksh", "zsh"].contains(word.split(separator: "/").last ?? "")
  }

  /// Follows the quotes, substitutions and comments of shell code.
  private struct Scanner {
    static let separators = Array(" \t\n;&|<>()".utf8)

    var rest: ArraySlice<UInt8>
    var isBetweenWords = true
    var isBeforeProgram = true
    /// The signs that aren't closed yet. The text of a here-document (`<`) has its own rules, so its values count
    /// as unquoted. The same goes for all values after `$'`, whose `$` stays open.
    var open: [Unicode.Scalar] = []
    /// The here-documents that haven't ended, in their order.
    var documents: ArraySlice<(delimiter: [UInt8], ignoresTabs: Bool)> = []

    var isUnquoted: Bool { !["'", "\"", "#"].contains(open.last) }

    var specials: [UInt8] {
      switch open.last {
      case "#": Array("\n".utf8)
      case "'": Array("'".utf8)
      case "\"": Array("\"$`\\".utf8)
      default: Self.separators + "'\"$`\\*?[{".utf8
      }
    }

    mutating func advance(to index: Int) {
      while rest.startIndex < index, let byte = rest.popFirst() {
        // A continued line neither ends a word nor starts a command.
        if byte == UInt8(ascii: "\\"), isUnquoted, skip("\n") { continue }
        follow(Unicode.Scalar(byte))
        if byte == UInt8(ascii: "\n"), isUnquoted { followDocument() }
        isBetweenWords = Self.separators.contains(byte)
        if !" \t".utf8.contains(byte) { isBeforeProgram = ";&|\n".utf8.contains(byte) && open.isEmpty }
      }
    }

    private mutating func follow(_ sign: Unicode.Scalar) {
      switch (sign, open.last) {
      case ("'", "'"), ("\"", "\""), ("`", "`"), (")", "("), ("\n", "#"): open.removeLast()
      case (_, "'"), (_, "#"), (_, "<"), (_, "$"): break
      case ("\\", _): rest = rest.dropFirst()
      case ("`", _): open.append(sign)
      case ("$", "\""): if skip("(") { open.append("(") }
      case (_, "\""): break
      case ("'", _), ("\"", _), ("(", _): open.append(sign)
      case ("#", _): if isBetweenWords { open.append(sign) }
      case ("$", _): if skip("'") { open.append(sign) }
      case ("<", _): if !skip("<<"), skip("<") { addDocument() }
      default: break
      }
    }

    /// Reads the delimiter after `<<`.
    private mutating func addDocument() {
      let ignoresTabs = skip("-")
      let word = rest.drop { " \t".utf8.contains($0) }.prefix { !Self.separators.contains($0) }
      let delimiter: [UInt8] = word.filter { !"'\"\\".utf8.contains($0) }
      documents.append((delimiter, ignoresTabs))
    }

    /// Starts or ends the first here-document at the start of a line.
    private mutating func followDocument() {
      guard let document = documents.first else { return }
      if open.last != "<" { open.append("<") }
      let text = rest.drop { document.ignoresTabs && $0 == UInt8(ascii: "\t") }
      let line = text.prefix { $0 != UInt8(ascii: "\n") }
      guard line.elementsEqual(document.delimiter) else { return }
      open.removeLast()
      documents.removeFirst()
    }

    private mutating func skip(_ text: String) -> Bool {
      guard rest.starts(with: text.utf8) else { return false }
      rest = rest.dropFirst(text.utf8.count)
      return true
    }
  }
}
