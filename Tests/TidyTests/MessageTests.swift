import Foundation
import Testing

/// Checks the texts of errors and log lines where the sources create them.
@Suite("Errors and log lines", .timeLimit(.minutes(5))) struct MessageTests {
  private static let errors = [
    "Refusal", "refusal", "JournalError", "WireError", "DataError", "RPCError", "UsageError",
    "ValidationError",
    "SnapshotFlaw", "throw failure", "return failure",
  ]
  private static let logs = ["info", "notice", "warning", "error", "critical"].map { "log.\($0)" }

  /// Names that keep their capital letter at the start of a message.
  private static let names = ["Reeve", "Slurm", "Python"]

  private func calls(of names: [String]) throws -> [TextCall] {
    try SourceTree.files(["swift"]).filter { !$0.isTest }.flatMap { TextCall.all(of: names, in: $0) }
  }

  /// The rules that a message, a hint or an event breaks.
  private static func faults(in text: String) -> [String] {
    var faults: [String] = []
    // Words such as HTTP and REEVE_ADDRESS have a second capital letter.
    let isCapitalised = text.first?.isUppercase == true && text.dropFirst().first?.isUppercase == false
    if isCapitalised, !names.contains(where: text.hasPrefix) { faults.append("starts with a capital letter") }
    if text.hasSuffix("."), !text.hasSuffix(" .") { faults.append("ends with a period") }
    if text.contains(/\S\.\s/) { faults.append("has several sentences: move the next step to the hint") }
    return faults
  }

  @Test func `errors and hints are plain phrases in lower case`() throws {
    var count = 0
    for call in try calls(of: Self.errors) {
      for text in call.texts where ["", "message", "hint"].contains(text.label) {
        count += 1
        for fault in Self.faults(in: text.text) {
          Issue.record("\(call.location): \"\(text.text)\" \(fault)")
        }
      }
    }
    #expect(count > 1_000, "the scan sees only \(count) texts")
  }

  @Test func `a log line names a fixed event in lower case, and has its details as metadata`() throws {
    var count = 0
    for call in try calls(of: Self.logs) {
      for event in call.texts.filter(\.label.isEmpty).map(\.text) {
        count += 1
        for fault in Self.faults(in: event) { Issue.record("\(call.location): \"\(event)\" \(fault)") }
        #expect(!event.contains("…") && !event.contains(":"), "\(call.location): \"\(event)\" has details")
      }
    }
    #expect(count > 50, "the scan sees only \(count) events")
  }

  @Test func `the scan joins literals, and finds the faults of a malformed error`() {
    let source = #"""
      throw Refusal(
        .invalid, field: "a.\(i)", "The value \(text(of: "x)")) is no "
          + "size.", hint: isLong ? #"use "1s""# : "use less")
      """#
    let file = SourceTree.File(path: "A.swift", lines: source.split(separator: "\n"))
    let texts = TextCall.all(of: ["Refusal"], in: file).flatMap(\.texts)
    #expect(texts.map(\.label) == ["field", "", "hint", "hint"])
    #expect(texts.map(\.text) == ["a.…", "The value … is no size.", #"use "1s""#, "use less"])
    #expect(texts.map { Self.faults(in: $0.text).count } == [0, 2, 0, 0])
  }
}
