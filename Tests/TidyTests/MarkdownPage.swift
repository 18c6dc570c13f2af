import Foundation
import ReeveTestSupport

/// A Markdown file of the project.
struct MarkdownPage {
  static let manualFolder = "Sources/Manual/"

  /// Relative to the package's directory.
  var path: String
  var text: String

  /// `guides/jobs.md` for that page of the manual. Empty: the page isn't part of the manual.
  var pathInManual: String {
    path.hasPrefix(Self.manualFolder) ? String(path.dropFirst(Self.manualFolder.count)) : ""
  }

  static func manual() throws -> [MarkdownPage] { try all().filter { !$0.pathInManual.isEmpty } }

  static func all() throws -> [MarkdownPage] { try found.get() }

  private static let found = Result { try read() }

  private static func read() throws -> [MarkdownPage] {
    var paths = try FileManager.default.contentsOfDirectory(atPath: Repository.root.path)
    for top in ["Examples", "Scripts", "Sources", "Tests", "proto"] {
      let folder = Repository.file(top).path
      paths += try FileManager.default.subpathsOfDirectory(atPath: folder).map { "\(top)/\($0)" }
    }
    return try paths.filter { $0.hasSuffix(".md") && !$0.contains("/.") }.sorted().map { path in
      let file = Repository.file(path)
      return MarkdownPage(path: path, text: try String(contentsOf: file, encoding: .utf8))
    }
  }

  /// The lines outside fenced code blocks. An empty line stands for each block.
  var linesOutsideCode: [Substring] {
    var lines: [Substring] = []
    var fence: Substring?
    for line in text.split(separator: "\n", omittingEmptySubsequences: false) {
      let start = line.prefix(line.prefix { $0 == " " }.count + 3)
      if let open = fence {
        if start == open { fence = nil }
      } else if start.hasSuffix("```") || start.hasSuffix("~~~") {
        fence = start
        lines.append("")
      } else {
        lines.append(line)
      }
    }
    return lines
  }

  /// The anchors that GitHub derives from the headings.
  var anchors: [String] {
    linesOutsideCode.filter { $0.hasPrefix("#") }.map { heading in
      heading.drop { $0 == "#" || $0 == " " }.lowercased().replacing(" ", with: "-").filter {
        $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_"
      }
    }
  }

  /// The links to files of the project. Their paths are relative to the package's directory.
  var links: [(path: String, anchor: String?)] {
    let targets = linesOutsideCode.flatMap { $0.components(separatedBy: "](").dropFirst() }
    return targets.map { $0.prefix { $0 != ")" } }.filter { !$0.hasPrefix("http") }.map { target in
      let parts = target.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
      var resolved = path.split(separator: "/")
      if !parts[0].isEmpty { resolved.removeLast() }
      for name in parts[0].split(separator: "/") where name != "." {
        if name == "..", !resolved.isEmpty { resolved.removeLast() } else { resolved.append(name) }
      }
      return (resolved.joined(separator: "/"), parts.count > 1 ? String(parts[1]) : nil)
    }
  }
}
