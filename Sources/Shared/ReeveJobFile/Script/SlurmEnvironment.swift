package import ReeveModel

/// The variables that scripts for Slurm expect. The node adds those that depend on it.
///
/// - Parameters:
///   - job: the job of the script.
///   - allocation: the resources that the script requests.
///   - cpuMillis: the CPUs that replace those of the script. `nil`: the script's count.
///   - directory: the directory in which the script was submitted. `nil`: the sandbox has a copy of it.
/// - Returns: the variables, sorted by name.
package func slurmVariables(
  of job: JobSpec,
  _ allocation: SlurmAllocation,
  cpuMillis: Int64?,
  directory: String?
) -> [TaskTemplate.Variable] {
  let (processes, nodes) = (allocation.processes, allocation.nodes)
  let (perNode, rest) = processes.quotientAndRemainder(dividingBy: nodes)
  // The master may choose the ID of the job, so the task's node fills it in. In Slurm, each task of an array has
  // a job ID, and scripts name their directories by it.
  let id = job.arrays.isEmpty ? "%{job}" : "%{job}.%{index}"
  var values = [
    "SLURM_JOBID": id, "SLURM_JOB_ID": id, "SLURM_JOB_NAME": job.name,
    "SLURM_JOB_NUM_NODES": "\(nodes)", "SLURM_JOB_USER": job.user, "SLURM_LOCALID": "0",
    "SLURM_NNODES": "\(nodes)",
    "SLURM_NODEID": "0", "SLURM_PROCID": "0",
    "SLURM_TASKS_PER_NODE": countList([(perNode + 1, rest), (perNode, nodes - rest)]),
  ]
  values["SLURM_SUBMIT_DIR"] = directory
  let template = job.templates[0]
  // A script with a node for itself may use all of its CPUs.
  if !template.placement.isExclusive {
    let cpus = (template.resources.cpuMillis + 999) / 1_000
    values["SLURM_CPUS_ON_NODE"] = "\(cpus)"
    values["SLURM_JOB_CPUS_PER_NODE"] = countList([(cpus, nodes)])
  }
  if template.memoryLimit != nil { values["SLURM_MEM_PER_NODE"] = "\(template.resources.memory >> 20)" }
  if allocation.gpus > 0 { values["SLURM_GPUS_ON_NODE"] = "\(allocation.gpus)" }
  if let gpus = allocation.gpusPerTask { values["SLURM_GPUS_PER_TASK"] = "\(gpus)" }
  let cpusPerTask =
    cpuMillis.map { max(1, $0 / 1_000 / allocation.processesPerNode) } ?? allocation.cpusPerTask
  if let cpusPerTask { values["SLURM_CPUS_PER_TASK"] = "\(cpusPerTask)" }
  // Otherwise PyTorch Lightning would wait for processes that no one starts.
  if allocation.tasks != nil || allocation.tasksPerNode != nil {
    values["SLURM_NTASKS"] = "\(processes)"
    values["SLURM_NPROCS"] = "\(processes)"
  }
  if let tasksPerNode = allocation.tasksPerNode { values["SLURM_NTASKS_PER_NODE"] = "\(tasksPerNode)" }
  values.merge(arrayValues(of: job)) { $1 }
  return values.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }.sorted { $0.name < $1.name }
}

/// Writes a number for each node as Slurm does, such as `3,2(x2)`.
private func countList(_ groups: [(count: Int64, nodes: Int64)]) -> String {
  let texts = groups.filter { $0.nodes > 0 }.map {
    $0.nodes == 1 ? "\($0.count)" : "\($0.count)(x\($0.nodes))"
  }
  return texts.joined(separator: ",")
}

/// The variables of an array's tasks. `%{index}` is replaced when a task is launched.
private func arrayValues(of job: JobSpec) -> [String: String] {
  guard let array = job.arrays.first, let first = array.runs.first, let last = array.runs.last else {
    return [:]
  }
  return [
    "SLURM_ARRAY_JOB_ID": "%{job}", "SLURM_ARRAY_TASK_COUNT": "\(array.count)",
    "SLURM_ARRAY_TASK_ID": "%{index}", "SLURM_ARRAY_TASK_MAX": "\(last.last)",
    "SLURM_ARRAY_TASK_MIN": "\(first.first)", "SLURM_ARRAY_TASK_STEP": "\(first.step)",
  ]
}
