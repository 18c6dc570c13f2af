/// The variables of a script for Slurm that only the master knows.
///
/// They travel among the values of each launch, so they are placeholders, too.
package enum SlurmVariable: String, Sendable {
  case jobID = "SLURM_JOB_ID"
  case arrayJobID = "SLURM_ARRAY_JOB_ID"
  case user = "SLURM_JOB_USER"
  case account = "SLURM_JOB_ACCOUNT"
  case restartCount = "SLURM_RESTART_COUNT"

  package static let clusterName = "reeve"
  /// The partition of jobs that request none.
  package static let defaultPartition = "main"

  /// The names of the placeholders that submissions may use.
  static let numberNames = [jobID.rawValue, arrayJobID.rawValue]

  package var placeholder: String { "%{\(rawValue)}" }

  package func output(_ value: String) -> ReferredOutput { ReferredOutput(name: rawValue, value: value) }

  /// The values for the numbers of a job and of its task, which can be the same.
  package static func numbers(job: UInt64, task: UInt64) -> [ReferredOutput] {
    [jobID.output("\(task)"), arrayJobID.output("\(job)")]
  }

  /// The beginnings of the variables that Slurm or Reeve sets in jobs and steps.
  private static let jobPrefixes =
    [
      "ARRAY_", "CLUSTER_NAME", "CPU_BIND", "CPUS_", "DISTRIBUTION", "EXPORT_ENV", "GPUS", "GTIDS", "JOB",
      "LAUNCH_", "LOCALID", "MEM_", "NNODES", "NODE", "NPROCS", "NTASKS", "PRIO_", "PROCID", "PTY_",
      "RESTART_", "SRUN_", "STEP", "SUBMIT_", "TASK", "TOPOLOGY_", "TRES_", "UMASK", "WORKING_",
    ].map { "SLURM_" + $0 } + ["SLURMD_"]

  /// Whether a variable describes a job. Settings such as `SLURM_TIME_FORMAT` don't.
  package static func describesJob(_ name: String) -> Bool {
    name.hasPrefix("SLURM") && jobPrefixes.contains(where: name.hasPrefix)
  }
}
