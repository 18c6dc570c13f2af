import Glibc
import ReeveModel

/// A valid submission that probably doesn't do what its user wants.
struct LikelyMistake {
  let message: String
  let hint: String

  /// Options of `reeve submit` that scripts rarely have themselves, unlike `--name` or `--output`.
  private static let submitOptions: Set = [
    "--after", "--array", "--constraint", "--cpus", "--dry-run", "--each-line", "--from-json", "--hold",
    "--prefer", "--grid", "--from-csv",
    "--id",
    "--memory", "--priority", "--resource", "--retries", "--time", "--upload", "--wait",
  ]

  /// Finds an option of `reeve submit` among the arguments of a script.
  static func option(in arguments: [String]) -> LikelyMistake? {
    let names = arguments.prefix { $0 != "--" }.lazy.map { String($0.prefix { $0 != "=" }) }
    guard let name = names.first(where: { submitOptions.contains($0) }) else { return nil }
    return LikelyMistake(
      message: "\(name) is passed to the script, because it comes after the script's name",
      hint: "if the option is for Reeve, write it before the script"
    )
  }

  /// Finds a command such as `docker run`, whose container Reeve can't control.
  static func engine(in job: JobSpec) -> LikelyMistake? {
    guard let engine = EngineCommand(in: job)?.engine else { return nil }
    return LikelyMistake(
      message: "a container of `\(engine) run` can escape the task's limits, and can survive `reeve cancel`",
      hint: "let Reeve start the container: use --image IMAGE, or the key \"image\" in a job file"
    )
  }

  private static let logHint = "name the log with --stdout, or use sbatch after `reeve slurm install DIR`"

  /// Rejects a value of `--output` that is meant for the option of `sbatch`.
  static func rejectLogPattern(in outputs: [String]) throws(UsageError) {
    if let name = outputs.first(where: { $0.contains(/%\d?[AajJxuN](?![0-9A-F])/) }) {
      throw UsageError(
        "--output \(name.quoted) declares a result file, not a log as in sbatch",
        hint: logHint
      )
    }
  }

  /// Finds the parts of a command or script that would work differently under `sbatch`.
  static func slurmHabits(in job: JobSpec, _ options: TaskOptions) -> [LikelyMistake] {
    guard let task = job.templates.first else { return [] }
    if task.isForSlurm {
      return options.outputs.prefix(1).map {
        LikelyMistake(
          message: "--output \($0.quoted) declares a result file, not a log as in sbatch",
          hint: logHint
        )
      }
    }
    let names = task.command.filter { strstr($0, "SLURM_") != nil }.flatMap {
      $0.matches(of: /SLURM_[A-Z_]+/)
    }
    return names.map(\.output).filter { name in !task.environment.contains { $0.name == name } }.prefix(1).map
    {
      LikelyMistake(
        message: "\($0) isn't set, because only a script with an #SBATCH line gets Slurm's variables",
        hint: "add such a line, or use sbatch after `reeve slurm install DIR`"
      )
    }
  }

  func report() { StandardError.notice(message, hint: hint) }
}
