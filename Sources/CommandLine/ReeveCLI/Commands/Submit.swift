import ArgumentParser
import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct Submit: Command {
  static let configuration = CommandConfiguration(
    commandName: "submit",
    abstract: "Submit a command, a script or a job file",
    usage: """
      reeve submit [options] -- <command> [<argument>...]
      reeve submit [options] <script> [<argument>...]
      reeve submit [options] -f <file>
      reeve submit [options] --open
      """,
    discussion: """
      Examples:
        reeve submit -- gzip -k data.csv            Submit a command
        reeve submit -a 0-99 -- ./part.sh %{index}  Submit an array of 100 tasks
        reeve submit job.sh data.csv                Submit a script
        reeve submit -f workflow.yaml --wait        Submit a job file, and wait

      Everything after -- is the command. It is run directly, not through a shell.

      A script starts with #!. Its first lines can contain options, such as `#REEVE --cpus 4 --time 1h`. \
      Options on the command line take precedence. Scripts with #SBATCH lines work, too. They get all \
      variables of your shell, unless their --export says otherwise.
      """
  )

  @OptionGroup var options: SubmitOptions

  @Flag(help: "Say when the job would start and end, but don't submit it")
  var forecast = false

  // All words after the script's name are its own arguments, even if they look like options.
  @Argument(
    parsing: .captureForPassthrough,
    help: ArgumentHelp("A script, or a command after --, with its arguments", valueName: "command"),
    completion: .file()
  )
  var words: [String] = []

  private var task: TaskOptions { options.task }
  private var arrayOptions: ArrayOptions { options.arrayOptions }
  private var output: JSONOption { options.output }

  /// Creates the job, and packs the files of `--upload`.
  func readJob() async throws -> (job: JobSpec, upload: Upload?) {
    try options.resuming.check()
    try LikelyMistake.rejectLogPattern(in: task.outputs)
    var resolvedCommand = self
    if options.opening.open, words.isEmpty, let option = options.files.givenOptions.first {
      throw Self.noCommand(for: option)
    }
    let jobFile = words.isEmpty ? try readFileOption() : nil
    if options.file == nil, !options.parameters.isEmpty {
      throw UsageError("--param needs a job file", hint: "add -f FILE, or set a variable with --env")
    }
    let upload = try options.files.read(for: &resolvedCommand.options.task, jobFile: jobFile)
    var job = try await resolvedCommand.makeJob(jobFile)
    job.localFiles = LocalFileSearch.files(
      of: job,
      effort: options.resuming.resume == nil ? .brief : .thorough
    )
    try upload?.add(to: &job)
    return (job, upload)
  }

  @concurrent func perform() async throws -> Int32 {
    let (described, upload) = try await readJob()
    var job = described
    let inputs = try Upload(ofInputsIn: &job)
    if !output.json { LikelyMistake.engine(in: job)?.report() }
    if !output.json, !words.isEmpty { LikelyMistake.slurmHabits(in: job, task).forEach { $0.report() } }
    if forecast { return try await options.printForecast(of: job) }
    let dryRunWarnings = options.dryRun ? job.optionWarnings() + job.valueWarnings : []
    if !output.json { dryRunWarnings.report() }
    if options.dryRun, options.resuming.resume == nil {
      output.report(
        [Field("valid", .flag(true)), Field("tasks", .integer(job.count))] + dryRunWarnings.fields,
        line: "valid: \(Amounts.count(job.count, "task"))"
      )
      if !output.json, !options.quiet, StandardError.isTerminal {
        StandardOutput.flush()
        StandardError.notice("--dry-run doesn't check secrets, or whether a node can run the tasks")
      }
      return ExitStatus.done
    }
    return try await options.connection.with { [job] client in
      let resume = try await options.resuming.message(isDryRun: options.dryRun, client)
      if options.dryRun {
        let plan = try await client.submit(job, resuming: resume).report ?? Reeve_Api_V1_ResumeReport()
        output.report(
          [Field("valid", .flag(true)), Field("tasks", .integer(job.count))] + plan.fields
            + dryRunWarnings.fields,
          line: plan.text
        )
        if !output.json { plan.reportWarnings() }
        return ExitStatus.done
      }
      try await upload?.send(client, isQuiet: options.quiet || output.json)
      try await inputs.send(client, isQuiet: options.quiet || output.json)
      let submitted =
        try await options.wait ? client.start(job, resuming: resume) : client.submit(job, resuming: resume)
      if !options.wait || !output.json { report(submitted, job) }
      guard options.wait else { return ExitStatus.done }
      var wait = JobWait(jobs: [submitted.id], quiet: options.quiet || output.json)
      // Scripts read one object, which has both the submission and its result.
      if output.json { wait.onEnd = { report(submitted, job, result: JobRow($0[0]).fields) } }
      return try await wait.perform(client, after: submitted.updates)
    }
  }

  /// Creates the job. If it depends on `last`, the master is asked for that job first.
  private func makeJob(_ jobFile: [UInt8]?) async throws -> JobSpec {
    var resolvedCommand = self
    resolvedCommand.options.task.after = try await task.namedDependencies(options.connection)
    return try await resolvedCommand.makeNamedJob(
      jobFile,
      try await options.opening.addition(named: task.id, options.connection)
    )
  }

  private func makeNamedJob(_ jobFile: [UInt8]?, _ addition: OpenOptions.Addition?) async throws -> JobSpec {
    guard let first = words.first else {
      if let file = options.file, let jobFile { return try job(fromFile: file, jobFile, addition) }
      return try options.opening.open && task.image == nil ? emptyJob() : job(fromCommand: [], addition)
    }
    // The parser passes these options through, too.
    if first == "--help" || first == "-h" { throw CleanExit.helpRequest(Self.self) }
    guard first == "--" || first == "-" || first.first != "-" else {
      // With `.captureForPassthrough`, the parser accepts unknown options as words.
      throw ForeignWords.unknownOption(first, in: words, of: CommandPath(Reeve.self, ["submit"]))
    }
    if options.file != nil { throw UsageError.conflict("-f", "a command or script") }
    let remainingWords = Array(words.dropFirst())
    if first == "--" { return try job(fromCommand: remainingWords, addition) }
    try options.checkStandardInput(script: first)
    let (scripted, notices) = try await options.job(fromScript: first, arguments: remainingWords)
    var job = scripted
    try options.readStandardInput(into: &job)
    if !output.json {
      for notice in notices { StandardError.notice(notice) }
      LikelyMistake.option(in: remainingWords)?.report()
    }
    job = try completedJob(job, addition)
    try job.validatePlaceholders(onlyFields: true)
    return job
  }

  /// Creates the job of a command. It may be empty if the task has an image.
  private func job(fromCommand command: [String], _ addition: OpenOptions.Addition?) throws -> JobSpec {
    try options.checkStandardInput(script: "")
    var job = try task.job(command: command)
    try arrayOptions.apply(to: &job)
    try options.readStandardInput(into: &job)
    if !output.json, let script = Self.scriptWithOptions(in: command) {
      StandardError.notice(
        "the options in \(script.quoted) are ignored after --",
        hint: "to use its #SBATCH or #REEVE lines, run `reeve submit \(script.shellWord)`"
      )
    }
    job = try completedJob(job, addition)
    try job.validatePlaceholders()
    return job
  }

  /// The script that a command runs, if it has `#SBATCH` or `#REEVE` lines.
  private static func scriptWithOptions(in command: [String]) -> String? {
    var fileStatus = stat()
    guard let path = command.prefix(2).first(where: { $0 != "sh" && $0 != "bash" }), path != "-",
      stat(path, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFREG,
      fileStatus.st_size <= Script.bytesMax,
      let lines = try? readFile(path).split(separator: UInt8(ascii: "\n"))
    else { return nil }
    return lines.contains { $0.starts(with: "#SBATCH".utf8) || $0.starts(with: "#REEVE".utf8) } ? path : nil
  }

  private func completedJob(_ job: JobSpec, _ addition: OpenOptions.Addition?) throws -> JobSpec {
    var job = job
    job.isOpen = options.opening.open
    if let addition { job.add(to: addition, name: task.name) }
    try job.validate()
    return job
  }

  private static func noCommand(for option: String) -> UsageError {
    UsageError("\(option) needs a command", hint: "use it when you add tasks with `reeve submit --job JOB`")
  }

  /// Creates an open job without tasks.
  private func emptyJob() throws -> JobSpec {
    if let option = (task.taskOptionsGiven + arrayOptions.givenOptions + options.inputGiven).first {
      throw Self.noCommand(for: option)
    }
    var job = JobSpec(
      id: try task.jobID(),
      name: task.name ?? "",
      labels: try task.jobLabels()
    )
    job.role = try task.jobRole() ?? ""
    job.notes.comment = task.comment ?? ""
    try task.messages.apply(to: &job)
    job.isHeld = task.hold
    job.mayWaitForNodes = task.allowPending
    try arrayOptions.apply(to: &job)
    return try completedJob(job, nil)
  }

  /// The content of the job file. `nil`: there is none.
  private func readFileOption() throws -> [UInt8]? {
    guard let file = options.file else { return nil }
    if let option = (task.optionsReplacedByKeys + arrayOptions.givenOptions + options.inputGiven).first {
      throw UsageError(
        "\(option) can't be combined with a job file",
        hint: "set it in the file, for a task or under `defaults`"
      )
    }
    return try readFile(file)
  }

  private func job(fromFile file: String, _ bytes: [UInt8], _ addition: OpenOptions.Addition?) throws
    -> JobSpec
  {
    let submitter = try task.submitterContext(task.variableChoice)
    let fileOptions = try task.fileOptions(parameters: options.parameters)
    var job: JobSpec
    do {
      job = try readJobFile(
        bytes,
        id: addition?.job ?? task.id.map { JobID($0) },
        addition: addition?.name ?? "",
        user: "",
        submitter: submitter,
        options: fileOptions
      )
    } catch {
      // A job file can start with #!, too.
      guard Script.isScript(bytes), !String(decoding: bytes, as: UTF8.self).contains("tasks:") else {
        throw error
      }
      throw Refusal(
        .invalid,
        "\(file.quoted) is a script, not a job file",
        hint: "leave out -f: `reeve submit \(file.shellWord)`"
      )
    }
    if let name = task.name { job.name = name }
    if let comment = task.comment { job.notes.comment = comment }
    try task.messages.apply(to: &job)
    if task.hold { job.isHeld = true }
    if options.opening.open { job.isOpen = true }
    if task.allowPending { job.mayWaitForNodes = true }
    try arrayOptions.apply(to: &job)
    if !task.labels.isEmpty { job.labels = try task.jobLabels() }
    try job.validate()
    return job
  }

  private func report(_ submitted: Submitted, _ job: JobSpec, result: [Field] = []) {
    // Any other repeat is this process's own, after a lost answer.
    let isKnown = submitted.isDuplicate && !job.addition.isEmpty && task.id != nil
    let fields = [
      Field("id", .text(submitted.id.text)), Field("tasks", .integer(submitted.tasks)),
      Field("known", .flag(isKnown)),
    ]
    let duplicateNote = isKnown ? " (already submitted)" : ""
    let actionText = !job.addition.isEmpty ? "added to" : job.isOpen ? "opened" : "submitted"
    var line = "\(actionText) job \(submitted.id): \(Amounts.count(submitted.tasks, "task"))\(duplicateNote)"
    if let plan = submitted.report { line += "\n" + plan.text }
    let submission = fields + (submitted.report?.fields ?? []) + submitted.warnings.fields
    output.report(
      submission + result.filter { field in !submission.contains { $0.name == field.name } },
      line: options.quiet ? submitted.id.text : line
    )
    guard !output.json else { return }
    submitted.report?.reportWarnings()
    submitted.warnings.report()
  }
}

/// The options of `reeve submit`, apart from its words.
struct SubmitOptions: ParsableArguments {
  @OptionGroup var task: TaskOptions
  @OptionGroup var files: UploadOptions
  @OptionGroup var arrayOptions: ArrayOptions
  @OptionGroup var opening: OpenOptions
  @OptionGroup var resuming: ResumeOptions

  @Option(
    name: [.customShort("f"), .customLong("file")],
    help: "Submit a job file (YAML or JSON), or - for standard input",
    completion: .file()
  )
  var file: String?

  @Option(
    name: .customLong("param"),
    help: ArgumentHelp("Set a parameter of the job file (repeatable)", valueName: "name=value")
  )
  var parameters: [String] = []

  @Option(
    help: ArgumentHelp(
      "Pass this file to the command's standard input",
      discussion: "The limit is 16MiB. Use - for your own standard input.",
      valueName: "file"
    ),
    completion: .file()
  )
  var stdin: String?

  @Flag(help: "Wait for the end and show the progress, as `reeve wait` does")
  var wait = false

  @Flag(help: "Check the job, but don't submit it")
  var dryRun = false

  @Flag(name: .shortAndLong, help: "Print only the job's ID")
  var quiet = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  /// `--stdin`, if it is given.
  var inputGiven: [String] { stdin == nil ? [] : ["--stdin"] }

  func readStandardInput(into job: inout JobSpec) throws {
    if let stdin { job.templates[0].standardInput = TaskInput(try StandardInput.read(stdin)) }
  }

  /// Rejects options that all read standard input. The second one would find nothing.
  func checkStandardInput(script: String) throws(UsageError) {
    let inputReaders = [
      ("the script", script == "-"), ("--stdin", stdin == "-"), ("--each-line", arrayOptions.eachLine == "-"),
      ("--from-json", arrayOptions.fromJson == "-"), ("--from-csv", arrayOptions.fromCsv == "-"),
    ]
    let readers = inputReaders.filter(\.1).map(\.0)
    guard readers.count < 2 else {
      throw UsageError(
        "\(readers[0]) and \(readers[1]) can't both be standard input",
        hint: "use a file for one of them"
      )
    }
  }
}

/// The bytes of a file, or of standard input for `-`.
package func readFile(_ path: String) throws -> [UInt8] {
  let file = path == "-" ? fdopen(STDIN_FILENO, "r") : fopen(path, "re")
  guard let file else {
    throw UsageError.unreadable(path.quoted)
  }
  defer { if path != "-" { fclose(file) } }
  var bytes: [UInt8] = []
  var chunk = [UInt8](repeating: 0, count: 1 << 20)
  while true {
    let count = fread(&chunk, 1, chunk.count, file)
    if count == 0 { break }
    bytes += chunk[..<count]
  }
  guard ferror(file) == 0 else {
    throw UsageError.unreadable(path.quoted)
  }
  return bytes
}
