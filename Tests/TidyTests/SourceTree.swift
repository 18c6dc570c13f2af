import Foundation
import ReeveTestSupport

/// The project's handwritten source files.
enum SourceTree {
  struct File {
    /// Relative to the package's directory.
    var path: String
    var lines: [Substring]

    var isTest: Bool { path.hasPrefix("Tests/") }
    /// `ReeveModel` for `Sources/Scheduling/ReeveModel/Core.swift`.
    var target: String {
      path.hasPrefix("Sources/WebPage/")
        ? "CWeb" : String(path.split(separator: "/").dropFirst(2).first ?? "")
    }
    /// `Core.swift` for `Sources/Scheduling/ReeveModel/Core.swift`.
    var name: String { path.split(separator: "/").last.map(String.init) ?? "" }

    /// The lines that contain one of these texts, with their indices.
    ///
    /// The C library searches them, because Swift's own search takes seconds for all files.
    func lines(with texts: [String]) -> [(offset: Int, element: Substring)] {
      lines.enumerated().filter { _, line in
        line.withCString { line in texts.contains { strstr(line, $0) != nil } }
      }
    }

    /// The `///` lines above the declaration at a line index, and above its attributes.
    func docstring(above index: Int) -> String {
      var end = index
      while end > 0, lines[end - 1].contains(/^ *(?:@\w+ ?)+$/) { end -= 1 }
      var start = end
      while start > 0, lines[start - 1].contains(/^ *\/\/\//) { start -= 1 }
      return lines[start..<end].joined(separator: "\n")
    }

    /// The lines of the function at a line index, up to the one that opens its body.
    func signature(at index: Int) -> String {
      let last = lines[index...].firstIndex { $0.hasSuffix("{") || $0.hasSuffix("}") } ?? index
      return lines[index...last].joined(separator: "\n")
    }
  }

  struct Missing: Error { var what: String }

  static let allExtensions: Set = ["swift", "c", "h"]

  /// Finds all handwritten files with these extensions.
  static func files(_ extensions: Set<String> = allExtensions) throws -> [File] {
    try all.get().filter { file in extensions.contains { file.path.hasSuffix(".\($0)") } }
  }

  /// Finds the Swift files of a target in `Sources`. Throws if it has none, because a rule would pass unchecked.
  static func files(ofTarget target: String) throws -> [File] {
    let found = try files(["swift"]).filter { !$0.isTest && $0.target == target }
    guard !found.isEmpty else { throw Missing(what: "the files of \(target)") }
    return found
  }

  private static let all = Result { try read() }

  private static func read() throws -> [File] {
    var files: [File] = []
    for top in ["Sources", "Tests"] {
      let folder = Repository.file(top).path
      guard let found = FileManager.default.enumerator(atPath: folder) else { throw Missing(what: folder) }
      for case let name as String in found where !name.contains("/Generated/") {
        guard allExtensions.contains(URL(filePath: name).pathExtension) else { continue }
        let text = try String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8)
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        files.append(File(path: "\(top)/\(name)", lines: lines.last == "" ? lines.dropLast() : lines))
      }
    }
    guard files.count > 50 else {
      throw Missing(what: "\(Repository.root.path) has only \(files.count) files")
    }
    return files.sorted { $0.path < $1.path }
  }
}

/// A function, recognised by its indentation. The formatter aligns the closing brace with the first line.
struct Function {
  /// The first line.
  var text: Substring
  /// Number of the first line, counted from 1.
  var number: Int
  /// Number of lines, including the first and the last.
  var lines: Int

  /// Finds all functions with a body.
  static func all(in lines: [Substring]) -> [Function] {
    lines.indices.compactMap { first in
      guard isBeginning(lines[first]) else { return nil }
      let indent = lines[first].prefix { $0 == " " }
      guard let open = openingLine(from: first, indent: indent, in: lines) else { return nil }
      if lines[open].hasSuffix("}") {
        return Function(text: lines[first], number: first + 1, lines: open - first + 1)
      }
      guard let close = lines[open...].dropFirst().firstIndex(where: { $0.hasPrefix("\(indent)}") }) else {
        return nil
      }
      return Function(text: lines[first], number: first + 1, lines: close - first + 1)
    }
  }

  private static let modifiers: Set<Substring> = [
    "package", "public", "private", "fileprivate", "internal", "static", "mutating", "consuming", "borrowing",
    "override", "convenience", "required", "nonisolated", "prefix",
  ]

  private static func isBeginning(_ line: Substring) -> Bool {
    let words = line.split(separator: " ")
    guard
      let keyword = words.firstIndex(where: {
        $0 == "func" || $0.hasPrefix("init(") || $0.hasPrefix("init?(")
      })
    else { return false }
    return words[..<keyword].allSatisfy { modifiers.contains($0) || $0.hasPrefix("@") }
  }

  /// Finds the line that opens the body. `nil`: the function has no body.
  private static func openingLine(from first: Int, indent: Substring, in lines: [Substring]) -> Int? {
    for number in first..<min(first + 40, lines.count) {
      let line = lines[number]
      if line.hasSuffix("{") || line.hasSuffix("}") { return number }
      guard number > first else { continue }
      let isHead =
        line.hasPrefix("\(indent)  ") || line.hasPrefix("\(indent))") || line.hasPrefix("\(indent)->")
      guard isHead else { return nil }
    }
    return nil
  }
}
