import Foundation
package import ReeveModel
import ReeveOutput
import ReeveProcess
import ReeveRuntime

/// A provider whose machines are pilot jobs of Slurm. It runs `sbatch`, `squeue` and `scancel` as the master.
///
/// The name of a pilot holds the pool, the cluster's tag and the key of its order.
package struct SlurmProvider: MachineProvider {
  private let pilot: SlurmPilot
  private let namePrefix: String
  private let variables: [String: String]
  package let hasQueue = true

  private static let timeout = Duration.seconds(60)
  /// A user waits for the check of a new pool.
  private static let checkTimeout = Duration.seconds(5)

  /// - Parameters:
  ///   - pool: A pool with the provider `slurm`.
  ///   - tag: Distinguishes the pilots of this cluster from all others.
  ///   - environment: The variables of the master.
  ///   - path: The start of the names of fields in errors, such as `pools[0].`.
  /// - Throws: A refusal for the first invalid setting.
  package init(
    _ pool: MachinePool,
    tag: String,
    environment: [String: String] = ProcessInfo.processInfo.environment,
    at path: String = ""
  ) throws(Refusal) {
    pilot = try SlurmPilot(pool, home: environment["HOME"] ?? NSHomeDirectory(), at: path)
    namePrefix = "reeve-\(pool.name)-\(tag)-"
    variables = environment.filter { Self.isPassedOn($0.key) }
  }

  /// Whether the commands and the pilots get a variable of the master.
  ///
  /// The master may itself run in a job of Slurm. Other variables would hide pilots or multiply them.
  private static func isPassedOn(_ name: String) -> Bool {
    if ["SLURM_CONF", "SLURM_CONF_SERVER", "SLURM_JWT"].contains(name) { return true }
    let ofJobs = [
      "TMPDIR", "CUDA_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES", "SBATCH_WAIT", "SBATCH_ARRAY_INX",
    ]
    return !ofJobs.contains(name)
      && !["REEVE_", "SLURM_", "SQUEUE_", "SCANCEL_", "SBATCH_CLUSTERS"].contains { name.hasPrefix($0) }
  }

  /// Also lists the pilots that have ended in the last minutes, as long as Slurm remembers them.
  package func list() async throws(ProviderFailure) -> [ListedMachine] {
    let arguments = ["--noheader", "--all", "--states=all", "--user=\(getuid())", "--format=%i|%T|%r|%j"]
    return try await runSlurmCommand("squeue", arguments).split(separator: "\n").compactMap(parseMachine)
  }

  /// Submits a job for each pilot. An array would be rejected as a whole if it exceeds the user's quota.
  package func start(count: Int, key: String, userData: String) async throws(ProviderFailure) -> Int {
    var started = try await list().count { $0.key == key }
    if let problem = makeLogDirectory() { throw ProviderFailure(.invalid, problem) }
    let programs = Executable.directory
    let script = pilot.script(userData: userData, programs: programs)
    let deadline = ContinuousClock.now + Self.timeout
    while started < count, ContinuousClock.now < deadline {
      do {
        _ = try await runSlurmCommand("sbatch", pilot.arguments(jobName: namePrefix + key), input: script)
        started += 1
      } catch {
        // The pilots that were accepted stay. The next order then reports the error.
        if started == 0 { throw error }
        break
      }
    }
    return started
  }

  package func stop(_ ids: [String]) async throws(ProviderFailure) {
    _ = try await runSlurmCommand("scancel", ["--quiet"] + ids)
  }

  /// Lets Slurm check a pilot without submitting it.
  /// - Throws: A refusal if Slurm rejects the pilot for good. Faults that pass are no reason.
  func check(at path: String) async throws(Refusal) {
    if let problem = makeLogDirectory() {
      throw Refusal(.invalid, field: path + "options.logs", problem, hint: "choose another directory")
    }
    let arguments = pilot.arguments(jobName: namePrefix + "0") + ["--test-only"]
    do {
      _ = try await runSlurmCommand("sbatch", arguments, input: "#!/bin/sh\n", within: Self.checkTimeout)
    } catch {
      guard error != Self.missing("sbatch") else {
        let hint = "start the cluster on a login node, after loading the module of Slurm"
        throw Refusal(.invalid, field: path + "provider", error.message, hint: hint)
      }
      guard error.cause == .invalid || error.cause == .denied else { return }
      let hint = #"compare the pool with the partitions that `sinfo -o "%P %c %m %G %l %t"` lists"#
      throw Refusal(.invalid, field: path + "options", error.message, hint: hint)
    }
  }

  private static func missing(_ command: String) -> ProviderFailure {
    ProviderFailure(.invalid, "`\(command)` isn't in the PATH of the master")
  }

  /// - Returns: The problem. `nil`: the directory exists now.
  private func makeLogDirectory() -> String? {
    try? FileManager.default.createDirectory(
      atPath: pilot.logs,
      withIntermediateDirectories: true,
      attributes: [.posixPermissions: 0o700]
    )
    guard access(pilot.logs + "/.", W_OK) != 0 else { return nil }
    return "the master can't write to the directory \"\(pilot.logs)\" for the logs of pilot jobs"
  }

  /// Reads a line of `squeue`. `nil`: it is another job of the user.
  private func parseMachine(_ line: Substring) -> ListedMachine? {
    let fields = line.split(separator: "|", maxSplits: 3, omittingEmptySubsequences: false).map(String.init)
    guard fields.count == 4, UInt64(fields[0]) != nil, fields[3].hasPrefix(namePrefix) else { return nil }
    let id = fields[0]
    let state = fields[1]
    let reason = fields[2]
    var machine = ListedMachine(
      id: id,
      key: String(fields[3].dropFirst(namePrefix.count)),
      node: pilot.node(of: id)
    )
    switch state {
    case "PENDING", "CONFIGURING", "REQUEUED", "REQUEUE_FED", "REQUEUE_HOLD", "RESV_DEL_HOLD":
      machine.state = .queued
      machine.reason = reason == "None" ? "" : reason
    case "COMPLETING", "STAGE_OUT":
      machine.state = .stopping
      machine.reason = "see \(pilot.log(of: id))"
    case "BOOT_FAIL", "CANCELLED", "COMPLETED", "DEADLINE", "FAILED", "NODE_FAIL", "OUT_OF_MEMORY",
      "PREEMPTED", "TIMEOUT":
      machine.state = .ended
      machine.reason = "\(state), see \(pilot.log(of: id))"
    default: break
    }
    return machine
  }

  /// Runs a command of Slurm, and returns its output.
  private func runSlurmCommand(
    _ command: String,
    _ arguments: [String],
    input: String = "",
    within time: Duration = timeout
  ) async throws(ProviderFailure) -> String {
    guard let program = SlurmPrograms.original(command, in: variables["PATH"] ?? "/bin:/usr/bin") else {
      throw Self.missing(command)
    }
    let result = await HelperProgram(
      ["/usr/bin/env", program] + arguments,
      variables: variables,
      input: Array(input.utf8),
      timeLimit: .total(time)
    ).result()
    switch result.ending {
    case .exited(0): return String(decoding: result.output, as: UTF8.self)
    case .exited(127): throw Self.missing(command)
    case .exited:
      throw ProviderFailure(slurmCommand: command, errors: String(decoding: result.errors, as: UTF8.self))
    case .timedOut:
      throw ProviderFailure(.failed, "`\(command)` didn't answer within \(time.components.seconds)s")
    default: throw ProviderFailure(.failed, "`\(command)` was killed, or can't be started")
    }
  }
}

extension ProviderFailure {
  /// Parts of Slurm's errors (`slurm_errno.c`) in lower case. The first match decides.
  ///
  /// After a timeout, Slurm may have accepted the job. Only `failed` makes the scaler look for it.
  private static let slurmErrors: [(FailureClass, [String])] = [
    (.failed, ["socket timed out", "zero bytes were transmitted"]),
    (.busy, ["unable to contact", "try again", "temporarily", "standby mode", "rate limit"]),
    (.invalid, ["perjob", "pernode"]),
    (.quota, ["accounting/qos policy", "usage threshold", "maxsubmit"]),
    (.denied, ["denied", "not permitted", "invalid account", "authentication", "munge"]),
    (
      .capacity,
      ["not available now", "(down, drained", "(inactive or drain", "nodes are busy", "maintenance"]
    ),
    (.invalid, ["invalid", "not available", "not be satisfied", "than permitted", "no partition", "option"]),
  ]

  /// Classifies the standard error of a command of Slurm that has failed.
  package init(slurmCommand command: String, errors: String) {
    var lines: [String] = []
    for line in errors.split(separator: "\n").map(String.init) {
      let text = ScriptAnswer.line(line.replacing("\(command): ", with: "").replacing("error: ", with: ""))
      if !text.isEmpty, !lines.contains(text) { lines.append(text) }
    }
    let lower = errors.lowercased()
    let cause = Self.slurmErrors.first { $0.1.contains { lower.contains($0) } }?.0 ?? .failed
    self.init(
      cause,
      ScriptAnswer.line("`\(command)` failed" + (lines.isEmpty ? "" : ": " + lines.joined(separator: "; ")))
    )
  }
}
