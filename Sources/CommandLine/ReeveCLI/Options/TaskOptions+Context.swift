import ReeveModel

extension TaskOptions {
  /// The directory and the variables that tasks take over from this process.
  func submitterContext(_ choice: VariableChoice) throws -> SubmitterContext {
    if sandbox, directory != nil { throw UsageError.conflict("--sandbox", "--directory") }
    return try .ofProcess(choice, besides: environment, directory: directory, sandbox: sandbox)
  }

  /// The variables that a command inherits, unless it is a script for Slurm.
  var variableChoice: VariableChoice { envAll ? .all : .usual }
}
