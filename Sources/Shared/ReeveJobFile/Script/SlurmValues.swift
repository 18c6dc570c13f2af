package import ReeveModel

/// A dependency on a job, such as `afterok:ID`.
package struct SlurmDependency: Hashable, Sendable {
  package var kind: DependencyKind
  package var job: JobID
}

extension SlurmArgument {
  /// Reads a time limit. `nil`: no limit.
  ///
  /// The forms are minutes, `MM:SS`, `HH:MM:SS`, `D-HH`, `D-HH:MM` and `D-HH:MM:SS`.
  func time() throws(Refusal) -> TimeSpan? {
    if ["-1", "infinite", "unlimited"].contains(value.lowercased()) { return nil }
    let days = value.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
    let clock = (days.last ?? "").split(separator: ":", omittingEmptySubsequences: false)
    let scales: [Int64]? =
      switch (days.count, clock.count) {
      case (1, 1): [60]
      case (1, 2): [60, 1]
      case (_, 1): [3_600]
      case (2, 2): [3_600, 60]
      case (_, 3): [3_600, 60, 1]
      default: nil
      }
    guard let scales else { throw noTime() }
    var seconds: Int64 = 0
    let parts = days.dropLast().map { ($0, Int64(86_400)) } + zip(clock, scales)
    for (part, scale) in parts {
      guard !part.isEmpty, let amount = Self.wholeNumber(part) else { throw noTime() }
      let (product, overflow) = amount.multipliedReportingOverflow(by: scale)
      guard !overflow, product <= Limits.timeLimit.microseconds / 1_000_000 else {
        throw refusal(
          "time limit \(value.quoted) is longer than ten years",
          hint: "leave it out for no limit"
        )
      }
      seconds += product
    }
    return seconds > 0 ? .seconds(seconds) : nil
  }

  private func noTime() -> Refusal {
    refusal(
      "invalid time \(value.quoted)",
      hint: "use minutes, such as 90, or a form such as 1:30:00 or 2-12:00:00"
    )
  }

  func begin() throws(Refusal) -> WallTime {
    try parsed { () throws(Refusal) in try BeginTime.parse(value, field: "") }
  }

  /// Checks the indices of an array. Reeve and Slurm write them in the same way, but Slurm also allows brackets.
  func array() throws(Refusal) -> String {
    let indices = value.hasPrefix("[") ? value.filter { $0 != "[" && $0 != "]" } : value
    _ = try parsed { () throws(Refusal) in try TaskArray.parse(indices, field: "") }
    return indices
  }

  private static let kinds: [String: DependencyKind] = [
    "afterany": DependencyKind(.ended), "afterok": DependencyKind(.succeeded),
    "afternotok": DependencyKind(.failed), "aftercorr": DependencyKind(.succeeded, isEach: true),
  ]

  /// Reads dependencies of the form `afterok:ID[:ID…][,afterany:ID…]`.
  func dependencies() throws(Refusal) -> [SlurmDependency] {
    var parsedDependencies: [SlurmDependency] = []
    for part in value.split(separator: ",", omittingEmptySubsequences: false) {
      let words = part.split(separator: ":", omittingEmptySubsequences: false)
      guard let first = words.first, words.count > 1,
        let kind = Self.kinds[String(first)]
      else {
        throw refusal(
          "unsupported dependency \(String(part).quoted)",
          hint: "use a comma-separated list of afterok:JOB, afternotok:JOB, afterany:JOB or aftercorr:JOB"
        )
      }
      for word in words.dropFirst() {
        // Slurm writes task 3 of the array job 12 as 12_3.
        let parts = word.split(separator: "_", omittingEmptySubsequences: false)
        let isTask = parts.count == 2 && parts.allSatisfy { UInt64($0) != nil }
        let job = JobID(isTask ? parts.joined(separator: ".") : String(word))
        do throws(Refusal) { try job.validate() } catch { throw refusal(error.message, hint: error.hint) }
        parsedDependencies.append(SlurmDependency(kind: kind, job: job))
      }
    }
    return parsedDependencies
  }
}
