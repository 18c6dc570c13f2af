import Glibc
import ReeveClient
import ReeveModel

/// The variables that tasks take over from this process, besides those of `--env`.
enum VariableChoice {
  /// Those that programs need to find their parts, and the locale.
  case usual
  case all
  /// All but those of Slurm, because a script for Slurm gets its own.
  case allButSlurm
  case none

  func includes(_ name: String) -> Bool {
    switch self {
    case .usual: SubmitterContext.isUsual(variable: name)
    // A task has its own variables of Reeve.
    case .all: !name.hasPrefix("REEVE_")
    case .allButSlurm: !name.hasPrefix("REEVE_") && !name.hasPrefix("SLURM_")
    case .none: false
    }
  }
}

extension TaskOptions {
  /// The directory and the variables that tasks take over from this process.
  ///
  /// `choice` applies unless `--env-all` is given.
  func submitterContext(_ choice: VariableChoice = .usual) throws -> SubmitterContext {
    if sandbox, directory != nil { throw UsageError.conflict("--sandbox", "--directory") }
    let choice = envAll ? .all : choice
    let explicitNames = Set(environment.map { String($0.prefix { $0 != "=" }) })
    let variables = GeneratedVariables.removing(
      getenv(GeneratedVariables.listName).map { String(cString: $0) },
      from: try ProcessEnvironment.all { choice.includes($0) && !explicitNames.contains($0) }
    )
    // Tasks that start elsewhere can do without the current directory.
    let needsDirectory = !sandbox && directory?.hasPrefix("/") != true
    return SubmitterContext(
      directory: needsDirectory ? try Self.currentDirectory() : try? Self.currentDirectory(),
      prefersSandbox: sandbox,
      environment: variables.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }.sorted {
        $0.name < $1.name
      },
      umask: currentUmask()
    )
  }

  /// The current directory of this process.
  static func currentDirectory() throws -> String {
    guard let path = getcwd(nil, 0) else {
      throw UsageError(
        "can't use the current directory: \(String(cString: strerror(errno)))",
        hint: "change to another directory"
      )
    }
    defer { free(path) }
    return try pathText(path)
  }
}
