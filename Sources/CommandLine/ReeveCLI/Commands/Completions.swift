import ArgumentParser
import ReeveModel

struct Completions: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "completions",
    abstract: "Print a shell completion script",
    discussion: """
      Examples:
        source <(reeve completions bash)
        reeve completions zsh > "${fpath[1]}/_reeve"
        reeve completions fish > ~/.config/fish/completions/reeve.fish

      The script also completes the names of jobs, nodes and clusters.
      """
  )

  enum Shell: String, ExpressibleByArgument, CaseIterable { case bash, zsh, fish }

  @Argument(help: "Your shell") var shell: Shell

  func run() throws {
    guard let shell = CompletionShell(rawValue: shell.rawValue) else {
      throw UsageError("unknown shell \(shell.rawValue.quoted)", hint: "use bash, zsh or fish")
    }
    StandardOutput.write(Reeve.completionScript(for: shell) + "\n")
  }
}

/// Names that the cluster completes. The shell requests them when the user presses Tab, for at most 2 s.
extension CompletionKind {
  static let jobs = CompletionKind.shellCommand(
    "echo last; timeout 2 reeve ps --all --limit 200 -o name 2>/dev/null"
  )
  static let clusters = CompletionKind.shellCommand("reeve clusters -o name 2>/dev/null")
  static let nodes = CompletionKind.shellCommand("timeout 2 reeve nodes -o name 2>/dev/null")
}
