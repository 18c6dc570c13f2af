package import ReeveModel

/// The variables that scripts for Slurm expect. The node adds those that depend on it.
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
    "SLURM_TASKS_PER_NODE": slurmCountList([(perNode + 1, rest), (perNode, nodes - rest)]),
  ]
  values["SLURM_SUBMIT_DIR"] = directory
  if allocation.gpus > 0 { values["SLURM_GPUS_ON_NODE"] = "\(allocation.gpus)" }
  if let gpus = allocation.gpusPerTask { values["SLURM_GPUS_PER_TASK"] = "\(gpus)" }
  if let cpus = allocation.cpusPerTask { values["SLURM_CPUS_PER_TASK"] = "\(cpus)" }
  let sharingProcesses = replacesCPUs ? allocation.processesPerNode : nil
  values.merge(job.templates[0].slurmAmounts(nodes: nodes, processes: sharingProcesses)) { $1 }
  // Otherwise PyTorch Lightning would wait for processes that no one starts.
  if allocation.tasks != nil || allocation.tasksPerNode != nil {
    values["SLURM_NTASKS"] = "\(processes)"
    values["SLURM_NPROCS"] = "\(processes)"
  }
  if let tasksPerNode = allocation.tasksPerNode { values["SLURM_NTASKS_PER_NODE"] = "\(tasksPerNode)" }
  values.merge(arrayValues(of: job)) { $1 }
  return values.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }.sorted { $0.name < $1.name }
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
