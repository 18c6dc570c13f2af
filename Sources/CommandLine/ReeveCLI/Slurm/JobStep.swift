import Glibc
import ReeveProcess

/// The command `srun` in scripts for Slurm: runs a command as one or several processes on this node.
///
/// Agents link this program as `srun` and put the link first in the `PATH` of such scripts.
struct JobStep {
  private let options: StepOptions
  /// The files of the processes. An earlier process has emptied a file that appears again.
  private var files: Set<String> = []

  /// Runs the step if this program was started as `srun`.
  ///
  /// Call this on the main thread, before others start. They would get the signals of the step.
  /// - Returns: the exit status. `nil`: the words belong to another command.
  static func perform(_ words: [String]) -> Int32? {
    guard let name = CommandLine.unsafeArgv[0], String(cString: name).split(separator: "/").last == "srun"
    else { return nil }
    do {
      var step = JobStep(options: try StepOptions(words, variable: variable))
      return try step.run()
    } catch {
      StandardError.write("srun: error: \(error)\n")
      return 1
    }
  }

  private init(options: StepOptions) { self.options = options }

  private mutating func run() throws -> Int32 {
    limitVariables()
    // A command in a step can't wait for the CPUs that the step itself holds.
    if !options.overlaps, Self.variable("SLURM_STEP_ID") == nil {
      StepSlots.acquireCPUs(options.processes * options.cpusPerProcess)
    }
    if let directory = options.directory, chdir(directory) != 0 { throw SystemError("--chdir=\(directory)") }
    let program = try Self.find(options.command[0])
    return options.processes == 1 && !options.hasLabels ? try replace(by: program) : try runAll(program)
  }

  /// Replaces this process by the command, so that signals and the exit status need no translation.
  private mutating func replace(by program: String) throws -> Int32 {
    for (name, value) in variables(of: 0) { setenv(name, value, 1) }
    for (descriptor, file) in try openFiles(of: 0) { dup2(file, descriptor) }
    // The script may ignore a signal that its steps should get.
    for number in Int32(1)...31 { signal(number, SIG_DFL) }
    var words = options.command.map { strdup($0) } + [nil]
    execv(program, &words)
    throw SystemError(program)
  }

  private mutating func runAll(_ program: String) throws -> Int32 {
    let signals = StepSignals()
    var runningProcesses: [Int32] = []
    var filters: Set<Int32> = []
    for number in 0..<options.processes {
      var files = try openFiles(of: number)
      if options.hasLabels {
        for output in [STDOUT_FILENO, STDERR_FILENO] {
          let (filter, input) = try Self.label(number, into: files[output] ?? output)
          filters.insert(filter)
          if let file = files.updateValue(input, forKey: output) { close(file) }
        }
      }
      runningProcesses.append(
        try ProcessSpawn.start(
          options.command,
          program: program,
          variables: Dictionary(uniqueKeysWithValues: variables(of: number)),
          files: files.mapValues { .descriptor($0) }
        )
      )
      for file in files.values { close(file) }
    }
    let status = signals.wait(for: runningProcesses, endsTogether: options.endsTogether)
    for filter in filters { while waitpid(filter, nil, 0) < 0, errno == EINTR {} }
    return status
  }

  /// Starts a filter that puts the number of a process before each line of its output.
  private static func label(_ number: Int, into output: Int32) throws -> (filter: Int32, input: Int32) {
    var ends: [Int32] = [-1, -1]
    guard pipe(&ends) == 0 else { throw SystemError("--label") }
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    defer { close(ends[0]) }
    let filter = try ProcessSpawn.start(
      ["sed", "-u", "s/^/\(number): /"],
      program: find("sed"),
      files: [STDIN_FILENO: .descriptor(ends[0]), STDOUT_FILENO: .descriptor(output)]
    )
    return (filter, ends[1])
  }
}

// The surroundings of the processes.
extension JobStep {
  private static func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }

  /// Removes the variables that `--export` leaves out.
  private func limitVariables() {
    if let exports = options.exports {
      let keptPrefixes = ["SLURM_", "REEVE_"]
      let names =
        (try? ProcessEnvironment.all { name in !keptPrefixes.contains { name.hasPrefix($0) } }) ?? [:]
      for name in names.keys where name != "PATH" && !exports.contains(name) { unsetenv(name) }
    }
    for text in options.assignments {
      let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      setenv(String(parts[0]), String(parts[1]), 1)
    }
  }

  private func variables(of number: Int) -> [(String, String)] {
    let count = "\(options.processes)"
    return [
      ("SLURM_PROCID", "\(number)"), ("SLURM_LOCALID", "\(number)"), ("SLURM_NODEID", "0"),
      ("SLURM_NTASKS", count), ("SLURM_NPROCS", count), ("SLURM_STEP_ID", "0"), ("SLURM_STEPID", "0"),
      ("SLURM_STEP_NUM_TASKS", count), ("SLURM_STEP_NUM_NODES", "1"),
    ]
  }

  /// Opens the files of `--output` and `--error`. Without `--error`, both streams go to the same file.
  private mutating func openFiles(of number: Int) throws -> [Int32: Int32] {
    var openedDescriptors: [Int32: Int32] = [:]
    if let path = options.stdout { openedDescriptors[STDOUT_FILENO] = try open(path, of: number) }
    if let path = options.stderr ?? options.stdout {
      openedDescriptors[STDERR_FILENO] = try open(path, of: number)
    }
    return openedDescriptors
  }

  private mutating func open(_ pattern: String, of number: Int) throws -> Int32 {
    let path = Self.path(pattern, of: number)
    let isNew = files.insert(path).inserted && !options.appends
    let flags = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | (isNew ? O_TRUNC : 0)
    let file = Glibc.open(path, flags, 0o666)
    guard file >= 0 else { throw SystemError(path) }
    return file
  }

  /// Replaces Slurm's patterns in a file name. Others stay as they are.
  private static func path(_ pattern: String, of number: Int) -> String {
    let job = variable("SLURM_ARRAY_JOB_ID") ?? variable("SLURM_JOB_ID") ?? ""
    let index = variable("SLURM_ARRAY_TASK_ID")
    var path = ""
    var unparsed = pattern[...]
    while let character = unparsed.popFirst() {
      guard character == "%", let letter = unparsed.popFirst() else {
        path.append(character)
        continue
      }
      switch letter {
      case "%": path += "%"
      case "t": path += "\(number)"
      case "A": path += job
      case "j", "J": path += index.map { "\(job).\($0)" } ?? job
      case "a": path += index ?? "4294967294"
      case "x": path += variable("SLURM_JOB_NAME") ?? ""
      case "u": path += variable("SLURM_JOB_USER") ?? ""
      case "N": path += variable("SLURMD_NODENAME") ?? ""
      case "n", "s": path += "0"
      default: path += "%\(letter)"
      }
    }
    return path
  }

  /// Finds a program in the `PATH`, like a shell.
  private static func find(_ name: String) throws -> String {
    if name.contains("/") { return name }
    for directory in (variable("PATH") ?? "/usr/bin:/bin").split(separator: ":") {
      let path = "\(directory)/\(name)"
      if access(path, X_OK) == 0 { return path }
    }
    errno = ENOENT
    throw SystemError(name)
  }
}

/// An error of the system, with its subject.
private struct SystemError: Error, CustomStringConvertible {
  let description: String

  init(_ subject: String) { description = "\(subject): \(String(cString: strerror(errno)))" }
}
