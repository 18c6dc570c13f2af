import Foundation
import Glibc
import ReeveTestSupport
import Testing

/// Runs the built programs as users do.
enum Program {
  struct Run {
    var output: String
    var errors: String
    var status: Int32
    /// Whether a signal ended the program.
    var crashed: Bool
  }

  /// The directory of the built programs.
  static var directory: URL {
    get throws { URL(filePath: try builtProgram("reeve")).deletingLastPathComponent() }
  }

  /// Runs `reeve` without a reachable cluster. The terminal width is always 100.
  static func run(
    _ arguments: [String],
    in folder: URL? = nil,
    input: [UInt8] = [],
    environment: [String: String] = [:]
  ) throws -> Run {
    try run(directory.appending(path: "reeve"), arguments, in: folder, input: input, environment: environment)
  }

  /// Runs `reeve`, and kills it after this much CPU time. Unlike the time of a clock, it doesn't grow under load.
  static func run(_ arguments: [String], cpuSecondsMax: Int, in folder: URL? = nil, input: [UInt8] = [])
    throws -> Run
  {
    let limited = ["--cpu=\(cpuSecondsMax)", "--", try directory.appending(path: "reeve").path]
    return try run(URL(filePath: "/usr/bin/prlimit"), limited + arguments, in: folder, input: input)
  }

  static func run(
    _ program: URL,
    _ arguments: [String],
    in folder: URL? = nil,
    input: [UInt8] = [],
    environment: [String: String] = [:]
  ) throws -> Run {
    let process = Process()
    process.executableURL = program
    process.arguments = arguments
    let nowhere = ["REEVE_ADDRESS": "127.0.0.1:1", "REEVE_CONNECT_TIMEOUT": "0"]
    process.environment = ["COLUMNS": "100", "PATH": "/usr/bin:/bin"].merging(nowhere) { $1 }
      .merging(environment) { $1 }
    process.currentDirectoryURL = folder
    // Uses files because a full pipe would block the program.
    let scratch = FileManager.default.temporaryDirectory.appending(path: "reeve-run-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: scratch, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: scratch) }
    let files = try ["input", "output", "errors"].map { name in
      let file = scratch.appending(path: name)
      try Data(name == "input" ? input : []).write(to: file)
      return file
    }
    process.standardInput = try FileHandle(forReadingFrom: files[0])
    process.standardOutput = try FileHandle(forWritingTo: files[1])
    process.standardError = try FileHandle(forWritingTo: files[2])
    // Threads of the concurrency runtime block most signals, and the program would inherit that. A shell could
    // then wait forever for its children.
    var none = sigset_t()
    var own = sigset_t()
    sigemptyset(&none)
    pthread_sigmask(SIG_SETMASK, &none, &own)
    defer { pthread_sigmask(SIG_SETMASK, &own, nil) }
    try process.run()
    process.waitUntilExit()
    return Run(
      output: String(decoding: try Data(contentsOf: files[1]), as: UTF8.self),
      errors: String(decoding: try Data(contentsOf: files[2]), as: UTF8.self),
      status: process.terminationStatus,
      crashed: process.terminationReason == .uncaughtSignal
    )
  }
}
