import ReeveModel

/// The options of `sbatch` and of `#SBATCH` lines.
package enum SlurmOption: String, GetoptOption {
  case jobName = "job-name|J="
  case comment = "comment="
  case partition = "partition|p="
  case account = "account|A="
  case qos = "qos|q="
  case time = "time|t="
  case array = "array|a="
  case dependency = "dependency|d="
  case begin = "begin|b="
  case hold = "hold|H"
  case export = "export="
  case requeue
  case noRequeue = "no-requeue"
  case signal = "signal="
  case chdir = "chdir|D="
  case nice = "nice?"
  case input = "input|i="
  case output = "output|o="
  case error = "error|e="
  case openMode = "open-mode="
  case mailType = "mail-type="
  case mailUser = "mail-user="

  // The nodes, processes and resources of the job.
  case nodes = "nodes|N="
  case ntasks = "ntasks|n="
  case ntasksPerNode = "ntasks-per-node|tasks-per-node="
  case ntasksPerGPU = "ntasks-per-gpu="
  case cpusPerTask = "cpus-per-task|c="
  case cpusPerGPU = "cpus-per-gpu="
  case mincpus = "mincpus="
  case mem = "mem="
  case memPerCPU = "mem-per-cpu="
  case memPerGPU = "mem-per-gpu="
  case tmp = "tmp="
  case gres = "gres="
  case gpus = "gpus|G="
  case gpusPerNode = "gpus-per-node="
  case gpusPerTask = "gpus-per-task="
  case licenses = "licenses|L="
  case constraint = "constraint|C="
  case nodelist = "nodelist|w="
  case exclude = "exclude|x="
  case exclusive = "exclusive?"
  case switches = "switches="

  // The behaviour of `sbatch` itself.
  case wrap = "wrap="
  case parsable
  case quiet = "quiet|Q"
  case wait = "wait|W"
  case testOnly = "test-only"

  // Ignored options, in groups with the same reason.
  case clusters = "clusters|cluster|M="
  case site = "cluster-constraint|mcs-label|network|prefer="
  case wckey = "wckey="
  case distribution = "distribution|m="
  case topology = "contiguous|spread-job"
  case binding = "hint|mem-bind|gres-flags|cpu-freq|gpu-freq|core-spec|S|thread-spec="
  case gpuBind = "gpu-bind="
  case overcommit = "overcommit|O"
  case sockets = "extra-node-info|B|sockets-per-node|cores-per-socket|ntasks-per-socket="
  case cores = "threads-per-core|ntasks-per-core="
  case profile = "profile|acctg-freq="
  case killOnInvalidDep = "kill-on-invalid-dep="
  case unusedFlag = "ignore-pbs|oversubscribe|s|use-min-nodes|verbose|v"
  case noKill = "no-kill|k?"
  case unusedSwitch = "get-user-env|propagate?"
  case unusedValue = "time-min|wait-all-nodes|delay-boot="

  // Rejected options.
  case burstBuffer = "bb|bbf="
  case container = "container="
  case deadline = "deadline="
  case exportFile = "export-file="
  case nodefile = "nodefile|F="
  case priority = "priority="
  case reservation = "reservation="

  package static let table = makeTable()

  /// The reason why the option is ignored. `nil`: the option is read or rejected.
  var reasonToIgnore: String? {
    switch self {
    case .clusters: "Reeve has one cluster"
    case .site, .wckey: "Reeve has no such feature"
    case .noKill: "a job that loses a node restarts as a whole"
    case .distribution: "srun numbers the processes node by node"
    case .topology: "Reeve uses as few nodes and racks as possible"
    case .binding, .gpuBind, .sockets, .cores: "Reeve lets the kernel choose the CPUs"
    case .overcommit: "each process gets its CPUs"
    case .profile: "Reeve always measures a task's usage"
    case .killOnInvalidDep: "Reeve always ends jobs that can no longer start"
    case .unusedFlag, .unusedSwitch, .unusedValue: "it has no effect here"
    default: nil
    }
  }

  /// The alternative to an option that is rejected. `nil`: the option is accepted.
  var replacement: String? {
    switch self {
    case .burstBuffer: "copy the files in the script instead"
    case .container: "use `reeve submit --image IMAGE` instead"
    case .deadline: "use --time instead"
    case .exportFile: "use --export instead"
    case .nodefile: "use --nodelist instead"
    case .priority: "use --nice instead"
    case .reservation: "Reeve has no advance reservations; remove the option, or use --partition or --account"
    default: nil
    }
  }

  /// Whether an empty value restores the default. Templates write such values. Amounts can't be empty.
  var isResetByEmptyValue: Bool {
    switch self {
    case .jobName, .comment, .partition, .account, .array, .dependency, .export, .chdir, .input, .output,
      .error, .gres, .licenses, .constraint, .nodelist, .exclude, .signal, .begin, .mailType, .mailUser, .qos,
      .reservation,
      .clusters:
      true
    default: false
    }
  }
}

extension SlurmArgument {
  /// Whether the job does something else or runs elsewhere, because this option is ignored.
  var changesMeaningIfIgnored: Bool {
    switch option {
    case .clusters: ![SlurmVariable.clusterName, "all"].contains(value)
    case .killOnInvalidDep: value.lowercased() == "no"
    case .distribution: !value.hasPrefix("block")
    case .site, .topology, .overcommit, .sockets, .noKill: true
    default: false
    }
  }
}
