extension TaskKey {
  /// The option of `reeve submit` for the name of a setting in job files or Python. `nil`: the word isn't known.
  package static func option(spelled word: String) -> String? {
    isMemoryMax(word) ? "memory-max" : Self(foreignWord: word)?.optionName
  }

  /// Whether a word means the setting that job files write as a part of `memory`.
  static func isMemoryMax(_ word: String) -> Bool { ["memorymax", "maxmemory"].contains(letters(of: word)) }

  private static func letters(of word: String) -> String {
    word.lowercased().filter { $0 != "_" && $0 != "-" }
  }

  private var optionName: String {
    switch self {
    case .warning: "warn"
    case .secrets, .inputs, .outputs, .labels, .constraints, .resources, .mounts: String(rawValue.dropLast())
    default: rawValue.map { $0.isUppercase ? "-" + $0.lowercased() : String($0) }.joined()
    }
  }

  /// Finds the key for its name as an option, in Python, or in other schedulers. Case, `-` and `_` are ignored.
  init?(foreignWord word: String) {
    let letters = Self.letters(of: word)
    if let key = Self.allCases.first(where: {
      [$0.rawValue, $0.optionName].map(Self.letters).contains(letters)
    }) {
      self = key
      return
    }
    switch letters {
    case "graceperiod": self = .grace
    case "begintime": self = .begin
    case "mem", "ram": self = .memory
    case "cores", "threads", "cpuspertask": self = .cpus
    case "cmd", "run", "script", "shell", "shellcommand": self = .command
    case "dependson", "dependencies", "deps", "needs": self = .after
    case "timelimit", "timeout", "walltime": self = .time
    case "cwd", "chdir", "dir", "workdir": self = .directory
    case "environment": self = .env
    case "gpu", "gres": self = .gpus
    case "name", "taskid": self = .id
    case "nnodes", "numnodes": self = .nodes
    case "ntaskspernode", "nprocpernode", "ranks": self = .perNode
    case "matrix", "sweep": self = .grid
    case "retry": self = .retries
    default: return nil
    }
  }
}
