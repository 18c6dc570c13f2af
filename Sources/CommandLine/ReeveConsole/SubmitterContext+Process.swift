import Glibc
import ReeveClient
package import ReeveModel

/// The variables that tasks take over from this process, besides those of `--env`.
package enum VariableChoice {
  /// Those that programs need to find their parts, and the locale.
  case usual
  case all
  /// All but those of an enclosing job, because a script for Slurm gets its own.
  case allButSlurm
  case none

  func includes(_ name: String) -> Bool {
    switch self {
    case .usual: SubmitterContext.isUsual(variable: name)
    // A task has its own variables of Reeve.
    case .all: !name.hasPrefix("REEVE_")
    case .allButSlurm: !name.hasPrefix("REEVE_") && !SlurmVariable.describesJob(name)
    case .none: false
    }
  }
}

extension SubmitterContext {
  /// Describes this process for a task that has its own `environment` (`NAME` or `NAME=VALUE`) and `directory`.
  package static func ofProcess(
    _ choice: VariableChoice,
    besides environment: [String],
    directory: String?,
    sandbox: Bool = false
  ) throws -> SubmitterContext {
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

  /// The absolute path of a file that this process names.
  package static func absolutePath(_ path: String) throws -> String {
    path.hasPrefix("/") ? path : "\(try currentDirectory())/\(path)"
  }

  /// The current directory of this process.
  package static func currentDirectory() throws -> String {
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

/// Converts a path from the system, and rejects it if it isn't UTF-8.
package func pathText(_ path: UnsafePointer<CChar>) throws(UsageError) -> String {
  let bytes = UnsafeRawBufferPointer(start: path, count: strlen(path))
  if let text = String(validating: bytes, as: UTF8.self) { return text }
  throw UsageError(
    "the path \(ForeignText(bytes).quoted) isn't UTF-8",
    hint: "rename the directory, or choose another one"
  )
}
