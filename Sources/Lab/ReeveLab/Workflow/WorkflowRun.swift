import ArgumentParser
import ReeveCLI
import ReeveClient
import ReeveCommandClient
import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct WorkflowRun: Command {
  static let configuration = CommandConfiguration(
    commandName: "run",
    abstract: "Run a recorded workflow (WfFormat) as real processes",
    discussion: """
      Example:
        reeve workflow run montage.json --time-scale 0.01

      Each task uses as much CPU time and writes as much data as was recorded, times a factor. The exit \
      code is that of `reeve wait`.
      """
  )

  @Argument(help: "WfFormat file, which can be gzipped, or - for standard input", completion: .file())
  var file: String

  @Option(help: ArgumentHelp("Factor for the recorded CPU time; 0 uses none", valueName: "factor"))
  var timeScale = 1.0

  @Option(help: ArgumentHelp("Factor for the recorded output; 0 writes none", valueName: "factor"))
  var dataScale = 1.0

  @Flag(
    help: ArgumentHelp(
      "Let tasks read the files that other tasks wrote",
      discussion: "Tasks named %in.K create the first files."
    )
  )
  var files = false

  @Flag(help: "Sleep instead of using CPU time, to simulate many nodes")
  var sleep = false

  @Option(help: "Job ID (default: a number)")
  var id: String?

  @Flag(inversion: .prefixedNo, help: "Choose whether to wait for the end (default: --wait)")
  var wait = true

  @Flag(name: .shortAndLong, help: "Print only the job's ID, and no progress")
  var quiet = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let job = try makeJob()
    return try await connection.with { client in
      let submitted = try await wait ? client.start(job) : client.submit(job)
      let line = "submitted job \(submitted.id): \(Amounts.count(submitted.tasks, "task"))"
      output.report(
        [Field("id", .text(submitted.id.text)), Field("tasks", .integer(submitted.tasks))],
        line: quiet ? submitted.id.text : line
      )
      guard wait else { return ExitStatus.done }
      return try await JobWait(jobs: [submitted.id], quiet: quiet || output.json)
        .perform(client, after: submitted.updates)
    }
  }

  private func makeJob() throws -> JobSpec {
    let bytes = try readFile(file)
    if file.hasSuffix(".yaml") || file.hasSuffix(".yml"), (try? readWorkflow(bytes)) == nil {
      throw Refusal(
        .invalid,
        "\(file.quoted) isn't a recorded workflow in WfFormat",
        hint: "for a job file, use `reeve submit -f \(file.shellWord)`"
      )
    }
    let workflow = try readWorkflow(bytes)
    let options = WorkflowOptions(
      timeScale: timeScale,
      dataScale: dataScale,
      sharesFiles: files,
      sleeps: sleep,
      burner: [Executable.path, "workflow", "task"]
    )
    var job = try jobSpec(from: workflow, options: options)
    if let id {
      job.id = JobID(id)
      try job.id.validate()
    }
    try job.validate()
    return job
  }
}
