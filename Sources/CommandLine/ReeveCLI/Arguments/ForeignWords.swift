import ReeveJobFile
import ReeveModel

/// Advice for words that users of other schedulers type, and for commands without `--`.
enum ForeignWords {
  /// Commands of other programs, with the command here.
  static let commands = [
    "sbatch": "reeve submit", "srun": "reeve run", "squeue": "reeve ps", "sacct": "reeve ps --all",
    "scancel": "reeve cancel", "sinfo": "reeve nodes", "attach": "reeve exec --pty JOB -- bash",
    "cat": "reeve logs",
    "rm": "reeve delete", "start": "reeve up", "workers": "reeve nodes", "dashboard": "reeve ui",
    "sreport": "reeve usage", "seff": "reeve usage JOB", "rerun": "reeve retry", "why": "reeve explain",
    "apply": "reeve submit -f FILE",
    "join": "reeve nodes invite", "nodes add": "reeve nodes invite", "nodes cordon": "reeve nodes drain",
    "nodes uncordon": "reeve nodes resume", "nodes undrain": "reeve nodes resume",
    "clusters add": "reeve login FILE", "images": "reeve nodes images",
  ]

  /// The next step for a command of another program, such as `nodes cordon`. `nil`: the command isn't known.
  static func hint(forCommand words: String) -> String? {
    switch words {
    case "resume":
      "continue a failed job with `reeve retry JOB`, or a changed one with `reeve submit --resume JOB`"
    case "suspend":
      "free a task's resources with `reeve requeue JOB`, or pause it with `reeve signal STOP JOB --to all`"
    default: commands[words].map { "use `\($0)`" }
    }
  }

  /// The next step for an option that users expect a command to have. `nil`: the option isn't one of these.
  private static func hint(forOption name: String, of commandName: String) -> String? {
    switch (commandName, name) {
    case ("run", "-it"), ("run", "-ti"), ("run", "-i"), ("run", "--tty"), ("run", "--interactive"),
      ("exec", "-it"), ("exec", "-ti"), ("exec", "-i"), ("exec", "-t"), ("exec", "--tty"):
      "use --pty for a terminal; commands get your standard input without an option"
    case ("run", "-d"), ("run", "--detach"):
      "use `reeve submit` to run in the background, or --after JOB to wait for a job"
    case ("submit", "--pty"): "use `reeve run --pty`, or enter the job later with `reeve exec --pty`"
    case ("ps", "--failed"), ("ps", "--pending"), ("ps", "--running"): "use --state \(name.dropFirst(2))"
    case ("cancel", "--all"): "name the jobs, which `reeve ps -o name` lists"
    default: nil
    }
  }

  /// Options of other programs, with an example of the task option here.
  private static let examplesByForeignOption = [
    "--mem": "--memory 4GiB", "--mem-per-cpu": "--memory SIZE for the whole task", "--ram": "--memory 4GiB",
    "--cpus-per-task": "--cpus 4", "--cores": "--cpus 4", "--threads": "--cpus 4",
    "--job-name": "--name NAME", "-n": "--name NAME for a name, or --array 1-4 for several tasks",
    "--ntasks":
      "`#SBATCH --ntasks=4` in a script, --per-node 4 for the ranks of a program, or `reeve submit --array 1-4`",
    "--ntasks-per-node": "`#SBATCH --ntasks-per-node=4` in a script, or --cpus 4 --per-node 4 for a program",
    "--nproc-per-node": "--cpus 4 --per-node 4",
    "--switches": "--same-rack",
    "-o": "--stdout FILE", "--error": "--stderr FILE", "--dependency": "--after JOB", "-d": "--after JOB",
    "--partition": "--constraint gpu=a100", "-p": "--constraint gpu=a100",
    "--nodelist": "--constraint node=NAME", "--node": "--constraint node=NAME",
    "--chdir": "--directory DIR", "--cwd": "--directory DIR", "--workdir": "--directory DIR",
    "-D": "--directory DIR", "--gres": "--gpus 1",
    "--gpu": "--gpus 1", "-G": "--gpus 1", "--export": "--env NAME, or --env-all",
    "--time-limit": "--time 10m", "--timeout": "--time 10m", "--walltime": "--time 10m",
    "--volume": "--mount /data:/mnt", "-v": "--mount /data:/mnt", "--bind": "--mount /data:/mnt",
    "--container-mounts": "--mount /data:/mnt", "--container": "--image python:3.13",
    "--container-image": "--image python:3.13",
  ]

  /// Translates an option of another program with its value. `nil`: the value has no safe translation.
  private static func translate(_ name: String, _ value: String) -> String? {
    switch name {
    case "--mem", "--ram":
      // Slurm's units are powers of 1024, and its default is MiB.
      guard let size = value.uppercased().wholeMatch(of: /([0-9.]{1,12})(?:([KMGT])I?B?)?/) else {
        return nil
      }
      return "--memory \(size.1)\(size.2 ?? "M")iB"
    case "--cpus-per-task", "--cores", "--threads": return UInt16(value).map { "--cpus \($0)" }
    case "--gpu", "-G": return UInt16(value).map { "--gpus \($0)" }
    case "--time-limit", "--timeout", "--walltime":
      return (try? Quantity.duration(value, field: "")).map { "--time \(Quantity.text($0))" }
    default: return nil
    }
  }

  /// Checks a command line that the parser hasn't accepted.
  /// - Throws: `UsageError` if `reeve exec` has no `--` before its command, or for an option of another program.
  static func check(_ words: [String]) throws(UsageError) {
    let remainingWords = Array(words.dropFirst())
    guard let commandName = words.first else { return }
    for word in remainingWords.prefix(while: { $0 != "--" }) where word.first == "-" {
      let name = String(word.prefix { $0 != "=" })
      if let hint = hint(forOption: name, of: commandName) {
        throw UsageError("unknown option \(name.quoted)", hint: hint)
      }
    }
    if commandName == "exec", remainingWords.count > 1,
      !remainingWords.contains(where: ["--", "-h", "--help"].contains)
    {
      throw UsageError("missing -- before the command", hint: "use `reeve exec JOB/TASK -- COMMAND`")
    }
  }

  /// The error for an option that a command doesn't have, with the option that the user probably meant.
  ///
  /// `words` is the whole line, which has the value of the option.
  static func unknownOption(_ word: String, in words: [String], of path: CommandPath) -> UsageError {
    let name = String(word.prefix { $0 != "=" })
    let optionNames = CommandPage(path).optionNames
    let undashedName = String(name.drop { $0 == "-" })
    // The value can follow a short option at once, as in -pgpu.
    let foreign =
      examplesByForeignOption[name]
      ?? (name.hasPrefix("--") || optionNames.contains(undashedName)
        ? nil : examplesByForeignOption[String(name.prefix(2))])
    var hint = path.helpHint
    if ["run", "submit"].contains(path.names.last), let foreign {
      let remainingWords = words.drop { $0 != name && !$0.hasPrefix(name + "=") }
      let value =
        remainingWords.first == name
        ? remainingWords.dropFirst().first : remainingWords.first.map { String($0.dropFirst(name.count + 1)) }
      hint = "use \(value.flatMap { translate(name, $0) } ?? foreign)"
    } else if path.hasTaskOptions, let option = TaskKey.option(spelled: undashedName),
      optionNames.contains(option)
    {
      hint = "use --\(option)"
    } else if name == "--output", optionNames.contains("format") {
      hint = "use -o or --format"
    } else if ["--context", "-M"].contains(name), path.isRoot || optionNames.contains("cluster") {
      hint = "use --cluster NAME"
    } else if let suggestion = likelyWord(for: undashedName, among: optionNames) {
      hint = "did you mean --\(suggestion)?"
    }
    return UsageError("unknown option \(name.quoted)", hint: hint)
  }

  /// The words that run a command as its author meant it. A single word with spaces is a shell command.
  static func startable(_ command: [String]) -> [String] {
    command.count == 1 && command[0].contains(" ") ? ["sh", "-c"] + command : Interpreters.startable(command)
  }

  /// The command line that runs a command.
  static func line(_ commandName: String, _ command: [String]) -> String {
    let words = startable(command).map(\.shellWord).joined(separator: " ")
    // A long command would hide the message.
    return "reeve \(commandName) -- \(words.utf8.count <= 200 ? words : "COMMAND")"
  }
}
