import Glibc
import ReeveModel

/// The options of `srun` that matter on a single node. The others are accepted and ignored.
struct StepOptions {
  /// The number of processes.
  var processes: Int
  var cpusPerProcess: Int
  /// File names with Slurm's patterns, such as `%j_%t.out`.
  var stdout: String?
  var stderr: String?
  var appends = false
  /// Whether each line of output begins with the number of its process.
  var hasLabels = false
  var directory: String?
  /// Names of the variables that the command gets. `nil`: it gets all.
  var exports: Set<String>?
  /// Variables of the form `NAME=VALUE`.
  var assignments: [String] = []
  /// Whether a failed process ends the others.
  var endsTogether = false
  /// Whether the step starts even if other steps use all CPUs.
  var overlaps = false
  var command: [String]
  /// How MPI processes find each other.
  private var mpi = "none"
  /// The value of `--ntasks-per-node`, which counts only without `--ntasks`.
  private var processesPerNode: Int?

  /// Options without a value, or with one only behind `=`.
  private static let flags: Set = [
    "contiguous", "disable-status", "exact", "exclusive", "help", "immediate", "kill-on-bad-exit", "label",
    "no-kill",
    "multi-prog", "overcommit", "overlap", "oversubscribe", "preserve-env", "propagate", "pty", "quiet",
    "spread-job", "unbuffered", "use-min-nodes", "verbose", "version", "whole", "x11",
  ]
  private static let flagLetters: [Character: String] = [
    "E": "preserve-env", "I": "immediate", "K": "kill-on-bad-exit", "k": "no-kill", "l": "label",
    "O": "overcommit", "Q": "quiet", "s": "oversubscribe", "u": "unbuffered", "v": "verbose",
    "X": "disable-status",
  ]
  private static let letters: [Character: String] = [
    "c": "cpus-per-task", "D": "chdir", "e": "error", "i": "input", "N": "nodes", "n": "ntasks",
    "o": "output",
  ]

  /// - Parameters:
  ///   - words: the words after `srun`.
  ///   - variable: returns the value of a variable of the job.
  /// - Throws: the option that is wrong, or can't work on one node.
  init(_ words: [String], variable: (String) -> String?) throws(UsageError) {
    processes = 0
    cpusPerProcess = variable("SLURM_CPUS_PER_TASK").flatMap { Int($0) } ?? 1
    command = []
    var remainingWords = words[...]
    while let word = remainingWords.first, word.first == "-", word != "-" {
      remainingWords.removeFirst()
      if word == "--" { break }
      try word.hasPrefix("--")
        ? readLong(word.dropFirst(2), &remainingWords) : readShort(word.dropFirst(), &remainingWords)
    }
    command = Array(remainingWords)
    if processes == 0 { processes = processesPerNode ?? variable("SLURM_NTASKS").flatMap { Int($0) } ?? 1 }
    guard !command.isEmpty else {
      throw UsageError("missing command", hint: "write it after the options, such as `srun -n 4 ./simulate`")
    }
    guard mpi == "none" || processes == 1 else {
      throw UsageError(
        "--mpi=\(mpi): Reeve's srun doesn't connect MPI processes",
        hint: "use mpirun instead of srun"
      )
    }
  }

  private mutating func readLong(_ word: Substring, _ remainingWords: inout ArraySlice<String>)
    throws(UsageError)
  {
    let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    let name = String(parts.first ?? "")
    let attachedValue = parts.count > 1 ? String(parts[1]) : nil
    try set(name, attachedValue ?? (Self.flags.contains(name) ? nil : remainingWords.popFirst()))
  }

  /// Reads a word such as `-n4`, `-lu` or `-K1`.
  private mutating func readShort(_ word: Substring, _ remainingWords: inout ArraySlice<String>)
    throws(UsageError)
  {
    var letters = word
    while let letter = letters.popFirst() {
      guard let flag = Self.flagLetters[letter] else {
        // All other letters take a value.
        let value = letters.isEmpty ? remainingWords.popFirst() : String(letters)
        return try set(Self.letters[letter] ?? String(letter), value)
      }
      let digits = letters.prefix { $0.isNumber }
      letters.removeFirst(digits.count)
      try set(flag, digits.isEmpty ? nil : String(digits))
    }
  }

  private mutating func set(_ name: String, _ value: String?) throws(UsageError) {
    switch name {
    case "ntasks": processes = try Self.count(name, value)
    case "ntasks-per-node": processesPerNode = try Self.count(name, value)
    case "cpus-per-task": cpusPerProcess = try Self.count(name, value)
    case "nodes":
      guard let nodes = value, nodes == "1" || nodes.hasPrefix("1-") else {
        throw UsageError("--nodes=\(value ?? ""): the job has one node", hint: "use --nodes=1")
      }
    case "input": throw UsageError("--input isn't supported", hint: "use < FILE instead")
    case "output": stdout = value
    case "error": stderr = value
    case "open-mode": appends = value?.first == "a"
    case "label": hasLabels = true
    case "chdir": directory = value
    case "export":
      let parts = (value ?? "").split(separator: ",").map(String.init)
      assignments = parts.filter { $0.contains("=") }
      exports = parts.contains("ALL") ? nil : Set(parts)
    case "kill-on-bad-exit": endsTogether = value != "0"
    case "overlap", "overcommit", "oversubscribe": overlaps = true
    case "mpi": mpi = value ?? "none"
    case "multi-prog":
      throw UsageError("--multi-prog isn't supported", hint: "use an srun for each program instead")
    default: break
    }
  }

  private static func count(_ name: String, _ value: String?) throws(UsageError) -> Int {
    guard let value, let count = Int(value), (1...10_000).contains(count) else {
      throw UsageError("--\(name)=\(value ?? "") is invalid", hint: "use a whole number from 1 to 10000")
    }
    return count
  }
}
