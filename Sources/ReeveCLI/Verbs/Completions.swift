import ArgumentParser

struct Completions: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "completions",
    abstract: "Print a completion script for your shell",
    discussion: """
      bash: source <(reeve completions bash)
      zsh:  reeve completions zsh > "${fpath[1]}/_reeve"
      fish: reeve completions fish > ~/.config/fish/completions/reeve.fish

      Names of jobs and nodes come from the cluster that this shell finds.
      """
  )

  enum Shell: String, ExpressibleByArgument, CaseIterable { case bash, zsh, fish }

  @Argument(help: "Your shell") var shell: Shell

  func run() throws {
    guard let shell = CompletionShell(rawValue: shell.rawValue) else {
      throw UsageError("the completions of \(shell.rawValue) are not known.")
    }
    StandardOutput.write(Reeve.completionScript(for: shell) + "\n")
  }
}

/// Names that the cluster completes. The shell requests them when the user presses Tab, for at most 2 s.
extension CompletionKind {
  static let jobs = CompletionKind.shellCommand(
    "echo last; timeout 2 reeve ps --all --limit 200 -o name 2>/dev/null"
  )
  static let nodes = CompletionKind.shellCommand("timeout 2 reeve nodes -o name 2>/dev/null")
}
