import Foundation
import GRPCCore
import ReeveAPI
import ReeveClient
import ReeveConsole
import ReeveJobFile
import ReeveModel
import ReeveOutput
import SwiftProtobuf

/// Submits a script.
enum Sbatch: SlurmCommand {
  static let usage = "[OPTIONS] [SCRIPT [ARGUMENT...]]"
  static let startsProgram = true

  static func run(_ arguments: GetoptArguments<SlurmOption>, on cluster: SlurmCluster) async throws -> Int32 {
    let (script, name) = try script(of: arguments)
    var request = SlurmRequest()
    if !arguments.has(.wrap) { try request.read(all: try options(in: script)) }
    try request.read(variablesWithPrefix: "SBATCH_")
    try request.read(all: arguments.slurmArguments())
    if request.output == nil {
      try request.read(words: ["-o", request.array == nil ? "slurm-%j.out" : "slurm-%A_%a.out"])
    }
    var job = try await request.job(called: name, on: cluster)
    job.notes.scriptPath = try arguments.operands.first.map(SubmitterContext.absolutePath) ?? ""
    let words = Array(arguments.operands.dropFirst())
    let command = request.command(of: script, name: name, arguments: words, in: job, isLiteral: true)
    guard request[.testOnly] == nil else {
      try await cluster.printForecast(of: job, command: command)
      return 0
    }
    let id = try await cluster.submit(Reeve_Api_V1_JobSpec(job, command: command)).jobID
    if request[.quiet] == nil {
      StandardOutput.line(request[.parsable] == nil ? "Submitted batch job \(id)" : id)
    }
    StandardOutput.flush()
    return request[.wait] == nil ? 0 : try await wait(for: id, cluster.client())
  }

  private static func script(of arguments: GetoptArguments<SlurmOption>) throws -> (Script, name: String) {
    let path = arguments.operands.first
    if let text = arguments[.wrap] {
      guard path == nil else { throw SlurmError("Script arguments not permitted with --wrap option") }
      return (try Script.read(Array("#!/bin/sh\n\(text)\n".utf8)), "wrap")
    }
    let bytes = try contents(of: path)
    guard bytes.contains(where: { $0 > UInt8(ascii: " ") }) else {
      throw SlurmError("Batch script is empty!")
    }
    guard Script.isScript(bytes) else {
      throw SlurmError(
        "This does not look like a batch script. Its first line must start with #!, as in #!/bin/sh"
      )
    }
    guard !bytes.contains(Array("\r\n".utf8)) else {
      throw SlurmError(#"Batch script contains DOS line breaks (\r\n)"#)
    }
    let script = try Script.read(bytes)
    if let line = script.directives.reeveLines.first?.line {
      SlurmProgram.notice("warning: line \(line): only `reeve submit` reads #REEVE lines")
    }
    return (script, String(path?.split(separator: "/").last ?? "sbatch"))
  }

  /// Reads a file, which may also be in the `PATH`. `nil`: standard input.
  private static func contents(of path: String?) throws -> [UInt8] {
    // Opening this name fails if the input is a socket, or a pipe of another user.
    guard let path, path != "/dev/stdin" else {
      return Array(try FileHandle.standardInput.readToEnd() ?? Data())
    }
    let directories = path.contains("/") ? [] : (ClusterAddress.variable("PATH") ?? "").split(separator: ":")
    for file in [path] + directories.map({ "\($0)/\(path)" }) {
      do { return try StandardInput.read(file) } catch is UsageError { continue }
    }
    throw SlurmError("Unable to open file \(path)")
  }

  private static func options(in script: Script) throws(SlurmError) -> [SlurmArgument] {
    do throws(DirectiveError) { return try script.directives.slurmArguments() } catch {
      switch error {
      case .option(let mistake, _): throw SlurmError(mistake, status: SlurmError.optionStatus)
      case .operand(let word, _):
        throw SlurmError(
          "Invalid directive found in batch script: \(word)\n\(error.refusal.text)",
          status: SlurmError.optionStatus
        )
      }
    }
  }

  /// - Returns: the highest exit code of the job's tasks. 1: a task has ended in another way.
  private static func wait(for job: String, _ client: ClusterClient) async throws -> Int32 {
    let endedJob = try await client.wait(for: job)
    if !endedJob.repeatsText.isEmpty { SlurmProgram.notice("job \(job): \(endedJob.repeatsText)") }
    guard endedJob.state != .completed else { return 0 }
    return try await client.tasks(of: job, states: [.failed]).reduce(1) {
      max($0, $1.reason == .exitCode ? $1.exitCode : 1)
    }
  }
}
