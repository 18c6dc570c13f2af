import ReeveModel

/// Reads the options of `#SBATCH` lines.
extension ScriptDirectives {
  mutating func readSlurm(_ words: [String], line: Int) throws(Refusal) {
    for directive in try SlurmArgument.all(in: words, line: line) {
      if let reason = directive.option.reasonToIgnore {
        addNote(line, "\(directive.spelling) is ignored: \(reason)")
      } else if let hint = directive.option.replacement {
        throw directive.refusal("not supported in a script", hint: hint)
      } else if try !allocation.read(directive) {
        try applyOption(directive)
      }
    }
  }

  private mutating func applyOption(_ directive: SlurmArgument) throws(Refusal) {
    let line = directive.line
    switch directive.option {
    case .jobName: name = .init(line: line, value: directive.value)
    case .tmp: disk = .init(line: line, value: try directive.memory())
    case .time: time = .init(line: line, value: try directive.time())
    case .begin: begin = .init(line: line, value: try directive.begin())
    case .array: array = .init(line: line, value: try directive.array())
    case .dependency: dependencies = try directive.dependencies().map { .init(line: line, value: $0) }
    case .hold: isHeld = true
    case .switches:
      sameRack = directive.value == "1"
      if !sameRack {
        addNote(line, "--switches is ignored unless it is 1: Reeve uses as few racks as possible")
      }
    case .export: exports = .init(line: line, value: try directive.exports())
    case .requeue: onNodeLoss = .init(line: line, value: .requeue)
    case .noRequeue: onNodeLoss = .init(line: line, value: .fail)
    case .signal:
      let (text, signal) = try directive.warning()
      warning = .init(line: line, value: text)
      stepSignal = directive.value.hasPrefix("B:") ? nil : signal
    case .chdir: directory = .init(line: line, value: directive.value)
    case .nice: priority = .init(line: line, value: try directive.priorityOfNice())
    case .output: output = .init(line: line, value: try SlurmFileName(directive.value, of: directive))
    case .error: error = .init(line: line, value: try SlurmFileName(directive.value, of: directive))
    case .openMode: appendsOutput = .init(line: line, value: try directive.isAppending())
    default: preconditionFailure("no one reads \(directive.option)")
    }
  }
}

/// The value of `--export`: the variables that a script gets from its submitter, and its own.
package struct SlurmExports: Hashable, Sendable {
  package var exportsAll: Bool
  /// Entries of the form `NAME` or `NAME=VALUE`.
  package var names: [String]
}

extension SlurmArgument {
  fileprivate func isAppending() throws(Refusal) -> Bool {
    switch value {
    case "append", "a": true
    case "truncate", "t": false
    default: throw refusal("invalid mode \(value.quoted)", hint: "use append or truncate")
    }
  }

  fileprivate func priorityOfNice() throws(Refusal) -> Int32 {
    // Slurm uses 100 if there is no value.
    let text = value.isEmpty ? "100" : value
    guard let nice = Int32(text), Limits.priority.contains(nice) else {
      throw refusal(
        "\(text.quoted) is out of range",
        hint: "use \(Limits.priority.lowerBound) to \(Limits.priority.upperBound)"
      )
    }
    return -nice
  }

  /// Reads `[{R|B}:]SIGNAL[@SECONDS]`.
  /// - Returns: the value of `--warn`, and the name of its signal.
  fileprivate func warning() throws(Refusal) -> (text: String, signal: String) {
    let signal = value.hasPrefix("B:") || value.hasPrefix("R:") ? value.dropFirst(2) : value[...]
    // Slurm sends the signal a minute before the time limit if there is no time.
    let warning = signal.contains("@") ? "\(signal)s" : "\(signal)@60s"
    do throws(Refusal) { return (warning, try TimeWarning.parse(warning, field: "").signalName) } catch {
      let signalList = TimeWarning.signals.map(\.name).joined(separator: ", ")
      throw refusal(
        "invalid signal \(value.quoted)",
        hint: "use a form such as USR1@60; signals: \(signalList)"
      )
    }
  }

  fileprivate func exports() throws(Refusal) -> SlurmExports {
    var exports = SlurmExports(exportsAll: false, names: [])
    for part in value.split(separator: ",") {
      switch part {
      case "ALL": exports.exportsAll = true
      case "NONE", "NIL": break
      default:
        guard part.first != "=" else {
          throw refusal("\(String(part).quoted) has no name", hint: "use NAME=VALUE")
        }
        exports.names.append(String(part))
      }
    }
    return exports
  }
}
