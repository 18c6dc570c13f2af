/// The variables of a script for Slurm that the master knows or reads.
///
/// The numbers, the user, the role and the restarts travel among the values of each launch, so they are placeholders,
/// too. The others are in the template, which is the one record of the task's partition, account and QOS.
package enum SlurmVariable: String, Sendable {
  case jobID = "SLURM_JOB_ID"
  case arrayJobID = "SLURM_ARRAY_JOB_ID"
  case user = "SLURM_JOB_USER"
  case account = "SLURM_JOB_ACCOUNT"
  case restartCount = "SLURM_RESTART_COUNT"
  case name = "SLURM_JOB_NAME"
  case comment = "SLURM_JOB_COMMENT"
  case partition = "SLURM_JOB_PARTITION"
  case qos = "SLURM_JOB_QOS"
  case stdin = "SLURM_JOB_STDIN"
  case openMode = "SLURM_OPEN_MODE"

  package static let clusterName = "reeve"
  /// The partition of jobs that request none.
  package static let defaultPartition = "main"
  package static let defaultQOS = "normal"
  /// `MaxArraySize`: `sbatch` accepts only lower indices.
  package static let arraySizeMax = 100_001

  /// The names of the placeholders that submissions may use.
  static let numberNames = [jobID.rawValue, arrayJobID.rawValue]

  package var placeholder: String { "%{\(rawValue)}" }

  package func output(_ value: String) -> ReferredOutput { ReferredOutput(name: rawValue, value: value) }

  /// The values for the numbers of a job and of its task, which can be the same.
  package static func numbers(job: UInt64, task: UInt64) -> [ReferredOutput] {
    [jobID.output("\(task)"), arrayJobID.output("\(job)")]
  }

  /// The partition of a started job: the first of the comma-separated ones that its node has.
  package static func partition(among requested: String, ofNode available: [String]) -> String {
    let names = [requested].splitAtCommas
    return names.first(where: available.contains) ?? names.first ?? requested
  }

  /// The beginnings of the variables that Slurm or Reeve sets in jobs and steps.
  private static let jobPrefixes =
    [
      "ARRAY_", "CLUSTER_NAME", "CPU_BIND", "CPUS_", "DISTRIBUTION", "EXPORT_ENV", "GPUS", "GTIDS", "JOB",
      "LAUNCH_", "LOCALID", "MEM_", "NNODES", "NODE", "NPROCS", "NTASKS", "OPEN_MODE", "PRIO_", "PROCID",
      "PTY_",
      "RESTART_", "SRUN_", "STEP", "SUBMIT_", "TASK", "TOPOLOGY_", "TRES_", "UMASK", "WORKING_",
    ].map { "SLURM_" + $0 } + ["SLURMD_"]

  /// Whether a variable describes a job. Settings such as `SLURM_TIME_FORMAT` don't.
  package static func describesJob(_ name: String) -> Bool {
    name.hasPrefix("SLURM") && jobPrefixes.contains(where: name.hasPrefix)
  }
}
