import Foundation
import ReeveJobFile
import ReeveRuntime
import ReeveModel
import ReeveTestSupport
import Testing

/// Checks that the manual describes everything that users can encounter.
@Suite("Manual: completeness") struct ManualTests {
  /// The text of the pages whose path in the manual starts with `prefix`.
  private func page(_ prefix: String) throws -> String {
    let pages = try MarkdownPage.manual().filter { $0.pathInManual.hasPrefix(prefix) }
    try #require(!pages.isEmpty, "page \(prefix) not found")
    return pages.map(\.text).joined(separator: "\n")
  }

  /// Expects a table row for each word. Its first column must contain the word.
  private func expectLines(for words: [String], on name: String) throws {
    let heads = try page(name).split(separator: "\n").filter { $0.hasPrefix("| ") }.map {
      $0.dropFirst(2).prefix { $0 != "|" }
    }
    #expect(!words.isEmpty)
    for word in words {
      let wasNotified = heads.contains { $0.contains("`\(word)`") || $0 == "\(word) " }
      #expect(wasNotified, "\(name) has no table row for \(word)")
    }
  }

  @Test func `every failure reason, state and explanation is listed`() throws {
    let reasons = FailureReason.allCases.filter { $0 != .none }.map(\.code)
    try expectLines(for: reasons, on: "reference/states.md")
    try expectLines(for: Explanation.ReasonCode.allCases.map(\.rawValue), on: "reference/states.md")
    try expectLines(for: TaskState.allCases.map(\.shown), on: "reference/states.md")
    let text = try page("reference/states.md")
    for state in TaskState.allCases { #expect(text.contains("`\(state.phase)`"), "\(state)") }
  }

  @Test func `exactly the allowed transitions of a task are listed`() throws {
    var told: [TaskState: Set<TaskState>] = [:]
    let table = try page("reference/states.md").components(separatedBy: "## ").first {
      $0.hasPrefix("Transitions")
    }
    for line in try #require(table).split(separator: "\n") where line.hasPrefix("| `") {
      let cells = line.split(separator: "|")
      let states = cells.prefix(2).map { cell in
        cell.matches(of: /`(\w+)`/).compactMap { match in
          TaskState.allCases.first { $0.phase == match.output.1 }
        }
      }
      for from in states[0] { told[from, default: []].formUnion(states[1]) }
    }
    #expect(told == TaskState.transitions)
  }

  @Test func `every exit code and every refusal is listed`() throws {
    let source = try SourceTree.files(["swift"]).first { $0.path.hasSuffix("ReeveOutput/ExitStatus.swift") }
    let codes = try #require(source).lines.compactMap {
      $0.firstMatch(of: /static let \w+: Int32 = (\d+)/).map { String($0.output.1) }
    }
    #expect(codes.count >= 10)
    try expectLines(for: codes, on: "reference/exit-codes.md")
    try expectLines(for: Refusal.Code.allCases.map(\.rawValue), on: "reference/exit-codes.md")
  }

  @Test func `every job file key, queue policy and dependency condition is listed`() throws {
    try expectLines(for: JobKey.allCases.map(\.rawValue), on: "reference/job-file.md")
    try expectLines(for: TaskKey.allCases.map(\.rawValue), on: "reference/job-file.md")
    try expectLines(for: QueueOrder.allCases.map(\.word), on: "operators/")
    try expectLines(for: DependencyKind.Condition.withinJob.map(\.word), on: "guides/")
  }

  @Test func `every key of a pool and every error of a provider is listed`() throws {
    let words = PoolKey.allCases.map(\.rawValue) + ProviderFailure.FailureClass.allCases.map(\.rawValue)
    try expectLines(for: words, on: "reference/providers.md")
  }

  @Test func `every command is listed`() throws {
    let help = Repository.file("Tests/TidyTests/Help").path
    let names = try FileManager.default.contentsOfDirectory(atPath: help).map {
      String($0.prefix { $0 != "." })
    }
    try expectLines(for: names.filter { $0 != "reeve" && !$0.contains("-") }, on: "reference/commands.md")
  }

  @Test func `every option of submit is described`() throws {
    let submit = try Program.run(["submit", "--help"]).output
    let text = try page("guides/") + page("reference/")
    for option in submit.matches(of: /^  (?:-\w, )?(--[a-z-]+)/.anchorsMatchLineEndings()) {
      let wasNotified = ["--help", "--version"].contains(option.output.1) || text.contains(option.output.1)
      #expect(wasNotified, "\(option.output.1) is on no page")
    }
  }

  @Test func `each message of the troubleshooting page occurs in the sources`() throws {
    let rows = try page("operators/troubleshooting.md").split(separator: "\n").filter { $0.hasPrefix("| `") }
    let messages = rows.flatMap { $0.dropFirst().prefix { $0 != "|" }.matches(of: /`([^`]+)`/) }
    let parts = messages.flatMap { $0.output.1.components(separatedBy: " … ") }
    let sources = try SourceTree.files(["swift"]).filter { !$0.isTest }
    let lines = sources.flatMap { $0.lines(with: parts) }.map(\.element).filter { !$0.contains("// ") }
    #expect(parts.count > 20)
    for part in parts { #expect(lines.contains { $0.contains(part) }, "no source has the message \(part)") }
  }

  @Test func `every metric is listed`() throws {
    try expectLines(for: Metric.allCases.map(\.rawValue), on: "reference/metrics.md")
  }
}
