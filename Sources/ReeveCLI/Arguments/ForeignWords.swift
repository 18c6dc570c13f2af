import ReeveModel

/// Advice for words that users of other schedulers type, and for commands without `--`.
enum ForeignWords {
  private static let verbs = [
    "jobs": "reeve ps", "kill": "reeve cancel", "queue": "reeve ps", "status": "reeve ps",
  ]

  /// Options of Slurm with an example of the option here.
  private static let options = [
    "--mem": "--memory 4GiB", "--cpus-per-task": "--cpus 4", "-c": "--cpus 4", "--job-name": "--name NAME",
    "-J": "--name NAME", "-o": "--stdout FILE", "--error": "--stderr FILE", "-e": "--stderr FILE",
    "--dependency": "--after JOB", "-d": "--after JOB", "--partition": "--constraint gpu=a100",
    "-p": "--constraint gpu=a100", "-t": "--time 10m", "--chdir": "--directory DIRECTORY",
    "--gres": "--resource gpu=1", "--gpus": "--resource gpu=1",
  ]

  /// Checks a command line that the parser hasn't accepted.
  /// - Throws: `UsageError` if there is better advice than the parser's.
  static func check(_ words: [String]) throws(UsageError) {
    guard let verb = words.first else { return }
    if let own = verbs[verb] { throw UsageError("no such command: \(verb). Use: \(own)") }
    guard verb == "run" else { return }
    let rest = Array(words.dropFirst())
    if let end = rest.firstIndex(of: "--") {
      for word in rest[..<end] { if let problem = Self.error(for: word) { throw problem } }
    } else if let first = rest.first, first.first != "-" {
      throw UsageError("-- is missing before the command. Use: \(line("run", rest))")
    }
  }

  /// Names the option to use in place of one of Slurm's. `nil`: the word is no such option.
  static func error(for word: String) -> UsageError? {
    // The value can follow at once, as in --mem=4G and -c4.
    let name = word.hasPrefix("--") ? word.prefix(while: { $0 != "=" }) : word.prefix(2)
    return options[String(name)].map { UsageError("\(name) is an option of Slurm. Use: \($0)") }
  }

  /// The command line that runs a command.
  static func line(_ verb: String, _ command: [String]) -> String {
    let words = command.map(\.shellWord).joined(separator: " ")
    // A long command would hide the message.
    return "reeve \(verb) -- \(words.utf8.count <= 200 ? words : "COMMAND")"
  }
}
