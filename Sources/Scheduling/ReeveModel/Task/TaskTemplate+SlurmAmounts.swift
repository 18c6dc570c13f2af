// The variables that tell a script for Slurm its CPUs and its memory.
extension TaskTemplate {
  /// The first number in a variable such as `3,2(x2)`. 1: the task lacks the variable.
  package func slurmCount(_ name: String) -> Int64 {
    environment.last { $0.name == name }.flatMap { Int64($0.value.prefix(while: \.isNumber)) } ?? 1
  }

  /// `nil`: the task lacks the variable.
  package subscript(slurm variable: SlurmVariable) -> String? {
    environment.last { $0.name == variable.rawValue }.map { Placeholders.unescaping($0.value) }
  }

  /// The variables for the request on each node. `processes` share its CPUs. `nil`: the script divides them.
  package func slurmAmounts(nodes: Int64, processes: Int64?) -> [String: String] {
    var values: [String: String] = [:]
    // A script with a node for itself may use all of its CPUs.
    if !placement.isExclusive {
      let cpus = (resources.cpuMillis + 999) / 1_000
      values["SLURM_CPUS_ON_NODE"] = "\(cpus)"
      values["SLURM_JOB_CPUS_PER_NODE"] = slurmCountList([(cpus, nodes)])
    }
    if memoryLimit != nil { values["SLURM_MEM_PER_NODE"] = "\(resources.memory >> 20)" }
    if let processes {
      values["SLURM_CPUS_PER_TASK"] = "\(max(1, resources.cpuMillis / 1_000 / max(1, processes)))"
    }
    return values
  }

  /// Gives a resized script the variables of a submission with its new request.
  mutating func updateSlurmAmounts(after change: ResourceChange) {
    guard change.cpuMillis != nil || change.memory != nil || change.gpuMillis != nil, isForSlurm else {
      return
    }
    let processes = change.cpuMillis == nil ? nil : slurmCount("SLURM_TASKS_PER_NODE")
    var amounts = slurmAmounts(nodes: Int64(nodes), processes: processes)
    if change.gpuMillis != nil {
      environment.removeAll { $0.name.hasPrefix("SLURM_GPUS") }
      amounts["SLURM_GPUS_ON_NODE"] = placement.units[CustomResourceAmount.gpuName].map { "\($0.count)" }
    }
    environment.removeAll { amounts[$0.name] != nil || $0.name.hasPrefix("SLURM_MEM_PER_") }
    environment += amounts.map { Variable(name: $0.key, value: $0.value) }
    environment.sort { $0.name < $1.name }
  }
}

/// Writes a number for each node as Slurm does, such as `3,2(x2)`.
package func slurmCountList(_ groups: [(count: Int64, nodes: Int64)]) -> String {
  let texts = groups.filter { $0.nodes > 0 }.map {
    $0.nodes == 1 ? "\($0.count)" : "\($0.count)(x\($0.nodes))"
  }
  return texts.joined(separator: ",")
}
