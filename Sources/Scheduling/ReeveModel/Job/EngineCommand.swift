/// A task that starts a container by itself, with a command such as `docker run`.
///
/// The engine starts that container outside the task's cgroup, so Reeve can neither limit nor stop it.
package struct EngineCommand: Hashable, Sendable {
  /// `docker` or `podman`.
  package let engine: String

  private static let engines: Set<Substring> = ["docker", "podman"]
  private static let shells: Set<Substring> = ["sh", "bash", "dash", "zsh"]
  /// Words that can stand before a command.
  private static let prefixes: Set<Substring> = [
    "sudo", "exec", "env", "time", "nohup", "then", "do", "else",
  ]
  /// Entries of a job that are checked. Large jobs repeat a few commands, and must be submitted fast.
  private static let entriesMax = 100

  /// Finds the first such command in a job, also within shell commands and scripts. `nil`: there is none.
  package init?(in job: JobSpec) {
    let singleEntries = (0..<min(job.entryCount, Self.entriesMax)).lazy.filter {
      job.templates[Int(job.taskTemplates[$0])].container == nil
    }
    guard let engine = singleEntries.compactMap({ Self.engine(of: job.command($0)) }).first else {
      return nil
    }
    self.engine = String(engine)
  }

  private static func engine(of command: [String]) -> Substring? {
    guard let program = command.first, shells.contains(name(of: program[...])) else {
      return engine(ofWords: command.map { $0[...] })
    }
    let lines = command.dropFirst().flatMap { $0.split(separator: "\n") }
    let commands = lines.flatMap { $0.prefix { $0 != "#" }.split { ";&|(".contains($0) } }
    return commands.lazy.compactMap { engine(ofWords: $0.split(whereSeparator: \.isWhitespace)) }.first
  }

  private static func engine(ofWords commandWords: [Substring]) -> Substring? {
    let words = commandWords.drop { prefixes.contains($0) || $0.contains("=") }
    guard let program = words.first.map(name), engines.contains(program) else { return nil }
    return words.dropFirst().first { $0 != "container" && !$0.hasPrefix("-") } == "run" ? program : nil
  }

  private static func name(of path: Substring) -> Substring { path.split(separator: "/").last ?? path }
}
