/// The options of a command that reads them like getopt_long(3).
///
/// A raw value lists the names of an option, such as `format|o`. A name of one character is a short option.
/// A final `=` requires a value. A final `?` allows one, in the same word.
package protocol GetoptOption: CaseIterable, Hashable, RawRepresentable, Sendable where RawValue == String {
  /// All spellings. Store it if you read many lines.
  static var table: [(name: String, option: Self)] { get }
}

extension GetoptOption {
  package static var table: [(name: String, option: Self)] { makeTable() }

  static func makeTable() -> [(name: String, option: Self)] {
    allCases.flatMap { option in option.spellings.map { (name: $0, option: option) } }
  }

  package var needsValue: Bool { rawValue.utf8.last == UInt8(ascii: "=") }
  package var allowsValue: Bool { needsValue || rawValue.utf8.last == UInt8(ascii: "?") }

  /// The names with their dashes, such as `--format` and `-o`.
  package var spellings: [String] {
    rawValue.utf8.dropLast(allowsValue ? 1 : 0).split(separator: UInt8(ascii: "|")).map {
      ($0.count == 1 ? "-" : "--") + String(decoding: $0, as: UTF8.self)
    }
  }
}

/// A word that is no valid option.
package struct GetoptError: Error {
  /// The option as it was written, without its value.
  package let spelling: String
  /// The problem in the words of the C library, because programs look for them.
  package let message: String
}

/// The options and operands of a command line.
package struct GetoptArguments<Option: GetoptOption>: Sendable {
  package struct Entry: Sendable {
    package let option: Option
    /// The option as it was written, such as `--mem` or `-c`.
    package let spelling: String
    /// Empty: none.
    package let value: String
  }

  /// In the order of the command line.
  package private(set) var entries: [Entry] = []
  package private(set) var operands: [String] = []
  private let table = Option.table

  /// With `stopsAtOperand`, all words after the first operand are operands, too.
  package init(_ words: [String], stopsAtOperand: Bool = false) throws(GetoptError) {
    var rest = words[...]
    while let word = rest.popFirst(), word != "--" {
      if word.hasPrefix("--") {
        try readLong(word, before: &rest)
      } else if word.hasPrefix("-"), word != "-" {
        try readShort(word, before: &rest)
      } else {
        operands.append(word)
        if stopsAtOperand { break }
      }
    }
    operands += rest
  }

  /// The last value of an option. `nil`: it isn't given.
  package subscript(option: Option) -> String? { entries.last { $0.option == option }?.value }

  package func has(_ option: Option) -> Bool { self[option] != nil }

  /// Adds an option, unless it is given.
  package mutating func setDefault(_ value: String, of option: Option, spelling: String) {
    if !has(option) { entries.append(Entry(option: option, spelling: spelling, value: value)) }
  }

  /// The comma-separated items of all values of an option.
  package func list(_ option: Option) -> [String] {
    entries.filter { $0.option == option }.flatMap { $0.value.split(separator: ",").map(String.init) }
  }

  private mutating func readLong(_ word: String, before rest: inout ArraySlice<String>) throws(GetoptError) {
    let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    let name = parts[0]
    let matches = table.first { $0.name == name }.map { [$0] } ?? table.filter { $0.name.hasPrefix(name) }
    guard let option = matches.first?.option else {
      throw GetoptError(spelling: name, message: "unrecognized option '\(word)'")
    }
    guard matches.allSatisfy({ $0.option == option }) else {
      let names = matches.map(\.name).sorted().map { "'\($0)'" }.joined(separator: " ")
      throw GetoptError(spelling: name, message: "option '\(word)' is ambiguous; possibilities: \(names)")
    }
    guard parts.count == 1 || option.allowsValue else {
      throw GetoptError(spelling: name, message: "option '\(name)' doesn't allow an argument")
    }
    guard let value = parts.count > 1 ? parts[1] : option.needsValue ? rest.popFirst() : "" else {
      throw GetoptError(spelling: name, message: "option '\(name)' requires an argument")
    }
    entries.append(Entry(option: option, spelling: name, value: value))
  }

  private mutating func readShort(_ word: String, before rest: inout ArraySlice<String>) throws(GetoptError) {
    var letters = word.dropFirst()
    while let letter = letters.popFirst() {
      let name = "-\(letter)"
      guard let option = table.first(where: { $0.name == name })?.option else {
        throw GetoptError(spelling: name, message: "invalid option -- '\(letter)'")
      }
      guard let value = letters.isEmpty && option.needsValue ? rest.popFirst() : String(letters) else {
        throw GetoptError(spelling: name, message: "option requires an argument -- '\(letter)'")
      }
      entries.append(Entry(option: option, spelling: name, value: option.allowsValue ? value : ""))
      if option.allowsValue { return }
    }
  }
}
