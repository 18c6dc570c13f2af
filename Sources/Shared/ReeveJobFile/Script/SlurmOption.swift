/// The known options of `sbatch`, by their long names.
enum SlurmOption: String, CaseIterable {
  case jobName = "job-name"
  case time, array, dependency, begin, hold, export, requeue
  case noRequeue = "no-requeue"
  case signal, chdir, nice, output, error
  case openMode = "open-mode"
  // The following options describe the nodes, processes and resources of the script.
  case nodes, ntasks
  case ntasksPerNode = "ntasks-per-node"
  case cpusPerTask = "cpus-per-task"
  case cpusPerGPU = "cpus-per-gpu"
  case mem
  case memPerCPU = "mem-per-cpu"
  case memPerGPU = "mem-per-gpu"
  case tmp, gres, gpus
  case gpusPerNode = "gpus-per-node"
  case gpusPerTask = "gpus-per-task"
  case licenses, constraint, nodelist, exclude, exclusive, switches
  // The following options are ignored with a notice.
  case partition, account, qos, reservation, clusters, wckey, comment
  case mailType = "mail-type"
  case mailUser = "mail-user"
  case hint, distribution, contiguous
  case memBind = "mem-bind"
  case gpuBind = "gpu-bind"
  case gresFlags = "gres-flags"
  case extraNodeInfo = "extra-node-info"
  case socketsPerNode = "sockets-per-node"
  case coresPerSocket = "cores-per-socket"
  case threadsPerCore = "threads-per-core"
  case ntasksPerSocket = "ntasks-per-socket"
  case ntasksPerCore = "ntasks-per-core"
  case profile
  case acctgFreq = "acctg-freq"
  case ignorePBS = "ignore-pbs"
  case getUserEnv = "get-user-env"
  case propagate, oversubscribe
  case timeMin = "time-min"
  case killOnInvalidDep = "kill-on-invalid-dep"
  // The following options are refused, and the message says what to do.
  case input, wait
  case testOnly = "test-only"
  case burstBuffer = "bb"

  enum Arity { case none, optional, one }

  var arity: Arity {
    switch self {
    case .requeue, .noRequeue, .hold, .contiguous, .ignorePBS, .wait, .testOnly: .none
    case .nice, .exclusive, .getUserEnv, .oversubscribe: .optional
    default: .one
    }
  }

  private static let shortNames: [Character: SlurmOption] = [
    "A": .account, "a": .array, "B": .extraNodeInfo, "b": .begin, "C": .constraint, "c": .cpusPerTask,
    "D": .chdir, "d": .dependency, "e": .error, "G": .gpus, "H": .hold, "i": .input, "J": .jobName,
    "L": .licenses, "M": .clusters, "m": .distribution, "N": .nodes, "n": .ntasks, "o": .output,
    "p": .partition, "q": .qos, "s": .oversubscribe, "t": .time, "W": .wait, "w": .nodelist, "x": .exclude,
  ]

  init?(short: Character) {
    guard let option = Self.shortNames[short] else { return nil }
    self = option
  }

  /// Other names that `sbatch` also accepts.
  private static let aliases: [String: SlurmOption] = ["tasks-per-node": .ntasksPerNode]

  /// Finds an option by its name, or by a beginning that no other option has.
  init?(name: String) {
    if let option = SlurmOption(rawValue: name) ?? Self.aliases[name] {
      self = option
      return
    }
    let allOptions = Self.allCases.map { ($0.rawValue, $0) } + Self.aliases.map { ($0.key, $0.value) }
    let matchingOptions = allOptions.filter { $0.0.hasPrefix(name) }
    guard !name.isEmpty, matchingOptions.count == 1 else { return nil }
    self = matchingOptions[0].1
  }

  /// The reason why the option is ignored. `nil`: the option is read or refused.
  var reasonToIgnore: String? {
    switch self {
    case .mailType, .mailUser: "Reeve sends no mail"
    case .account: "choose the share of a team with `#REEVE --role`"
    case .partition, .qos, .reservation, .clusters, .wckey: "Reeve has no such feature"
    case .comment: "give the job a label instead"
    case .distribution: "srun numbers the processes node by node"
    case .contiguous: "Reeve uses as few racks as possible"
    case .hint, .memBind, .gpuBind, .gresFlags, .extraNodeInfo,
      .socketsPerNode, .coresPerSocket, .threadsPerCore, .ntasksPerSocket, .ntasksPerCore:
      "Reeve lets the kernel choose the CPUs"
    case .profile, .acctgFreq: "Reeve always measures a task's usage"
    case .ignorePBS, .getUserEnv, .propagate, .oversubscribe, .timeMin: "it has no effect here"
    case .killOnInvalidDep: "Reeve always ends jobs that can no longer start"
    default: nil
    }
  }

  /// The alternative to an option that is rejected. `nil`: the option is accepted.
  var replacement: String? {
    switch self {
    case .input: "use `reeve submit --stdin FILE` instead"
    case .wait: "use `reeve submit --wait` instead"
    case .testOnly: "use `reeve submit --dry-run` instead"
    case .burstBuffer: "copy the files in the script instead"
    default: nil
    }
  }
}
