/// A path with the wildcards `*`, `?` and `[…]` of a shell.
///
/// Wildcards match neither a slash nor the dot at the start of a name.
package struct PathPattern: Sendable {
  private let bytes: [UInt8]
  /// The plain end of the pattern. It rules out most paths at once.
  private let suffix: [UInt8]

  package init(_ text: String) {
    bytes = Array(text.utf8)
    suffix = Array(bytes.reversed().prefix { !Self.isSign($0) }.reversed())
  }

  /// Whether a byte can be part of a wildcard, an escape or a placeholder.
  private static func isSign(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "]"), UInt8(ascii: "%"), UInt8(ascii: "}"), UInt8(ascii: "\\"): true
    default: isWildcard(byte)
    }
  }

  package static func hasWildcard(_ text: String) -> Bool { text.utf8.contains(where: isWildcard) }

  private static func isWildcard(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: "*") || byte == UInt8(ascii: "?") || byte == UInt8(ascii: "[")
  }

  /// The path of an input or output, if it belongs to the task's own job.
  package static func ownPath(of name: String) -> String? {
    guard let colon = name.utf8.firstIndex(of: UInt8(ascii: ":")) else { return name }
    return colon == name.startIndex ? String(Substring(name.utf8.dropFirst())) : nil
  }

  /// The pattern of an input. `nil`: the input names one file.
  package static func text(ofInput input: String) -> String? { hasWildcard(input) ? ownPath(of: input) : nil }

  /// Whether two paths with wildcards and placeholders may name the same file, judged by their fixed ends.
  package static func mayOverlap(_ a: String, _ b: String, _ budget: inout WorkBudget) -> Bool {
    func agree(_ pairs: some Sequence<(UInt8, UInt8)>) -> Bool {
      for (first, second) in pairs {
        budget.spend(steps: 4)
        if isSign(first) || isSign(second) { break }
        if first != second { return false }
      }
      return true
    }
    return agree(zip(a.utf8, b.utf8)) && agree(zip(a.utf8.reversed(), b.utf8.reversed()))
  }

  /// Matches one name of a path, whose length bounds the work.
  package func matches(_ name: String) -> Bool {
    var budget = WorkBudget(steps: .max)
    return matches(name, &budget)
  }

  /// - Returns: also `false` if the budget runs out.
  /// - Complexity: O(bytes of the pattern × bytes of the path) at worst.
  package func matches(_ path: String, _ budget: inout WorkBudget) -> Bool {
    guard budget.spend(steps: 6 + suffix.count / 8) else { return false }
    var path = path
    return path.withUTF8 { path in
      guard path.suffix(suffix.count).elementsEqual(suffix) else { return false }
      func isWild(_ i: Int) -> Bool {
        let startsName = i == 0 || path[i - 1] == UInt8(ascii: "/")
        return path[i] != UInt8(ascii: "/") && !(startsName && path[i] == UInt8(ascii: "."))
      }
      var position = 0
      var i = 0
      // After a mismatch, the last star takes one more byte.
      var star: (position: Int, i: Int)?
      while i < path.count {
        guard budget.spend(steps: 4) else { return false }
        if position < bytes.count, bytes[position] == path[i], !Self.isSign(path[i]) {
          position = position + 1
          i = i + 1
        } else if position < bytes.count, bytes[position] == UInt8(ascii: "*") {
          guard isWild(i) || path[i] == UInt8(ascii: "/") else { return false }
          position += 1
          star = (position, i)
        } else if let next = step(from: position, over: path[i], isWild: isWild(i), &budget) {
          position = next
          i = i + 1
        } else if let last = star, isWild(last.i) {
          position = last.position
          i = last.i + 1
          star = (position, i)
        } else {
          return false
        }
      }
      return bytes[position...].allSatisfy { $0 == UInt8(ascii: "*") && budget.spend(steps: 1) }
    }
  }

  /// The position after the element of the pattern that matches a byte. `nil`: it doesn't match.
  private func step(from position: Int, over byte: UInt8, isWild: Bool, _ budget: inout WorkBudget) -> Int? {
    budget.spend(steps: 4)
    guard position < bytes.count else { return nil }
    switch bytes[position] {
    case UInt8(ascii: "?"): return isWild ? position + 1 : nil
    case UInt8(ascii: "\\"):
      return position + 1 < bytes.count && bytes[position + 1] == byte ? position + 2 : nil
    case UInt8(ascii: "["):
      let rest = bytes[(position + 1)...]
      let isNegated = rest.first == UInt8(ascii: "!") || rest.first == UInt8(ascii: "^")
      let end = rest.dropFirst(isNegated ? 2 : 1).firstIndex(of: UInt8(ascii: "]"))
      budget.spend(steps: 4 + (end ?? bytes.count) - position)
      guard let end else { break }
      var i = position + (isNegated ? 2 : 1)
      var isMember = false
      while i < end {
        let last = i + 2 < end && bytes[i + 1] == UInt8(ascii: "-") ? i + 2 : i
        if bytes[i] <= byte, byte <= bytes[last] { isMember = true }
        i = last + 1
      }
      return isWild && isMember != isNegated ? end + 1 : nil
    default: break
    }
    return bytes[position] == byte ? position + 1 : nil
  }
}
