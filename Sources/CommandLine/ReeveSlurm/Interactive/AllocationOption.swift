import ReeveJobFile

/// An option of `srun` or `salloc`: one of the command itself, or one of `sbatch` that describes the job.
struct AllocationOption<Specific: GetoptOption>: GetoptOption {
  let rawValue: String

  static var allCases: [Self] {
    let ofScripts = [
      "--array", "--error", "--input", "--open-mode", "--output", "--parsable", "--requeue", "--test-only", "--wait",
      "--wrap",
    ]
    let excluded = Set(Specific.allCases.flatMap(\.spellings) + ofScripts)
    let ofJobs = SlurmOption.allCases.filter { excluded.isDisjoint(with: $0.spellings) }
    return (Specific.allCases.map(\.rawValue) + ofJobs.map(\.rawValue)).map { Self(rawValue: $0) }
  }

  static func specific(_ option: Specific) -> Self { Self(rawValue: option.rawValue) }

  var describesJob: Bool { Specific(rawValue: rawValue) == nil }
}

extension GetoptArguments {
  /// Writes some options again, each as one word with its full name.
  func words(where isWanted: (Option) -> Bool) -> [String] {
    entries.filter { isWanted($0.option) }.map {
      $0.option.spellings[0] + ($0.value.isEmpty && !$0.option.needsValue ? "" : "=\($0.value)")
    }
  }
}
