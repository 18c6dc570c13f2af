import ReeveModel

/// The file name of `--output` or `--error`, in which Slurm replaces patterns such as `%j`.
package struct SlurmFileName: Hashable, Sendable {
  private enum Part: Hashable, Sendable {
    case text(String)
    /// The letter after a `%`, and the digits to which its number is padded.
    case pattern(Character, width: Int)
  }

  private var parts: [Part] = []

  /// - Throws: the reason why Reeve can't use the name.
  init(_ name: String, of directive: SlurmArgument) throws(Refusal) {
    var unparsed = name[...]
    while let percent = unparsed.firstIndex(of: "%") {
      parts.append(.text(String(unparsed[..<percent])))
      unparsed = unparsed[unparsed.index(after: percent)...]
      let digits = unparsed.prefix { $0.isASCII && $0.isNumber }
      unparsed = unparsed[digits.endIndex...]
      guard let letter = unparsed.popFirst() else {
        throw directive.refusal("\(name.quoted) ends with %", hint: "use %% for a percent sign")
      }
      guard "%AaJjNnstux".contains(letter) else {
        throw directive.refusal(
          "unknown pattern %\(letter) in \(name.quoted)",
          hint: "use %j, %A, %a, %x, %u or %N"
        )
      }
      parts.append(.pattern(letter, width: min(Int("0" + digits) ?? .max, Placeholders.widthMax)))
    }
    parts.append(.text(String(unparsed)))
  }

  /// Whether all tasks of an array would write to this file.
  package var isSharedByArray: Bool {
    !parts.contains { if case .pattern(let letter, _) = $0 { "jJa".contains(letter) } else { false } }
  }

  /// Returns the name with Reeve's placeholders.
  package func path(jobName: String, user: String, isArray: Bool) -> String {
    func number(_ name: String, _ width: Int) -> String { width > 1 ? "%{\(name):\(width)}" : "%{\(name)}" }
    return parts.map { part -> String in
      switch part {
      case .text(let text): text
      case .pattern("A", let width): number(SlurmVariable.arrayJobID.rawValue, width)
      case .pattern("j", let width), .pattern("J", let width): number(SlurmVariable.jobID.rawValue, width)
      // Slurm writes this number if there is no array.
      case .pattern("a", let width): isArray ? number("index", width) : "\(UInt32.max - 1)"
      case .pattern("N", _): "%{node}"
      case .pattern("x", _): Placeholders.escaping(jobName)
      case .pattern("u", _): user
      case .pattern("s", _): "batch"
      case .pattern("%", _): "%"
      // The number of the node or the process within the job.
      case .pattern(_, let width): String(repeating: "0", count: max(1, width))
      }
    }.joined()
  }
}
