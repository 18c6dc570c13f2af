import Glibc
package import ReeveModel

/// The variables that scripts for Slurm expect. The master and the node add those that only they know.
///
/// - Parameters:
///   - job: the job of the script.
///   - allocation: the resources that the script requests.
///   - replacesCPUs: whether the job has other CPUs than those of the script's directives.
///   - directory: the directory in which the script was submitted. `nil`: the sandbox has a copy of it.
/// - Returns: the variables, sorted by name.
package func slurmVariables(
  of job: JobSpec,
  _ allocation: SlurmAllocation,
  replacesCPUs: Bool,
  directory: String?
) -> [TaskTemplate.Variable] {
  let processes = allocation.processes
  let nodes = allocation.nodes
  let (perNode, rest) = processes.quotientAndRemainder(dividingBy: nodes)
  let id = SlurmVariable.jobID.placeholder
  var values = [
    "SLURM_JOBID": id, "SLURM_JOB_ID": id, "SLURM_JOB_NAME": Placeholders.escaping(job.name),
    "SLURM_JOB_NUM_NODES": "\(nodes)", "SLURM_SUBMIT_HOST": hostName(), "SLURM_LOCALID": "0",
    "SLURM_NNODES": "\(nodes)",
    "SLURM_NODEID": "0", "SLURM_PROCID": "0", "SLURM_GTIDS": "0",
    "SLURM_TASKS_PER_NODE": slurmCountList([(perNode + 1, rest), (perNode, nodes - rest)]),
  ]
  values["SLURM_SUBMIT_DIR"] = directory.map(Placeholders.escaping)
  if allocation.gpus > 0 { values["SLURM_GPUS_ON_NODE"] = "\(allocation.gpus)" }
  values.merge(allocation.optionVariables) { $1 }
  if let cpus = allocation.cpusPerTask { values["SLURM_CPUS_PER_TASK"] = "\(cpus)" }
  let sharingProcesses = replacesCPUs ? allocation.processesPerNode : nil
  values.merge(job.templates[0].slurmAmounts(nodes: nodes, processes: sharingProcesses)) { $1 }
  if values["SLURM_MEM_PER_CPU"] != nil { values["SLURM_MEM_PER_NODE"] = nil }
  // Otherwise PyTorch Lightning would wait for processes that no one starts.
  if allocation.tasks != nil || allocation.tasksPerNode != nil {
    values["SLURM_NTASKS"] = "\(processes)"
    values["SLURM_NPROCS"] = "\(processes)"
  }
  if let tasksPerNode = allocation.tasksPerNode { values["SLURM_NTASKS_PER_NODE"] = "\(tasksPerNode)" }
  values.merge(arrayValues(of: job)) { $1 }
  return values.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }.sorted { $0.name < $1.name }
}

private func hostName() -> String {
  var name = [CChar](repeating: 0, count: 256)
  gethostname(&name, name.count - 1)
  return String(decoding: name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
}

/// The variables of an array's tasks. `%{index}` is replaced when a task is launched.
private func arrayValues(of job: JobSpec) -> [String: String] {
  guard let array = job.arrays.first, let first = array.runs.first, let last = array.runs.last else {
    return [:]
  }
  return [
    "SLURM_ARRAY_JOB_ID": SlurmVariable.arrayJobID.placeholder, "SLURM_ARRAY_TASK_COUNT": "\(array.count)",
    "SLURM_ARRAY_TASK_ID": "%{index}", "SLURM_ARRAY_TASK_MAX": "\(last.last)",
    "SLURM_ARRAY_TASK_MIN": "\(first.first)", "SLURM_ARRAY_TASK_STEP": "\(first.step)",
  ]
}
