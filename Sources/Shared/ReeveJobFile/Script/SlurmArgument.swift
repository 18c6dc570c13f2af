package import ReeveModel

/// An option of Slurm with its value.
package struct SlurmArgument: Sendable {
  package let option: SlurmOption
  /// The option as it was written, for messages, such as `--mem` or `-c`.
  package let spelling: String
  package let value: String
  /// The number of its `#SBATCH` line. `nil`: it isn't from a script.
  let line: Int?

  package init(_ option: SlurmOption, spelling: String, value: String, line: Int? = nil) {
    self.option = option
    self.spelling = spelling
    self.value = value
    self.line = line
  }

  package func refusal(_ message: String, hint: String = "") -> Refusal {
    let place = line.map { "line \($0): #SBATCH " } ?? ""
    return Refusal(.invalid, "\(place)\(spelling): \(message)", hint: hint)
  }

  /// A message about the option, which `text` continues.
  package func notice(_ text: String) -> String {
    (line.map { "line \($0): " } ?? "") + "\(spelling) \(text)"
  }
}

extension GetoptArguments<SlurmOption> {
  package func slurmArguments(line: Int? = nil) -> [SlurmArgument] {
    entries.map { SlurmArgument($0.option, spelling: $0.spelling, value: $0.value, line: line) }
  }
}

/// A word of a `#SBATCH` line that is no valid option.
package enum DirectiveError: Error {
  case option(GetoptError, line: Int)
  case operand(String, line: Int)

  package var refusal: Refusal {
    switch self {
    case .option(let error, let line):
      let names = SlurmOption.allCases.flatMap(\.spellings)
      let isMisspelled = error.spelling.count > 2 && !names.contains(error.spelling)
      let hint =
        (isMisspelled ? suggestion(for: error.spelling, among: names) : nil) ?? "correct or remove it"
      return Refusal(.unknownKey, "line \(line): #SBATCH: \(error.message)", hint: hint)
    case .operand(let word, let line) where word == "hetjob" || word == "packjob":
      return Refusal(
        .invalid,
        "line \(line): #SBATCH \(word): heterogeneous jobs aren't supported",
        hint: "submit one script for each part"
      )
    case .operand(let word, let line):
      return Refusal(.unknownKey, "line \(line): #SBATCH \(word.quoted) isn't an option")
    }
  }
}

extension ScriptDirectives {
  /// The options of all `#SBATCH` lines.
  package func slurmArguments() throws(DirectiveError) -> [SlurmArgument] {
    var arguments: [SlurmArgument] = []
    for words in slurmLines {
      let parsed: GetoptArguments<SlurmOption>
      // A template may leave out the last value, which then is empty.
      do throws(GetoptError) { parsed = try GetoptArguments(words.value + [""]) } catch {
        throw .option(error, line: words.line)
      }
      if let word = parsed.operands.first(where: { !$0.isEmpty }) { throw .operand(word, line: words.line) }
      arguments += parsed.slurmArguments(line: words.line)
    }
    return arguments
  }

  /// The request of the `#SBATCH` lines alone.
  package func slurmRequest() throws(Refusal) -> SlurmRequest {
    let arguments: [SlurmArgument]
    do throws(DirectiveError) { arguments = try slurmArguments() } catch { throw error.refusal }
    var request = SlurmRequest()
    for argument in arguments { try request.read(argument) }
    try request.allocation.complete()
    return request
  }
}
