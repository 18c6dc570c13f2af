import ReeveConsole
import ReeveJobFile
import ReeveModel

/// A failure with Slurm's text and exit status, because clients look for both.
struct SlurmError: Error {
  /// The exit status of `sbatch`, `srun` and `salloc` for an invalid option.
  static let optionStatus: Int32 = 255
  /// Nextflow tries again if it reads this text.
  static let timeout = "Socket timed out on send/recv operation"

  let text: String
  let status: Int32

  /// Puts `COMMAND: error: ` before each line.
  init(_ message: String, status: Int32 = 1) {
    let lines = message.split(separator: "\n").map { "\(SlurmProgram.name): error: \($0)" }
    self.init(verbatim: lines.joined(separator: "\n"), status: status)
  }

  init(verbatim text: String, status: Int32 = 1) {
    self.text = text
    self.status = status
  }

  init(_ error: GetoptError, status: Int32) {
    let name = SlurmProgram.name
    self.init(
      verbatim: "\(name): \(error.message)\nTry \"\(name) --help\" for more information",
      status: status
    )
  }

  init(describing error: any Error) {
    switch error {
    case let error as SlurmError: self = error
    case let refusal as Refusal where refusal.code == .unavailable:
      self.init("\(refusal.text)\n\(Self.timeout)")
    case let refusal as Refusal where refusal.code == .denied:
      self.init("\(refusal.text)\nAccess/permission denied")
    default: self.init("\(error)")
    }
  }

  func report() {
    StandardOutput.flush()
    StandardError.write(text + "\n")
  }
}
