import ReeveOutput

/// A help page that belongs to no command.
struct HelpTopic: Sendable {
  let name: String
  let summary: String
  let items: [(label: String, meaning: String)]
  let note: String

  static let all = [exitCodes, environment]

  var text: String {
    let width = items.map(\.label.count).max() ?? 0
    let lines = items.map {
      "  \($0.label)\(String(repeating: " ", count: width - $0.label.count))  \($0.meaning)\n"
    }
    return "\(summary)\n\n\(lines.joined())\n\(note)\n"
  }

  private static let exitCodes = HelpTopic(
    name: "exit-codes",
    summary: "Exit codes of all commands",
    items: [
      ("\(ExitStatus.done)", "Success"),
      ("\(ExitStatus.someFailed)", "A task failed or was cancelled"),
      ("\(ExitStatus.usage)", "The command line is invalid, or a file can't be read"),
      ("\(ExitStatus.refused)", "The request was rejected"),
      ("\(ExitStatus.notFound)", "A job, a task or another object was not found"),
      ("\(ExitStatus.denied)", "Access was denied"),
      ("\(ExitStatus.unavailable)", "The cluster is unavailable. You can repeat the command"),
      ("\(ExitStatus.timedOut)", "The time of `reeve wait --timeout` is over"),
      ("\(ExitStatus.reeveFailed)", "Reeve failed, or the task didn't run to its end"),
      ("126", "The task's program isn't executable"),
      ("127", "The task's program was not found"),
      ("\(ExitStatus.interrupted)", "You pressed Ctrl-C"),
      ("141", "The reader of a pipe has ended, as `head` does"),
    ],
    note: """
      `reeve run` exits with the code of its task, or with 128 + n after signal n.
      `reeve wait` does the same for a job with one task.
      """
  )

  private static let environment = HelpTopic(
    name: "environment",
    summary: "Environment variables that commands read",
    items: [
      ("REEVE_CLUSTER", "Name of the cluster to use, from `reeve clusters`"),
      ("REEVE_TOKEN_FILE", "File with a login, or with the cluster's token"),
      ("REEVE_ADDRESS", "Addresses of the masters, comma-separated"),
      ("REEVE_DATA", "Data directory (default: ~/.local/state/reeve)"),
      ("REEVE_CONNECT_TIMEOUT", "Default of --connect-timeout"),
      ("REEVE_JOIN", "Default of `reeve agent --join`"),
      ("REEVE_STORE", "Default of --store"),
      ("REEVE_SPAWN", "Default of `reeve agent --supervisor`"),
      ("XDG_CONFIG_HOME", "Replaces ~/.config, with logins and config.yaml"),
      ("XDG_STATE_HOME", "Replaces ~/.local/state"),
      ("NO_COLOR", "Turns colours off"),
    ],
    note: """
      A command takes its cluster from the first of these: --cluster,
      REEVE_TOKEN_FILE, REEVE_CLUSTER, the task that it runs in, REEVE_DATA,
      your default cluster, the cluster on this machine.
      """
  )
}
