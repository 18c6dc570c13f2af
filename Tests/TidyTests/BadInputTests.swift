import Foundation
import Testing

/// Input that is refused before `reeve` asks a master.
///
/// The error is one message with the field, the value and a correction. Standard output stays empty, and the
/// status is 2, 3 or 4.
@Suite("Bad input", .timeLimit(.minutes(5))) struct BadInputTests {
  @Test(arguments: BadInput.onTheCommandLine + BadInput.inJobFiles + BadInput.inScripts)
  func `bad input is refused with a helpful message`(input: BadInput) throws {
    let folder = FileManager.default.temporaryDirectory.appending(path: "reeve-bad-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    if let (name, bytes) = input.file { try Data(bytes).write(to: folder.appending(path: name)) }
    let run = try Program.run(input.arguments, cpuSecondsMax: 20, in: folder, input: input.standardInput)
    #expect(!run.crashed && run.status == input.status, "\(run.status): \(run.errors)")
    #expect(run.output.isEmpty, "\(run.output)")
    #expect(run.errors.hasPrefix("reeve: ") && run.errors.hasSuffix("\n"), "\(run.errors)")
    #expect(run.errors.components(separatedBy: "reeve: ").count == 2, "\(run.errors)")
    for part in input.says {
      #expect(run.errors.contains(part), "no \(part.debugDescription) in: \(run.errors)")
    }
    #expect(ErrorLimits.violations(in: run.errors) == [], "\(run.errors)")
    #expect(run.errors.utf8.count < 4_000, "\(run.errors.utf8.count) bytes are no message")
    #expect(
      run.errors.unicodeScalars.allSatisfy { $0 == "\n" || $0.value >= 0x20 },
      "controls reach the terminal"
    )
  }

  @Test func `with --json, the error is a JSON object`() throws {
    let run = try Program.run(
      ["submit", "--json", "-f", "-"],
      input: Array("tasks: [{command: x, cpus: 0}]".utf8)
    )
    #expect(run.status == 3 && run.output.isEmpty)
    #expect(
      run.errors.hasPrefix(
        #"{"code":"invalid","field":"tasks[0].cpus","message":"line 1, column 28: number of CPUs 0 is out of"#
      )
    )
  }

  /// This finds an option that `TaskOptions.ofTask` doesn't list. `#REEVE` lines would ignore it.
  @Test func `each option of a task is refused with a job file`() throws {
    let others: Set = [
      "--name", "--id", "--label", "--role", "--comment", "--hold", "--allow-pending", "--connect-timeout",
      "--cluster",
      "--notify", "--notify-channel", "--notify-to",
      // These also apply to job files, or are for `run` only.
      "--env-all", "--sandbox", "--keep", "--no-stdin", "--upload", "--pty",
      "--env", "--secret", "--priority", "--begin", "--after",
    ]
    let options = try Program.run(["run", "--help"]).output.split(separator: "\n").compactMap {
      $0.firstMatch(of: /^  (?:-\w, )?(--[a-z-]+)( <)?/)?.output
    }
    #expect(options.count > 25)
    for (_, option, value) in options where !others.contains(String(option)) {
      let values = ["1", "1s", "1MiB", "node", "pack", "wait", "now", "none", "never"]
      let samples = value == nil ? [[]] : values.map { [$0] }
      let isRefused = try samples.contains {
        try Program.run(["submit", "-f", "job", String(option)] + $0).errors.contains("with a job file")
      }
      #expect(isRefused, "\(option)")
    }
  }

  @Test func `there are at least 80 different cases`() {
    let all = BadInput.onTheCommandLine + BadInput.inJobFiles + BadInput.inScripts
    #expect(all.count >= 80 && Set(all.map(\.description)).count == all.count)
  }
}

/// Arguments or a file that `reeve` must refuse.
struct BadInput: Sendable, CustomTestStringConvertible, CustomStringConvertible {
  var description: String
  var arguments: [String]
  var file: (name: String, bytes: [UInt8])?
  var standardInput: [UInt8] = []
  var status: Int32
  var says: [String]

  var testDescription: String { description }

  init(_ arguments: [String], _ status: Int32, _ says: String...) {
    description = arguments.map { $0.count > 60 ? "\($0.prefix(60))…" : $0 }.joined(separator: " ")
    self.arguments = arguments
    self.status = status
    self.says = says
  }

  /// Submits a job file with this text.
  static func job(_ text: String, _ status: Int32, _ says: String...) -> BadInput {
    job(Array(text.utf8), text, status, says)
  }

  static func job(_ bytes: [UInt8], _ description: String, _ status: Int32, _ says: [String]) -> BadInput {
    var input = BadInput(["submit", "-f", "job"], status)
    input.description = "job: \(description.prefix(80))"
    input.file = ("job", bytes)
    input.says = says
    return input
  }

  /// Submits a script with this text.
  static func script(_ text: String, _ status: Int32, _ says: String...) -> BadInput {
    var input = BadInput(["submit", "run.sh"], status)
    input.description = "script: \(text.prefix(80))"
    input.file = ("run.sh", Array(text.utf8))
    input.says = says
    return input
  }
}
