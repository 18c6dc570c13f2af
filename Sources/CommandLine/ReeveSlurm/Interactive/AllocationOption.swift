import ReeveJobFile

/// An option of `srun` or `salloc`: one of the command itself, or one of `sbatch` that describes the job.
struct AllocationOption<Specific: GetoptOption>: GetoptOption {
  let rawValue: String

  static var allCases: [Self] {
    let ofScripts = [
      "--array", "--error", "--input", "--open-mode", "--output", "--parsable", "--requeue", "--test-only",
      "--wait", "--wrap",
    ]
    let excluded = Set(Specific.allCases.flatMap(\.spellings) + ofScripts)
    let ofJobs = SlurmOption.allCases.filter { excluded.isDisjoint(with: $0.spellings) }
    return (Specific.allCases.map(\.rawValue) + ofJobs.map(\.rawValue)).map { Self(rawValue: $0) }
  }

  static func specific(_ option: Specific) -> Self { Self(rawValue: option.rawValue) }

  var describesJob: Bool { Specific(rawValue: rawValue) == nil }
}

extension GetoptArguments {
  /// Writes some options again. Their names are complete, because a short form may be ambiguous for the next reader.
  func words(where isWanted: (Option) -> Bool) -> [String] {
    entries.filter { isWanted($0.option) }.flatMap { entry -> [String] in
      let name = entry.option.spellings.sorted().first { $0.hasPrefix(entry.spelling) } ?? entry.spelling
      if entry.option.needsValue { return [name, entry.value] }
      return [name.hasPrefix("--") && !entry.value.isEmpty ? "\(name)=\(entry.value)" : name + entry.value]
    }
  }
}
