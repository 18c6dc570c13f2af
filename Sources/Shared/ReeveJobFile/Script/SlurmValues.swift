package import ReeveModel

extension SlurmArgument {
  /// Reads a time limit. `nil`: no limit.
  ///
  /// The forms are minutes, `MM:SS`, `HH:MM:SS`, `D-HH`, `D-HH:MM` and `D-HH:MM:SS`.
  package func time() throws(Refusal) -> TimeSpan? {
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

  package func begin() throws(Refusal) -> WallTime {
    try parsed { () throws(Refusal) in try BeginTime.parse(value, field: "") }
  }

  /// Checks the indices of an array. Reeve and Slurm write them in the same way, but Slurm also allows brackets.
  func array() throws(Refusal) -> String {
    let indices = value.hasPrefix("[") ? value.filter { $0 != "[" && $0 != "]" } : value
    _ = try parsed { () throws(Refusal) in try TaskArray.parse(indices, field: "") }
    return indices
  }
}
