import Glibc

/// The programs of Slurm that Reeve replaces by links to its own.
package enum SlurmPrograms {
  package static let names = [
    "sacct", "sacctmgr", "salloc", "sbatch", "scancel", "scontrol", "sinfo", "squeue", "srun", "sshare",
    "sstat",
  ]

  /// Finds a program of Slurm itself in a list such as `PATH`. `nil`: the list has only links to Reeve, or nothing.
  package static func original(_ name: String, in searchPath: String) -> String? {
    searchPath.split(separator: ":").map { "\($0)/\(name)" }.first { path in
      guard access(path, X_OK) == 0, let target = realpath(path, nil) else { return false }
      defer { free(target) }
      return !["/reeve", "/reeve-step"].contains(where: String(cString: target).hasSuffix)
    }
  }
}
