import Foundation
import ReeveJobFile
import ReeveModel
import Testing

@Suite("Commands as text") struct TextCommandTests {
  private func status(of command: [String]) throws -> Int32 {
    let process = Process()
    process.executableURL = URL(filePath: command[0])
    process.arguments = Array(command.dropFirst())
    try process.run()
    process.waitUntilExit()
    return process.terminationStatus
  }

  @Test(arguments: [true, false]) func `a failed line or pipe fails the command`(hasBash: Bool) throws {
    let cases: [(String, Int32)] = [("(exit 3)\ntrue", 3), ("exit 4 | cat", 4), ("false || [[ $# = 0 ]]", 0)]
    for (text, expected) in cases {
      let words = try Script.command(ofText: text)
      #expect(try status(of: TextCommand.resolve(words.shared + words.own, hasBash: hasBash)) == expected)
    }
  }

  @Test func `without Bash, a failed line still fails the command`() throws {
    let command = TextCommand.resolve(TextCommand.shell + ["false | true; (exit 3); true"], hasBash: false)
    #expect(try status(of: command.map { $0.replacing("bash", with: "missing-shell") }) == 3)
  }

  @Test(arguments: ["#!/bin/bash echo folded\n", "#!bash\ntrue", "#!/bin/sh\r\ntrue"])
  func `a wrong first line is rejected`(text: String) {
    #expect(throws: Refusal.self) { try Script.command(ofText: text) }
  }
}
