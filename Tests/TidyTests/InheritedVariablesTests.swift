import Foundation
import ReeveTestSupport
import Testing

@Suite("Variables that tasks inherit") struct InheritedVariablesTests {
  /// The names in the first part of a file that starts and ends with these texts.
  private func names(in path: String, from start: String, to end: String) throws -> Set<Substring> {
    let text = try String(contentsOf: Repository.file("Sources/\(path)"), encoding: .utf8)
    let rest = text[try #require(text.firstRange(of: start)).upperBound...]
    let part = rest[..<(try #require(rest.firstRange(of: end)).lowerBound)]
    return Set(part.matches(of: /["`]([A-Z_]+)[=*]?["`]/).map(\.1))
  }

  @Test func `the clients for Swift, Python and C and the manual have the same list`() throws {
    let swift = try names(in: "Clients/ReeveClient/InheritedVariables.swift", from: "usualNames", to: "\n}")
    #expect(swift.isSuperset(of: ["PATH", "LC_"]))
    let python = "Clients/reeve-python/src/reeve_scheduler/client/spec.py"
    let listed = try names(in: python, from: "_INHERITED =", to: "\n\n")
    #expect(listed.union(try names(in: python, from: "def inherited_environment", to: "\n\n\n")) == swift)
    #expect(try names(in: "Clients/libreeve/job_calls.c", from: "bool is_inherited", to: "\n}") == swift)
    let manual = "Manual/reference/task-environment.md"
    #expect(try names(in: manual, from: "| Variable | Value |\n|---|---|\n| `PATH`", to: "| `HOME`") == swift)
  }
}
