extension TaskKey {
  /// Finds the key for a word of other schedulers. Case, `-` and `_` are ignored. `nil`: the word isn't known.
  init?(foreignWord word: String) {
    switch word.lowercased().filter({ $0 != "_" && $0 != "-" }) {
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
