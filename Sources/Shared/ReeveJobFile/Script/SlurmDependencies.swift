package import ReeveModel

/// The value of `--dependency`.
package struct SlurmDependencies: Hashable, Sendable {
  package var targets: [ExternalDependency] = []
  package var isSingleton = false

  package init() {}

  /// Adds the dependencies to the job of a script.
  package func apply(to job: inout JobSpec) {
    job.externalDependencies += targets
    job.isSingleton = isSingleton
  }
}

extension SlurmArgument {
  private static let kinds: [Substring: DependencyKind] = [
    "after": DependencyKind(.started), "afterany": DependencyKind(.ended),
    "afterok": DependencyKind(.succeeded),
    "afternotok": DependencyKind(.unsuccessful), "aftercorr": DependencyKind(.succeeded, isEach: true),
  ]

  /// Reads a list such as `afterok:1:2,singleton`. With `?` in place of the commas, one of its jobs suffices.
  package func dependencies() throws(Refusal) -> SlurmDependencies {
    let isAlternative = value.contains("?")
    var result = SlurmDependencies()
    for part in value.split(whereSeparator: { $0 == "," || $0 == "?" }) {
      if part == "singleton" {
        result.isSingleton = true
        continue
      }
      var words = part.split(separator: ":", omittingEmptySubsequences: false)
      if part.first?.isNumber == true { words.insert("afterany", at: 0) }
      guard words.count > 1, var kind = Self.kinds[words[0]] else {
        throw refusal(
          "unsupported dependency \(String(part).quoted)",
          hint: "use after:JOB, afterok:JOB, afternotok:JOB, afterany:JOB, aftercorr:JOB or singleton"
        )
      }
      kind.isAlternative = isAlternative
      for word in words.dropFirst() { result.targets.append(try dependency(on: word, kind)) }
    }
    guard !isAlternative || !value.contains(",") && !result.isSingleton else {
      throw refusal("\(value.quoted) combines ? with a comma or with singleton", hint: "use only one of them")
    }
    return result
  }

  private func dependency(on word: Substring, _ kind: DependencyKind) throws(Refusal) -> ExternalDependency {
    guard !word.contains("+") else {
      throw refusal(
        "the delay in \(String(word).quoted) isn't supported",
        hint: "use --begin, or sleep in the script"
      )
    }
    // Slurm writes task 3 of the array job 12 as 12_3, and all of its tasks as 12_*.
    let parts = word.dropLast(word.hasSuffix("_*") ? 2 : 0).split(
      separator: "_",
      maxSplits: 1,
      omittingEmptySubsequences: false
    )
    let numbers = parts.compactMap { UInt64($0)?.description }
    var kind = kind
    // Slurm has no chosen IDs, so an unknown one is a mistake.
    kind.followsSlurm = numbers.count == parts.count
    let job = JobID(kind.followsSlurm ? numbers.joined(separator: ".") : String(word))
    do throws(Refusal) { try job.validate() } catch { throw refusal(error.message, hint: error.hint) }
    return ExternalDependency(entry: 0, job: job, kind)
  }
}
