package import ReeveModel

/// The node, the processes and the resources that a script for Slurm requests.
///
/// Slurm starts a script once, and `srun` in it starts the processes. Reeve gives the script all of their
/// resources on one node.
package struct SlurmAllocation: Sendable {
  /// The number of processes. `nil`: the script doesn't name one.
  package private(set) var tasks: Int64?
  package private(set) var tasksPerNode: Int64?
  package private(set) var cpusPerTask: Int64?
  package private(set) var isExclusive = false
  /// The number of devices that replaces the script's GPUs. `nil`: the script's number counts.
  package var gpuOverride: Int64?
  private var nodes: Int64?
  private var cpusPerGPU: Int64?
  private var memory: MemoryShare?
  /// The custom resources and constraints of each option. The last value of an option counts.
  private var demands: [SlurmOption: NodeDemand] = [:]
  /// The options that decide the number of nodes, for messages.
  private var nodesOption: SlurmArgument?
  private var tasksOption: SlurmArgument?

  /// An amount of memory in bytes, and what each part is for.
  private enum MemoryShare: Sendable {
    case node(Int64)
    case cpu(Int64)
    case gpu(Int64)
  }

  /// Reads an option. `false`: it doesn't concern the allocation.
  mutating func read(_ directive: SlurmArgument) throws(Refusal) -> Bool {
    switch directive.option {
    case .nodes: (nodes, nodesOption) = (try directive.nodes(), directive)
    case .ntasks: (tasks, tasksOption) = (try directive.count(), directive)
    case .ntasksPerNode: tasksPerNode = try directive.count()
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
    case .nodelist: demands[directive.option] = try directive.oneNode()
    case .exclude: demands[directive.option] = NodeDemand(constraints: [try directive.excludedNodes()])
    default: return false
    }
    return true
  }

  /// Rejects scripts that need several nodes.
  func checkNodes() throws(Refusal) {
    if let nodes, nodes > 1, let nodesOption {
      throw nodesOption.refusal(
        "the script needs \(nodes) nodes, but Reeve runs a script on one node",
        hint: Self.oneNode
      )
    }
    // With `--nodes=1`, Slurm ignores a smaller number of processes per node.
    guard nodes == nil, let tasks, let tasksPerNode, tasks > tasksPerNode, let tasksOption else { return }
    let nodesMin = (tasks + tasksPerNode - 1) / tasksPerNode
    throw tasksOption.refusal(
      "\(tasks) processes with \(tasksPerNode) on each node need \(nodesMin) nodes, but Reeve runs a "
        + "script on one node",
      hint: Self.oneNode
    )
  }

  static let oneNode = "use --nodes=1 if one node is large enough, or --array for independent parts"
}

extension SlurmAllocation {
  /// The number of processes that `srun` starts.
  package var processes: Int64 { tasks ?? tasksPerNode ?? 1 }

  /// The CPUs of all processes. `nil`: the script requests none.
  package var cpuMillis: Int64? {
    if let cpusPerGPU, gpus > 0 { return cpusPerGPU * gpus * 1_000 }
    guard tasks != nil || tasksPerNode != nil || cpusPerTask != nil else { return nil }
    return processes * (cpusPerTask ?? 1) * 1_000
  }

  /// The memory of all processes in bytes, if they get these CPUs. `nil`: the script doesn't limit it.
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

  /// The number of each custom resource.
  package var units: [String: Int64] {
    demands.reduce(into: [:]) { units, demand in
      let factor = demand.key == .gpusPerTask ? processes : 1
      for (name, count) in demand.value.units {
        // Several options may name the same GPUs. A number above the limit is rejected later.
        units[name] = max(units[name] ?? 0, min(count * factor, Limits.units + 1))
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
