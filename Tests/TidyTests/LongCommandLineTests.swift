import Foundation
import Testing

/// Parsing must take linear time. Otherwise thousands of words would take seconds.
@Suite("Long command lines", .timeLimit(.minutes(5))) struct LongCommandLineTests {
  private static let count = 10_000
  /// A line takes less than 0.1 s, and more than 3 s if the time grows quadratically.
  private static let cpuSecondsMax = 2
  private static func words(_ form: (Int) -> [String]) -> [String] { (0..<count).flatMap(form) }

  enum Line: String, CaseIterable {
    case command, commandToRun, script, scriptBehindOptions, scriptBehindFlag, variables, joinedVariables,
      dependencies

    var arguments: [String] {
      let words = LongCommandLineTests.words
      let files = words { ["results/data-\($0).csv"] }
      return switch self {
      case .command: ["submit", "--dry-run", "--", "true"] + files + ["--", "--cpus", "-x", ""]
      case .commandToRun: ["run"] + words { ["--env", "A\($0)=1"] } + ["--", "true"] + files
      case .script: ["submit", "--dry-run", "script"] + files + ["--", "--cpus"]
      case .scriptBehindOptions:
        ["submit", "--cpus", "2", "--dry-run", "script"] + words { ["--cpu", "\($0)"] }
      case .scriptBehindFlag: ["submit", "--dry-run", "script"] + words { ["--flag-\($0)"] }
      case .variables: ["submit", "--dry-run"] + words { ["--env", "A\($0)=-1"] } + ["--", "true"]
      case .joinedVariables: ["submit"] + words { ["--env=A\($0)=1"] } + ["--dry-run", "--", "true"]
      case .dependencies: ["submit"] + words { ["--label", "a\($0)=b"] } + ["--dry-run", "script", "a"]
      }
    }
  }

  @Test(arguments: Line.allCases) func `ten thousand words are parsed in linear time`(line: Line) throws {
    let folder = FileManager.default.temporaryDirectory.appending(path: "reeve-long-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    try Data("#!/bin/sh\n".utf8).write(to: folder.appending(path: "script"))
    let run = try Program.run(line.arguments, cpuSecondsMax: Self.cpuSecondsMax, in: folder)
    if line == .commandToRun || line == .dependencies {
      // Everything was parsed. The command fails because the token is missing or a job has too many labels.
      #expect([0, 3, 5].contains(run.status), "\(run.errors.prefix(1_000))")
    } else {
      #expect(run.status == 0 && run.output == "valid: 1 task\n", "\(run.errors.prefix(1_000))")
    }
  }

  @Test(arguments: [
    ["cancel"], ["wait", "-q"], ["hold"], ["close"], ["delete"],
    ["priority", "--set=5"], ["nodes", "drain"], ["retry", "--"],
  ])
  func `long lists of jobs and nodes are parsed in linear time, and each name is checked`(verb: [String])
    throws
  {
    let run = try Program.run(verb + Self.words { ["name-\($0)"] }, cpuSecondsMax: Self.cpuSecondsMax)
    // Everything was parsed. The command fails because the token is missing.
    #expect(run.status == 5 && run.errors.contains("token"), "\(run.errors.prefix(1_000))")
    guard verb != ["nodes", "drain"] else { return }
    let wrong = try Program.run(verb + Self.words { ["name-\($0)"] } + ["a b"])
    #expect(
      wrong.status == 2 && wrong.errors.contains(#"invalid job ID "a b""#),
      "\(wrong.errors.prefix(1_000))"
    )
  }

  @Test func `a mistake before thousands of words is reported in a short message`() throws {
    for (mistake, said) in [
      (["--cpuz", "2"], "--cpuz"), (["--cpus", "two"], "\"two\""), (["--env"], "--env"),
      (["-f", "x"], "can't be combined"),
    ] {
      let run = try Program.run(["submit"] + mistake + ["--", "true"] + Self.words { ["\($0)"] })
      #expect(
        run.status == 2 && run.errors.contains(said) && run.errors.utf8.count < 4_000,
        "\(run.errors.prefix(1_000))"
      )
    }
  }
}
