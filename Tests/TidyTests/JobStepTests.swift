import Foundation
import Testing

/// Agents link `reeve` as `srun` for scripts for Slurm.
@Suite("srun in scripts for Slurm") final class JobStepTests {
  private let folder: URL

  init() throws {
    folder = FileManager.default.temporaryDirectory.appending(path: "reeve-srun-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    let program = try Program.directory.appending(path: "reeve")
    try FileManager.default.createSymbolicLink(
      at: folder.appending(path: "srun"),
      withDestinationURL: program
    )
  }
  deinit { try? FileManager.default.removeItem(at: folder) }

  private func srun(_ arguments: String..., job: [String: String] = [:]) throws -> Program.Run {
    try Program.run(folder.appending(path: "srun"), arguments, in: folder, environment: job)
  }

  @Test func `one process replaces srun and finds its number`() throws {
    let run = try srun("-n1", "--mem", "50", "sh", "-c", "echo $SLURM_PROCID of $SLURM_NTASKS; exit 3")
    #expect(run.output == "0 of 1\n" && run.status == 3 && !run.crashed, "\(run)")
  }

  @Test func `the job says how many processes there are, and the highest exit code counts`() throws {
    let job = ["SLURM_NTASKS": "3", "SLURM_JOB_ID": "7"]
    let run = try srun("-l", "sh", "-c", "echo x; exit $SLURM_PROCID", job: job)
    #expect(
      run.output.split(separator: "\n").sorted() == ["0: x", "1: x", "2: x"] && run.status == 2,
      "\(run)"
    )
    let files = try srun("--output", "%j_%t.out", "sh", "-c", "echo $SLURM_PROCID; echo e >&2", job: job)
    #expect(files.status == 0 && files.output.isEmpty && files.errors.isEmpty, "\(files)")
    #expect(try String(contentsOf: folder.appending(path: "7_2.out"), encoding: .utf8) == "2\ne\n")
  }

  @Test func `a command gets signals that its script ignores`() throws {
    let script = "trap '' USR1; ./srun sh -c 'kill -USR1 $$; echo ignored'; echo $?"
    let run = try Program.run(URL(filePath: "/bin/sh"), ["-c", script], in: folder)
    #expect(run.output == "138\n", "\(run)")
  }

  @Test func `the number of processes on a node counts only without a total number`() throws {
    #expect(try srun("-n1", "--ntasks-per-node=2", "echo", "a").output == "a\n")
    #expect(try srun("--ntasks-per-node=2", "echo", "a").output == "a\na\n")
  }

  @Test func `variables can be added and left out`() throws {
    let job = ["A": "1", "B": "2"]
    #expect(try srun("--export=ALL,C=3", "sh", "-c", "echo $A$B$C", job: job).output == "123\n")
    #expect(try srun("--export=A,C=3", "sh", "-c", "echo $A$B$C", job: job).output == "13\n")
  }

  @Test func `steps in the background wait for the CPUs of the job`() throws {
    let job = ["SLURM_CPUS_ON_NODE": "1", "REEVE_SANDBOX": folder.path]
    let script = "for i in 1 2 3; do ./srun sh -c 'mkdir busy && sleep 0.05 && rmdir busy' & done; wait"
    let run = try Program.run(URL(filePath: "/bin/sh"), ["-c", script], in: folder, environment: job)
    #expect(run.errors.isEmpty, "\(run)")
  }

  @Test(
    arguments: [
      (["-n4"], "missing command"), (["-N2", "true"], "--nodes=2: the job has one node"),
      (["-n", "x", "true"], "--ntasks=x is invalid; use a whole number"),
      (["-i", "file", "cat"], "--input isn't supported; use < FILE instead"),
      (["/no/such/program"], "/no/such/program: No such"),
      (["--mpi=pmix", "-n2", "true"], "--mpi=pmix: Reeve's srun doesn't connect MPI processes; use mpirun"),
    ] as [([String], String)]
  )
  func `a wrong call is refused`(arguments: [String], message: String) throws {
    let run = try Program.run(folder.appending(path: "srun"), arguments, in: folder)
    #expect(run.status == 1 && run.errors.hasPrefix("srun: error: \(message)"), "\(run)")
  }
}
