/// Finds the ranges and placeholders of other programs. Reeve would pass them on as plain text.
package enum Lookalike {
  /// The signs before and after a name in shells and templates.
  private static let forms: [(opener: String, closer: String)] = [
    ("%{", ""), ("%{ ", ""), ("${", "}"), ("${", ":"), ("{", "}"), ("{", ":."), ("{", ":0"), ("{{ ", " }}"),
    ("%(", ")"), ("<", ">"), ("$", ""), ("%", ""),
  ]
  /// The words that can precede the name of a new variable.
  private static let keywords: Set = ["do", "then", "export", "local", "for", "read", "-r"]
  /// Longer values aren't taken for ranges, which bounds the work.
  private static let rangeBytesMax = 100

  /// Finds the first text such as `{lr}` or `$lr`, unless an earlier statement defines that variable.
  /// - Parameters:
  ///   - text: a word, a shell command or a script.
  ///   - meanings: for each name that a user may write, the name of the right placeholder.
  /// - Returns: the text, and the name of the right placeholder.
  /// - Complexity: O(bytes).
  package static func placeholder(in text: ArraySlice<UInt8>, meanings: [String: String])
    -> (text: String, meaning: String)?
  {
    var meanings = meanings
    for statement in text.split(whereSeparator: { ";&\n".utf8.contains($0) }) {
      for i in statement.indices where "%${<".utf8.contains(statement[i]) {
        guard i == statement.startIndex || statement[i - 1] != UInt8(ascii: "%") else { continue }
        if let found = placeholder(atStartOf: statement[i...], meanings) { return found }
      }
      let words = statement.split(maxSplits: 3) { $0 <= UInt8(ascii: " ") }
      let first = words.first { !keywords.contains(string($0)) }
      if let name = first?.prefix(while: isInVariable), !name.isEmpty { meanings[string(name)] = nil }
    }
    return nil
  }

  private static func placeholder(atStartOf text: ArraySlice<UInt8>, _ meanings: [String: String])
    -> (text: String, meaning: String)?
  {
    if let name = Placeholders.name(atStartOf: text) {
      return meanings[name].flatMap { $0 == name ? nil : ("%{\(name)}", $0) }
    }
    for (opener, closer) in forms where text.starts(with: opener.utf8) {
      let rest = text.dropFirst(opener.utf8.count)
      let longName = rest.prefix { isInVariable($0) || ".-".utf8.contains($0) }
      for name in [longName, rest.prefix(while: isInVariable)] {
        // `%d` is a format, and only `{}` has no name.
        let lengthMin = opener == "%" ? 2 : opener + closer == "{}" ? 0 : 1
        guard name.count >= lengthMin, rest[name.endIndex...].starts(with: closer.utf8),
          let meaning = meanings[string(name)]
        else { continue }
        return (opener + string(name) + closer, meaning)
      }
    }
    return nil
  }

  /// Whether a value has a form such as `1-5`, `1..5`, `{1..5}` or `...`. Dates and numbers such as `1e-5` don't.
  static func isRange(_ value: String) -> Bool {
    if value == "..." || value == "…" { return true }
    let (shape, numbers) = shape(of: value)
    if ["0..0", "0...0", "0..=0", "0..<0", "range(0"].contains(where: { shape.contains($0) }) { return true }
    let bare = shape.filter { !"{[ ]}".contains($0) }
    return ["0-0", "0-0:0", "0-0%0", "0to0"].contains(bare) && numbers[0] < numbers[1]
  }

  /// Whether the only value of a list is a range, or has a form such as `1:5` or `1 2 3`.
  ///
  /// Among other values, these forms are more often times, ratios or sizes.
  static func isList(_ value: String) -> Bool {
    let (shape, numbers) = shape(of: value)
    guard numbers.count > 1 else { return isRange(value) }
    if shape.allSatisfy({ "0,; ".contains($0) }) { return true }
    let bare = shape.filter { !"{[ ]}".contains($0) }
    return isRange(value) || ["0:0", "0:0:0"].contains(bare) && numbers[0] < numbers[1] && numbers.last != 0
  }

  /// Replaces each number by `0`. A minus after a number isn't a sign.
  private static func shape(of value: String) -> (shape: String, numbers: [Double]) {
    guard value.utf8.count <= rangeBytesMax else { return ("", []) }
    var shape: [UInt8] = []
    var numbers: [Double] = []
    var rest = ArraySlice(value.utf8)
    while let byte = rest.first {
      let whole = rest
      let isAfterNumber = shape.last { $0 != UInt8(ascii: " ") } == UInt8(ascii: "0")
      guard skipDigits(in: &rest, after: isAfterNumber ? [""] : ["", "-"]) else {
        shape.append(byte)
        rest.removeFirst()
        continue
      }
      skipDigits(in: &rest, after: ["."])
      skipDigits(in: &rest, after: ["e", "e-", "e+", "E", "E-", "E+"])
      shape.append(UInt8(ascii: "0"))
      numbers.append(Double(string(whole[..<rest.startIndex])) ?? 0)
    }
    return (string(shape[...]), numbers)
  }

  /// Removes one of the prefixes with its digits. Returns whether the text starts with them.
  @discardableResult private static func skipDigits(
    in text: inout ArraySlice<UInt8>,
    after prefixes: [String]
  )
    -> Bool
  {
    for prefix in prefixes where text.starts(with: prefix.utf8) {
      let digits = text.dropFirst(prefix.utf8.count).prefix { (0x30...0x39).contains($0) }
      guard !digits.isEmpty else { continue }
      text = text[digits.endIndex...]
      return true
    }
    return false
  }

  private static func isInVariable(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: "_") || (0x30...0x39).contains(byte) || (0x61...0x7a).contains(byte | 0x20)
  }

  private static func string(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
}
