import ReeveModel

/// Advice for words that users of other schedulers type, and for commands without `--`.
enum ForeignWords {
  /// Commands of other programs, with the command here.
  static let commands = [
    "sbatch": "reeve submit", "srun": "reeve run", "squeue": "reeve ps", "sacct": "reeve ps --all",
    "scancel": "reeve cancel", "sinfo": "reeve nodes", "exec": "reeve run", "cat": "reeve logs",
    "rm": "reeve delete", "start": "reeve up", "workers": "reeve nodes", "dashboard": "reeve ui",
  ]

  /// Options of other programs, with an example of the task option here.
  private static let options = [
    "--mem": "--memory 4GiB", "--mem-per-cpu": "--memory 4GiB", "--ram": "--memory 4GiB",
    "--cpus-per-task": "--cpus 4", "--cores": "--cpus 4", "--threads": "--cpus 4",
    "--job-name": "--name NAME", "-n": "--name NAME for a name, or --array 1-4 for several tasks",
    "--ntasks": "--cpus 4 for one task, or `reeve submit --array 1-4` for several",
    "-o": "--stdout FILE", "--error": "--stderr FILE", "--dependency": "--after JOB", "-d": "--after JOB",
    "--partition": "--constraint gpu=a100", "-p": "--constraint gpu=a100",
    "--nodelist": "--constraint node=NAME", "--node": "--constraint node=NAME",
    "--chdir": "--directory DIR", "--cwd": "--directory DIR", "--workdir": "--directory DIR",
    "-D": "--directory DIR", "--gres": "--resource gpu=1", "--gpus": "--resource gpu=1",
    "--gpu": "--resource gpu=1", "-G": "--resource gpu=1", "--export": "--env NAME, or --env-all",
    "--time-limit": "--time 10m", "--timeout": "--time 10m", "--walltime": "--time 10m",
  ]

  /// Checks a command line that the parser hasn't accepted.
  /// - Throws: `UsageError` if `reeve run` has no `--` before its command.
  static func check(_ words: [String]) throws(UsageError) {
    let rest = Array(words.dropFirst())
    guard words.first == "run", !rest.contains("--"), let first = rest.first, first.first != "-" else {
      return
    }
    throw UsageError("missing -- before the command", hint: "use `\(line("run", rest))`")
  }

  /// The error for an option that a command doesn't have, with the option that the user probably meant.
  static func unknownOption(_ word: String, of path: CommandPath) -> UsageError {
    let name = String(word.prefix { $0 != "=" })
    let known = CommandPage(path).optionNames
    let bare = String(name.drop { $0 == "-" })
    // The value can follow a short option at once, as in -pgpu.
    let foreign =
      options[name] ?? (name.hasPrefix("--") || known.contains(bare) ? nil : options[String(name.prefix(2))])
    var hint = path.helpHint
    if ["run", "submit"].contains(path.names.last), let foreign {
      hint = "use \(foreign)"
    } else if let near = likelyWord(for: bare, among: known) {
      hint = "did you mean --\(near)?"
    }
    return UsageError("unknown option \(name.quoted)", hint: hint)
  }

  /// The command line that runs a command.
  static func line(_ verb: String, _ command: [String]) -> String {
    let words = command.map(\.shellWord).joined(separator: " ")
    // A long command would hide the message.
    return "reeve \(verb) -- \(words.utf8.count <= 200 ? words : "COMMAND")"
  }
}
