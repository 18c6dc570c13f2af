import ReeveCLI
import ReeveSlurm

/// The program `reeve`. Through a link such as `sbatch`, it is that command of Slurm.
@main enum ReeveMain {
  static func main() async {
    await SlurmProgram.runIfCalled()
    await CommandProcess.reeve()
  }
}
