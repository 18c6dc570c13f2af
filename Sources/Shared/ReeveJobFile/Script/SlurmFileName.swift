import ReeveModel

/// The file name of `--output` or `--error`, in which Slurm replaces patterns such as `%j`.
package struct SlurmFileName: Hashable, Sendable {
  private enum Part: Hashable, Sendable {
    case text(String)
    /// The letter after a `%`.
    case pattern(Character)
  }

  private var parts: [Part] = []

  /// - Throws: the reason why Reeve can't use the name.
  init(_ name: String, of directive: SlurmArgument) throws(Refusal) {
    var unparsed = name[...]
    while let percent = unparsed.firstIndex(of: "%") {
      parts.append(.text(String(unparsed[..<percent])))
      unparsed = unparsed[unparsed.index(after: percent)...]
      guard let letter = unparsed.popFirst() else {
        throw directive.refusal("\(name.quoted) ends with %", hint: "use %% for a percent sign")
      }
      guard !letter.isNumber else {
        throw directive.refusal(
          "padded numbers in \(name.quoted) aren't supported",
          hint: "use %a instead of %4a, for example"
        )
      }
      guard "%AaJjNnstux".contains(letter) else {
        throw directive.refusal(
          "unknown pattern %\(letter) in \(name.quoted)",
          hint: "use %j, %A, %a, %x, %u or %N"
        )
      }
      parts.append(.pattern(letter))
    }
    parts.append(.text(String(unparsed)))
  }

  /// Whether all tasks of an array would write to this file.
  package var isSharedByArray: Bool {
    !parts.contains { ["j", "J", "a"].map(Part.pattern).contains($0) }
  }

  /// Returns the name with Reeve's placeholders.
  package func path(jobName: String, user: String, isArray: Bool) -> String {
    parts.map { part in
      switch part {
      case .text(let text): text
      case .pattern("A"): "%{job}"
      // In Slurm, each task of an array has a job ID.
      case .pattern("j"), .pattern("J"): isArray ? "%{job}.%{index}" : "%{job}"
      // Slurm writes this number if there is no array.
      case .pattern("a"): isArray ? "%{index}" : "\(UInt32.max - 1)"
      case .pattern("N"): "%{node}"
      case .pattern("x"): jobName
      case .pattern("u"): user
      case .pattern("s"): "batch"
      case .pattern("%"): "%"
      // The number of the node or the process within the job.
      case .pattern: "0"
      }
    }.joined()
  }
}
