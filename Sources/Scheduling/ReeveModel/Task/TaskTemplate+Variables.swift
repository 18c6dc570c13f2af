// Tells the variables of the user from those of Reeve, of a terminal, and of a machine.
extension TaskTemplate {
  /// The beginnings of inherited variables that describe the programs of a machine. They would break an image.
  package static let machinePrefixes = [
    "PATH=", "MANPATH=", "SHELL=", "BASH_ENV=", "LD_", "XDG_", "SSL_CERT_", "PYTHON", "CONDA",
    "VIRTUAL_ENV", "PERL5LIB=", "R_LIBS", "R_HOME=", "JAVA_HOME=", "NODE_PATH=",
  ]
  /// Variables that describe a terminal or a login, or that the node replaces. `--env-all` passes those on, too.
  private static let sessionNames: Set = [
    "_", "COLORTERM", "COLUMNS", "CUDA_VISIBLE_DEVICES", "DISPLAY", "GPG_TTY", "HISTFILE", "HOSTNAME",
    "KRB5CCNAME",
    "LINES", "LS_COLORS", "MAIL", "MOTD_SHOWN", "OLDPWD", "PWD", "SHLVL", "STY", "TERM", "TMPDIR", "WINDOW",
    "WINDOWID",
    "XAUTHORITY",
  ]
  private static let sessionPrefixes = [
    "DBUS_", "GNOME_TERMINAL_", "LC_TERMINAL", "REEVE_", "SSH_", "TERM_", "TMUX", "VSCODE_", "XDG_SESSION_",
  ]

  package var isForSlurm: Bool { environment.contains { $0.name == SlurmVariable.jobID.rawValue } }

  /// `environment` without the variables that Reeve has generated.
  package var chosenEnvironment: [Variable] {
    isForSlurm ? environment.filter { !SlurmVariable.describesJob($0.name) } : environment
  }

  /// The inherited variables that reach the task and can change its result.
  package var effectiveInheritance: [Variable] {
    let replaced = Set(environment.map(\.name) + secrets)
    let prefixes = hasImage ? Self.sessionPrefixes + Self.machinePrefixes : Self.sessionPrefixes
    return inheritedEnvironment.filter {
      !replaced.contains($0.name) && !Self.sessionNames.contains($0.name)
        && !prefixes.contains(where: ($0.name + "=").hasPrefix)
    }
  }

  /// Whether the user has chosen the start directory. Clients pass on `PWD` if they have filled in their own.
  package var namesDirectory: Bool {
    guard let directory, !directory.isEmpty else { return false }
    return !inheritedEnvironment.contains { $0.name == "PWD" && $0.value == directory }
  }
}
