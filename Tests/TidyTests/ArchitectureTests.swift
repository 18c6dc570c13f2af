import Foundation
import ReeveTestSupport
import Testing

/// Rules that `Sources/README.md` explains.
@Suite("Architecture rules", .timeLimit(.minutes(5))) struct ArchitectureTests {
  @Test func `the master's core has at most 8,500 lines`() throws {
    let files = try SourceTree.files(ofTarget: "ReeveCore").filter { $0.name.hasPrefix("MasterCore") }
    let count = files.reduce(0) { $0 + $1.lines.count }
    #expect(count > 0 && count <= 8_500, "it has \(count) lines: move rules into components")
  }

  /// Swift has no access level for a type in several files.
  @Test func `only the allocator and its view touch the allocator's state`() throws {
    for file in try SourceTree.files(ofTarget: "ReeveCore") where !file.name.hasPrefix("Allocator") {
      for (number, line) in file.lines(with: ["allocator."])
      where line.contains(/allocator\.\w+(?:[.\[?]| = )/) {
        Issue.record("\(file.path):\(number + 1): call a method, or use AllocatorView: \(line)")
      }
    }
  }

  @Test func `in the cores, only the master's own files commit journal entries`() throws {
    for file in try SourceTree.files(ofTarget: "ReeveCore") {
      guard !file.name.hasPrefix("MasterCore") else { continue }
      for (number, line) in file.lines(with: ["commit("]) {
        Issue.record("\(file.path):\(number + 1): return a value that MasterCore commits: \(line)")
      }
    }
  }

  @Test func `the table of targets lists each target with its imports`() throws {
    let page = try String(contentsOf: Repository.file("Sources/README.md"), encoding: .utf8)
    let rows = page.split(separator: "\n").map { $0.split(separator: "|") }.filter { $0.count == 3 }
    let files = try SourceTree.files().filter { !$0.isTest }
    for (target, files) in Dictionary(grouping: files, by: \.target) {
      let row = try #require(rows.first { $0[0].contains("`\(target)`") }, "\(target) has no row")
      let imports = files.flatMap { $0.lines(with: ["import "]) }.compactMap {
        $0.element.prefixMatch(of: /(?:[@\w]+ )*import (?:\w+ )?Reeve(\w+)/)?.output.1
      }
      let missing = Set(imports).filter { $0 != "Model" && !row[2].contains("`\($0)`") }
      #expect(missing.isEmpty, "the row of \(target) lacks \(missing.sorted())")
    }
  }

  @Test func `the client libraries depend on few targets, and not on the cores`() throws {
    let manifest = try String(contentsOf: Repository.file("Package.swift"), encoding: .utf8)
    var direct: [Substring: [Substring]] = [:]
    for target in manifest.matches(of: /(?s)\.target\(\s*name: "(\w+)",(.*?)Settings:/) {
      direct[target.1] = target.2.matches(of: /"(Reeve\w+)"/).map(\.1)
    }
    func all(of target: Substring) -> Set<Substring> {
      direct[target, default: []].reduce([]) { $0.union(all(of: $1)).union([$1]) }
    }
    #expect(direct["ReeveAPI"] == [])
    #expect(all(of: "ReeveClient") == ["ReeveAPI", "ReeveJobFile", "ReeveModel", "ReeveRuntime"])
    #expect(all(of: "ReeveOutput") == ["ReeveAPI", "ReeveModel"])
    #expect(direct["ReeveFramework"]?.sorted() == ["ReeveAPI", "ReeveClient", "ReeveModel", "ReeveRuntime"])
  }

  @Test func `each top-level type name is declared once`() throws {
    var locations: [Substring: [String]] = [:]
    let type = /^(?:[@\w]+ )*(?:struct|class|enum|actor|protocol) ([A-Z]\w*)/
    for file in try SourceTree.files(["swift"]) where !file.isTest {
      for (number, line) in file.lines(with: ["struct ", "class ", "enum ", "actor ", "protocol "]) {
        guard let name = line.prefixMatch(of: type)?.output.1 else { continue }
        locations[name, default: []].append("\(file.path):\(number + 1)")
      }
    }
    #expect(locations.count > 500, "the scan sees only \(locations.count) types")
    for (name, locations) in locations {
      #expect(locations.count == 1, "\(name) is declared in \(locations.joined(separator: " and in "))")
    }
  }
}
