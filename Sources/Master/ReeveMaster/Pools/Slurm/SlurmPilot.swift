package import ReeveModel
import ReeveOutput

/// The arguments of `sbatch` and the batch script for the pilot jobs of a pool.
///
/// A pilot job is a job of Slurm that runs an agent on one node.
package struct SlurmPilot: Sendable {
  /// The directory for the output of pilots. The compute nodes must see it.
  let logs: String
  private let pool: MachinePool
  private let lifetime: TimeSpan
  /// The parent of the agent's directory. `nil`: the pilot's `TMPDIR`.
  private let dataDirectory: String?
  private let setup: String?
  private let gpuType: String?
  /// The arguments that follow from the options.
  private var sbatchArguments: [String] = []

  /// Options that `sbatch` has under the same name.
  private static let passedKeys = ["partition", "account", "qos", "constraint"]
  private static let keys = passedKeys + ["gpuType", "arguments", "setup", "data", "logs"]

  /// Arguments of `sbatch` that would contradict the pool, each with the setting to use instead.
  private static let settingsByArgument = [
    "--time": "the pool's time", "--time-min": "the pool's time", "--cpus-per-task": "the pool's cpus",
    "--ntasks": "the pool's cpus", "--ntasks-per-node": "the pool's cpus", "--nodes": "the pool's max",
    "--array": "the pool's max", "--output": "the option logs", "--error": "the option logs",
    "--chdir": "the option logs", "--wrap": "the option setup",
  ]
  /// Arguments with which the provider couldn't follow its pilots.
  private static let forbiddenArguments = [
    "--job-name", "--clusters", "--cluster", "--wait", "--test-only", "--requeue",
  ]

  /// Reads the options of a pool.
  /// - Parameters:
  ///   - pool: A pool with the provider `slurm`.
  ///   - home: The home directory of the master's account.
  ///   - path: The start of the names of fields in errors, such as `pools[0].`.
  /// - Throws: A refusal for the first invalid setting.
  package init(_ pool: MachinePool, home: String, at path: String = "") throws(Refusal) {
    let options = try ProviderOptions(pool.options, keys: Self.keys, at: path)
    guard let lifetime = pool.lifetime else {
      let hint = "add the time limit of each pilot job, such as --time 12h"
      throw Refusal(.invalid, field: path + "time", "a pool of Slurm needs a time", hint: hint)
    }
    guard pool.resources.cpuMillis % 1_000 == 0 else {
      let message = "Slurm can't allocate \(Quantity.words(cpuMillis: pool.resources.cpuMillis))"
      throw Refusal(.invalid, field: path + "cpus", message, hint: "use a whole number")
    }
    self.pool = pool
    self.lifetime = lifetime
    logs = try Self.directory("logs", in: options) ?? "\(home)/.local/state/reeve-pilots"
    dataDirectory = try Self.directory("data", in: options)
    setup = try options.text("setup")
    gpuType = try Self.word("gpuType", in: options)
    guard gpuType == nil || gpus > 0 else {
      throw options.invalid("gpuType", "the pool has a gpuType, but no GPUs", use: "resources: {gpu: 1}")
    }
    for key in Self.passedKeys {
      if let value = try Self.word(key, in: options) { sbatchArguments.append("--\(key)=\(value)") }
    }
    for argument in try options.texts("arguments") { try add(argument, of: options) }
  }

  private var gpus: Int64 { pool.units["gpu"]?.count ?? 0 }

  private static func word(_ key: String, in options: ProviderOptions) throws(Refusal) -> String? {
    guard let text = try options.text(key) else { return nil }
    guard text.isEmpty || text.utf8.contains(where: { $0 <= 0x20 }) else { return text }
    throw options.invalid(key, "invalid \(key) \(text.quoted)", use: "a name without spaces")
  }

  /// Slurm would replace `%` and `\` in the names of log files.
  private static func directory(_ key: String, in options: ProviderOptions) throws(Refusal) -> String? {
    guard let text = try options.text(key) else { return nil }
    guard !text.hasPrefix("/") || text.utf8.contains(where: { $0 < 0x20 || "$%\\".utf8.contains($0) }) else {
      return text
    }
    let validForm = "an absolute path without $, % and \\"
    throw options.invalid(key, "invalid directory \(text.quoted) for the option \(key)", use: validForm)
  }

  private mutating func add(_ argument: String, of options: ProviderOptions) throws(Refusal) {
    let name = String(argument.prefix { $0 != "=" })
    func invalid(_ problem: String, use validForm: String) -> Refusal {
      options.invalid("arguments", "the argument \(argument.quoted) of sbatch \(problem)", use: validForm)
    }
    guard name.hasPrefix("--"), name.count > 2, !name.contains(" "), !argument.utf8.contains(0) else {
      throw invalid("isn't a long option", use: "a list such as [--exclusive, --reservation=course]")
    }
    if let setting = Self.settingsByArgument[name] { throw invalid("is set by Reeve", use: setting) }
    guard !Self.forbiddenArguments.contains(name) else {
      throw invalid("would keep Reeve from following its pilot jobs", use: "the pool without it")
    }
    guard !hasArgument(name + "=") else { throw invalid("is given twice", use: "one of them") }
    sbatchArguments.append(argument)
  }

  private func hasArgument(_ starts: String...) -> Bool {
    sbatchArguments.contains { argument in starts.contains { argument.hasPrefix($0) } }
  }

  /// The arguments of `sbatch`. Sites request memory and GPUs in different ways, so those of the user win.
  package func arguments(jobName: String) -> [String] {
    var words = sbatchArguments
    if !hasArgument("--mem=", "--mem-per-") {
      words.append("--mem=\(((pool.resources.memory - 1) >> 20) + 1)M")
    }
    if gpus > 0, !hasArgument("--gres=", "--gpus") {
      words.append("--gres=gpu:\(gpuType.map { "\($0):" } ?? "")\(gpus)")
    }
    return words + [
      "--parsable", "--no-requeue", "--nodes=1", "--ntasks=1", "--job-name=\(jobName)",
      "--cpus-per-task=\(pool.resources.cpuMillis / 1_000)",
      "--time=\((lifetime.microseconds - 1) / 60_000_000 + 1)", "--chdir=\(logs)",
      "--output=\(log(of: "%j"))",
    ]
  }

  /// The name of the node of a pilot.
  func node(of job: String) -> String { "\(pool.name)-\(job)" }

  func log(of job: String) -> String { "\(logs)/\(node(of: job)).log" }

  /// The batch script. Slurm shows it only to its owner and to administrators, so it can hold the invitation.
  /// - Parameters:
  ///   - userData: The script that starts the agent.
  ///   - programs: The directory of `reeve` on the compute nodes.
  /// - Returns: A script for Bash, because commands such as `module` are its functions.
  package func script(userData: String, programs: String) -> String {
    // Without this, the agent would offer GPUs that Slurm has given to other jobs.
    let noGPUs = gpus == 0 ? " --resource gpu=0" : ""
    return """
      #!/bin/bash
      set -e
      REEVE_ENDS_AT=$(($(date +%s) + \(lifetime.microseconds / 1_000_000)))
      if ((${SLURM_JOB_END_TIME:-0} > 0 && SLURM_JOB_END_TIME < REEVE_ENDS_AT)); then
        REEVE_ENDS_AT=$SLURM_JOB_END_TIME
      fi
      PATH=\(programs.shellWord):$PATH
      eval \((setup ?? "true").shellWord)
      parent=\(dataDirectory?.shellWord ?? "${TMPDIR:-/tmp}")
      mkdir -p "$parent"
      REEVE_DATA=$(mktemp -d "$parent/reeve-XXXXXX")
      REEVE_NODE_NAME=\(node(of: "$SLURM_JOB_ID"))
      export PATH REEVE_ENDS_AT REEVE_DATA REEVE_NODE_NAME
      set +aevx
      # Bash prints a command that a signal has killed, so that one must not contain the invitation.
      user_data=\(userData.shellWord)
      # Slurm signals the agent, too. This shell stays, so that the allocation lasts until the tasks have ended.
      trap : TERM INT
      sh -s -- --interruptions none\(noGPUs) <<<"$user_data"
      status=$?
      # The master may cancel a pilot that is already ending. The commands below must survive that signal.
      trap '' TERM INT
      # The supervisor holds this lock until it exits.
      flock -w 20 "$REEVE_DATA/agent/$REEVE_NODE_NAME/spawn.pid" true 2>/dev/null
      chmod -R u+rwX "$REEVE_DATA"
      rm -rf "$REEVE_DATA"
      exit $status

      """
  }
}
