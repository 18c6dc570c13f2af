import ReeveConsole
import ReeveJobFile

/// One of Slurm's commands. `--help`, `--usage`, `--version` and `-V` need no option.
protocol SlurmCommand: Sendable {
  associatedtype Option: GetoptOption

  /// The words after the command's name in its help, such as `[OPTIONS] JOB...`.
  static var usage: String { get }
  /// Whether the operands are a program and its arguments. Invalid options then have the exit status 255.
  static var startsProgram: Bool { get }

  /// The variables that set an option, unless the command line has it.
  static var optionsByVariable: KeyValuePairs<String, Option> { get }

  /// - Returns: the exit status.
  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32

  /// Lets another program take over before the options are read.
  static func delegate(_ words: [String]) throws
}

extension SlurmCommand {
  static var startsProgram: Bool { false }
  static var optionsByVariable: KeyValuePairs<String, Option> { [:] }

  static func delegate(_ words: [String]) {}

  static func run(words: [String]) async throws -> Int32 {
    try delegate(words)
    var arguments: GetoptArguments<Option>
    do throws(GetoptError) { arguments = try GetoptArguments(words, stopsAtOperand: startsProgram) } catch {
      switch error.spelling {
      case "--version", "-V": StandardOutput.line("slurm \(SlurmProgram.version)")
      case "--help", "--usage", "-h": StandardOutput.write(help)
      default: throw SlurmError(error, status: startsProgram ? SlurmError.optionStatus : 1)
      }
      return 0
    }
    for (name, option) in optionsByVariable {
      guard let value = try ProcessEnvironment.value(of: name), !value.isEmpty else { continue }
      if option.needsValue || !value.meansOff {
        arguments.setDefault(value, of: option, spelling: name)
      }
    }
    return try await run(arguments, on: SlurmCluster())
  }

  private static var help: String {
    let options = Option.allCases.map { option in
      let value = option.needsValue ? " VALUE" : option.allowsValue ? " [=VALUE]" : ""
      return "  \(option.spellings.joined(separator: ", "))\(value)\n"
    }
    return """
      Usage: \(SlurmProgram.name) \(usage)

      This command is part of Reeve. See "Coming from Slurm" in its manual.

      Options:
      \(options.sorted().joined())
      """
  }
}

extension String {
  /// Whether this value of a variable turns an option without a value off.
  var meansOff: Bool { ["0", "false", "no"].contains(lowercased()) }
}
