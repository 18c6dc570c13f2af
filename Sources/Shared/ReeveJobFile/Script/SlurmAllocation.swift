package import ReeveModel

/// The nodes, the processes and the resources that a script for Slurm requests.
///
/// Slurm starts a script once, and `srun` in it starts the processes. They are divided evenly among the nodes.
/// Each node gets the resources for the largest part.
package struct SlurmAllocation: Sendable {
  /// The number of processes. `nil`: the script doesn't name one.
  package private(set) var tasks: Int64?
  package private(set) var tasksPerNode: Int64?
  package private(set) var cpusPerTask: Int64?
  package private(set) var isExclusive = false
  /// The number of devices that replaces the script's GPUs. `nil`: the script's number counts.
  package var gpuOverride: Int64?
  /// The number of nodes that replaces the script's. `nil`: the script's number counts.
  package var nodeOverride: Int64?
  /// The CPUs of each node that replace the script's. `nil`: the script's count.
  package var cpuMillisOverride: Int64?
  private var nodeRange: ClosedRange<Int64>?
  /// The number of names in `--nodelist`.
  private var listedNodes: Int64?
  private var cpusPerGPU: Int64?
  private var cpusMin: Int64 = 0
  private var memory: MemoryShare?
  /// The custom resources and constraints of each option. The last value of an option counts.
  private var demands: [SlurmOption: NodeDemand] = [:]
  /// The options that decide the number of nodes, for messages.
  private var nodesOption: SlurmArgument?
  private var tasksOption: SlurmArgument?
  private var listOption: SlurmArgument?
  private var tasksPerGPUOption: SlurmArgument?

  /// An amount of memory in bytes, and what each part is for.
  private enum MemoryShare: Sendable {
    case node(Int64)
    case cpu(Int64)
    case gpu(Int64)
  }

  /// Reads an option if it concerns the allocation.
  mutating func read(_ directive: SlurmArgument) throws(Refusal) {
    switch directive.option {
    case .nodes:
      nodeRange = try directive.nodes()
      nodesOption = directive
    case .ntasks:
      tasks = try directive.count()
      tasksOption = directive
    case .ntasksPerNode: tasksPerNode = try directive.count()
    case .ntasksPerGPU: tasksPerGPUOption = directive
    case .mincpus: cpusMin = try directive.count()
    case .cpusPerTask: cpusPerTask = try directive.count()
    case .cpusPerGPU: cpusPerGPU = try directive.count()
    case .mem: memory = .node(try directive.memory())
    case .memPerCPU: memory = .cpu(try directive.memory())
    case .memPerGPU: memory = .gpu(try directive.memory())
    case .exclusive: isExclusive = true
    case .gres: demands[directive.option] = try directive.genericResources()
    case .gpus, .gpusPerNode, .gpusPerTask: demands[directive.option] = try directive.gpus()
    case .licenses: demands[directive.option] = try directive.licenses()
    case .constraint: demands[directive.option] = try directive.features()
    case .nodelist:
      let names = try directive.hosts()
      listedNodes = Int64(Set(names).count)
      listOption = directive
      demands[directive.option] = NodeDemand(constraints: [AttributeConstraint("node", in: names)])
    case .exclude: demands[directive.option] = NodeDemand(constraints: [try directive.excludedNodes()])
    default: break
    }
  }

  /// Replaces each name in `--nodelist` or `--exclude`.
  package mutating func replaceNames(of option: SlurmOption, by names: (String) -> [String]) {
    guard let old = demands[option]?.constraints.first else { return }
    let new = AttributeConstraint(old.attribute, in: old.values.flatMap(names), isNegated: old.isNegated)
    demands[option] = NodeDemand(constraints: [new])
  }

  /// Turns `--ntasks-per-gpu` into a number of processes, or with `--ntasks` alone into a number of GPUs.
  private mutating func deriveTasksFromGPUs() throws(Refusal) {
    guard let option = tasksPerGPUOption else { return }
    let ratio = try option.count()
    if gpus > 0 {
      let count = ratio * (demands[.gpus]?.units["gpu"] ?? gpus * nodes)
      guard count <= SlurmArgument.countMax else { throw option.refusal("too many processes (\(count))") }
      tasks = tasks ?? count
    } else if let tasks {
      demands[.gpus] = NodeDemand(units: ["gpu": tasks.dividedRoundingUp(by: ratio)])
    } else {
      throw option.refusal("the job has no GPUs", hint: "add --gpus or --ntasks")
    }
  }

  /// Combines the options after the last one. It rejects a number of nodes that no cluster can provide.
  package mutating func complete() throws(Refusal) {
    try deriveTasksFromGPUs()
    if nodes > Limits.gangNodes, let option = nodesOption ?? tasksOption {
      throw option.refusal("the script needs \(nodes) nodes", hint: "use at most \(Limits.gangNodes)")
    }
    if let listedNodes, listedNodes < nodes, let listOption {
      throw listOption.refusal(
        "the script needs \(nodes) nodes, but the list has \(listedNodes)",
        hint: "list all nodes that it may use"
      )
    }
  }

  /// Says that the script gets fewer nodes than it requests. `nil`: it gets all.
  package var nodesNotice: String? {
    guard nodeOverride == nil, let nodeRange, nodes < nodeRange.lowerBound, let nodesOption else {
      return nil
    }
    return nodesOption.notice("is lowered to \(nodes), because each node needs a process of --ntasks")
  }
}

extension SlurmAllocation {
  /// The number of nodes that the script gets.
  package var nodes: Int64 {
    if let nodeOverride { return nodeOverride }
    let needed = tasksPerNode.flatMap { tasks?.dividedRoundingUp(by: $0) } ?? 1
    // With `--nodes`, Slurm ignores a number of processes per node that is too small.
    let requested = nodeRange.map { needed.clamped(to: $0) } ?? max(needed, listedNodes ?? 1)
    return min(requested, tasks ?? .max)
  }

  /// The larger numbers of nodes that the script allows, ascending. Each puts fewer processes on a node.
  package var largerNodeCounts: [Int64] {
    guard nodeOverride == nil, cpuMillisOverride == nil, tasksPerNode == nil, listedNodes == nil, let tasks
    else { return [] }
    let most = min(tasks, nodeRange?.upperBound ?? .max, Int64(Limits.gangNodes))
    return stride(from: nodes + 1, through: most, by: 1).filter {
      tasks.dividedRoundingUp(by: $0) < tasks.dividedRoundingUp(by: $0 - 1)
    }
  }

  /// The number of processes that `srun` starts.
  package var processes: Int64 { tasks ?? nodes * (tasksPerNode ?? 1) }

  /// The number of processes on the first node. No other node has more.
  var processesPerNode: Int64 { processes.dividedRoundingUp(by: nodes) }

  /// The variables that repeat the options for GPUs and for memory per CPU.
  var optionVariables: [String: String] {
    var values: [String: String] = [:]
    let names: [SlurmOption: String] = [
      .gpus: "SLURM_GPUS", .gpusPerNode: "SLURM_GPUS_PER_NODE", .gpusPerTask: "SLURM_GPUS_PER_TASK",
    ]
    for (option, name) in names where gpuOverride == nil {
      values[name] = demands[option]?.units["gpu"].map { "\($0)" }
    }
    if case .cpu(let bytes) = memory { values["SLURM_MEM_PER_CPU"] = "\(bytes >> 20)" }
    return values
  }

  /// The CPUs of each node. `nil`: the script requests none.
  package var cpuMillis: Int64? {
    if let cpuMillisOverride { return cpuMillisOverride }
    if let cpusPerGPU, gpus > 0 { return max(cpusMin, cpusPerGPU * gpus) * 1_000 }
    guard tasks != nil || tasksPerNode != nil || cpusPerTask != nil || cpusMin > 0 else { return nil }
    return max(cpusMin, processesPerNode * (cpusPerTask ?? 1)) * 1_000
  }

  /// The memory of each node in bytes, if it has these CPUs. `nil`: the script doesn't limit it.
  package func memoryBytes(cpuMillis: Int64) -> Int64? {
    let (bytesPerUnit, count) =
      switch memory {
      case .node(let bytes): (bytes, Int64(1))
      case .cpu(let bytes): (bytes, (cpuMillis + 999) / 1_000)
      case .gpu(let bytes): (bytes, gpus)
      case nil: (Int64(0), Int64(0))
      }
    let (bytes, overflow) = bytesPerUnit.multipliedReportingOverflow(by: count)
    return overflow ? .max : bytes == 0 ? nil : bytes
  }

  /// Whether the script needs a node for itself. In Slurm, a memory size of 0 means all memory of the node.
  package var needsWholeNode: Bool {
    switch memory {
    case .node(0), .cpu(0), .gpu(0): true
    default: isExclusive
    }
  }

  /// The number of devices that the script sees.
  package var gpus: Int64 { gpuOverride ?? units["gpu"] ?? 0 }

  /// The number of each custom resource on one node.
  package var units: [String: Int64] {
    demands.reduce(into: [:]) { units, demand in
      let factor = demand.key == .gpusPerTask ? processesPerNode : 1
      let divisor = demand.key == .gpus || demand.key == .licenses ? nodes : 1
      for (name, count) in demand.value.units {
        // Several options may name the same GPUs. A number above the limit is rejected later.
        units[name] = max(
          units[name] ?? 0,
          min(count.dividedRoundingUp(by: divisor) * factor, Limits.units + 1)
        )
      }
    }
  }

  /// The constraints that the node must meet, sorted.
  package var constraints: [AttributeConstraint] { demands.values.flatMap(\.constraints).normalised }
}

/// Custom resources and constraints that an option of Slurm stands for.
struct NodeDemand: Sendable {
  var units: [String: Int64] = [:]
  var constraints: [AttributeConstraint] = []
}

extension Int64 {
  fileprivate func dividedRoundingUp(by divisor: Int64) -> Int64 { (self + divisor - 1) / divisor }
}
