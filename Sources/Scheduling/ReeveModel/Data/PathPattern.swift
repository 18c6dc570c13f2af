/// A path with the wildcards `*`, `?` and `[…]` of a shell.
///
/// Wildcards match neither a slash nor the dot at the start of a name.
package struct PathPattern: Sendable {
  private let bytes: [UInt8]

  package init(_ text: String) { bytes = Array(text.utf8) }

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
  static func mayOverlap(_ a: String, _ b: String) -> Bool {
    func agree(_ pairs: some Sequence<(UInt8, UInt8)>) -> Bool {
      let signs = "*?[]%}\\".utf8
      return pairs.prefix { !signs.contains($0.0) && !signs.contains($0.1) }.allSatisfy { $0.0 == $0.1 }
    }
    return agree(zip(a.utf8, b.utf8)) && agree(zip(a.utf8.reversed(), b.utf8.reversed()))
  }

  /// - Complexity: O(bytes of the pattern × bytes of the path) at worst.
  package func matches(_ path: String) -> Bool {
    var path = path
    return path.withUTF8 { path in
      func isWild(_ i: Int) -> Bool {
        let startsName = i == 0 || path[i - 1] == UInt8(ascii: "/")
        return path[i] != UInt8(ascii: "/") && !(startsName && path[i] == UInt8(ascii: "."))
      }
      var (position, i) = (0, 0)
      // After a mismatch, the last star takes one more byte.
      var star: (position: Int, i: Int)?
      while i < path.count {
        if position < bytes.count, bytes[position] == UInt8(ascii: "*") {
          guard isWild(i) || path[i] == UInt8(ascii: "/") else { return false }
          position += 1
          star = (position, i)
        } else if let next = step(from: position, over: path[i], isWild: isWild(i)) {
          (position, i) = (next, i + 1)
        } else if let last = star, isWild(last.i) {
          (position, i) = (last.position, last.i + 1)
          star = (position, i)
        } else {
          return false
        }
      }
      return bytes[position...].allSatisfy { $0 == UInt8(ascii: "*") }
    }
  }

  /// The position after the element of the pattern that matches a byte. `nil`: it doesn't match.
  private func step(from position: Int, over byte: UInt8, isWild: Bool) -> Int? {
    guard position < bytes.count else { return nil }
    let rest = bytes[(position + 1)...]
    switch bytes[position] {
    case UInt8(ascii: "?"): return isWild ? position + 1 : nil
    case UInt8(ascii: "\\"): return rest.first == byte ? position + 2 : nil
    case UInt8(ascii: "["):
      let isNegated = rest.first == UInt8(ascii: "!") || rest.first == UInt8(ascii: "^")
      guard let end = rest.dropFirst(isNegated ? 2 : 1).firstIndex(of: UInt8(ascii: "]")) else { break }
      var (i, isMember) = (position + (isNegated ? 2 : 1), false)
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
