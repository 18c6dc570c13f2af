import ReeveModel

extension TaskOptions {
  /// The directory and the variables that tasks take over from this process.
  ///
  /// `choice` applies unless `--env-all` is given.
  func submitterContext(_ choice: VariableChoice = .usual) throws -> SubmitterContext {
    if sandbox, directory != nil { throw UsageError.conflict("--sandbox", "--directory") }
    let choice = envAll ? .all : choice
    return try .ofProcess(choice, besides: environment, directory: directory, sandbox: sandbox)
  }
}
