import Foundation
import Testing

/// Compares the help of each verb with its recorded text. REEVE_RECORD=1 records it again: read the diff.
@Suite("Recorded help") struct HelpTests {
  static let verbs = [
    "", "submit", "close", "run", "wait", "cancel", "hold", "release", "priority", "retry", "resize",
    "delete",
    "workflow", "workflow run", "task", "task progress", "task output", "task publish", "task checkpoint",
    "task warning", "task resize",
    "ps", "show", "logs", "ls", "get", "explain", "top", "nodes", "nodes drain", "nodes resume",
    "nodes invite", "nodes remove", "token", "token create", "token revoke", "login", "logout",
    "nodes forget", "racks", "masters", "masters promote", "ui", "store", "store check", "store reset",
    "policy", "frameworks", "offers", "roles",
    "up", "server", "master", "rack", "agent", "schema", "completions", "bench", "simulate",
  ]

  @Test(arguments: verbs)
  func `each verb prints its recorded help`(verb: String) throws {
    let name = verb.isEmpty ? "reeve" : verb.replacing(" ", with: "-")
    let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Help/\(name).txt")
    let run = try Program.run(verb.split(separator: " ").map(String.init) + ["--help"])
    #expect(run.status == 0)
    let said = run.output
    if ProcessInfo.processInfo.environment["REEVE_RECORD"] == "1" {
      try said.write(to: file, atomically: true, encoding: .utf8)
    }
    #expect(try String(contentsOf: file, encoding: .utf8) == said, "REEVE_RECORD=1 records it anew")
  }
}
