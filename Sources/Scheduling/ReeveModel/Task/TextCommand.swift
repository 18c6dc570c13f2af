/// A command that a user gave as one text. It fails if one of its lines or a part of a pipe fails.
package enum TextCommand {
  /// The words before the text in a job.
  package static let shell = ["bash", "-eo", "pipefail", "-c", "--"]

  /// Bash would read `.bashrc` if the task has inherited `SSH_CLIENT`.
  private static let options = ["--norc"] + shell.dropFirst()
  private static let search =
    "for s in /bin/bash bash; do command -v $s >/dev/null && "
    + #"exec $s \#(options.joined(separator: " ")) "$@"; done; exec /bin/sh -ec -- "$@""#

  /// Lets a text command use `sh -e` if Bash is missing. Other commands stay as they are.
  ///
  /// `hasBash` says that the task is known to see `/bin/bash`, which saves the start of one shell.
  package static func resolve(_ command: [String], hasBash: Bool) -> [String] {
    guard command.starts(with: shell) else { return command }
    let start = hasBash ? ["/bin/bash"] + options : ["/bin/sh", "-c", search, "sh"]
    return start + command.dropFirst(shell.count)
  }
}
