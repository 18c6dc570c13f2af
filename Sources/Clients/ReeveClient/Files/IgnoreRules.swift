import Foundation
import ReeveModel

/// The lines of ignore files in the syntax of `.gitignore`, from a directory and its parents.
struct IgnoreRules {
  private struct Rule {
    /// The number of names in the path of the file's directory.
    var depth: Int
    var parts: [String]
    var ignores: Bool
    var needsDirectory: Bool
  }

  private var rules: [Rule] = []

  /// Adds the lines of a file in a directory at `depth`.
  mutating func add(_ bytes: [UInt8], depth: Int) {
    let text = bytes.dropFirst(bytes.starts(with: "\u{feff}".utf8) ? 3 : 0)
    for bytes in text.split(whereSeparator: { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }) {
      var line = String(decoding: bytes, as: UTF8.self)
      while line.hasSuffix(" "), !line.hasSuffix("\\ ") { line.removeLast() }
      let ignores = !line.hasPrefix("!")
      let pattern = ignores ? line : String(line.dropFirst())
      var parts = pattern.rawPathParts.filter { !$0.isEmpty }
      guard !line.hasPrefix("#"), !parts.isEmpty else { continue }
      if parts.count == 1, !pattern.hasPrefix("/") { parts.insert("**", at: 0) }
      rules.append(Rule(depth: depth, parts: parts, ignores: ignores, needsDirectory: pattern.hasSuffix("/")))
    }
  }

  /// The verdict of the last rule that matches. `nil`: none does.
  func ignores(_ path: String, isDirectory: Bool) -> Bool? {
    guard !rules.isEmpty else { return nil }
    let names = path.rawPathParts
    return rules.last {
      (isDirectory || !$0.needsDirectory) && Self.matches($0.parts[...], names[$0.depth...])
    }?.ignores
  }

  private static func matches(_ parts: ArraySlice<String>, _ names: ArraySlice<String>) -> Bool {
    guard let part = parts.first, let name = names.first else { return parts.isEmpty && names.isEmpty }
    guard part == "**" else {
      return matches(parts.dropFirst(), names.dropFirst()) && fnmatch(part, name, 0) == 0
    }
    return parts.count == 1 || names.indices.contains { matches(parts.dropFirst(), names[$0...]) }
  }
}
