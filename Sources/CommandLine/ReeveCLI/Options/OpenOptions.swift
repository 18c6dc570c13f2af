import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveRuntime

/// Options for open jobs, to which tasks can be added.
struct OpenOptions: ParsableArguments {
  @Flag(
    help: ArgumentHelp(
      "Keep the job open for more tasks until `reeve close`",
      discussion: "An open job can start without a command."
    )
  )
  var open = false

  @Option(
    help: ArgumentHelp(
      "Add the tasks to this open job",
      discussion: "`last` is your newest job. --wait waits for the whole job.",
      valueName: "job"
    )
  )
  var job: Selector?

  /// The name of an addition, and the job that it extends.
  struct Addition: Sendable {
    var job: JobID
    var name: String
  }

  /// Finds the open job that `--job` names. `nil`: the command submits a job of its own.
  func addition(named id: String?, _ connection: ConnectionOptions) async throws -> Addition? {
    guard let job else { return nil }
    if open {
      throw UsageError.conflict("--open", "--job", hint: "leave out --open: the job of --job is open already")
    }
    try job.checkWholeJob("--job")
    if let id { try JobID(id).validate() }
    let head = try await connection.with { try await job.jobID($0) }
    return Addition(job: head, name: id ?? JobID.random().text)
  }
}

extension TaskOptions {
  /// The ID of a new job. Empty: the master gives it a number.
  func jobID() throws(Refusal) -> JobID {
    if let id { try JobID(id).validate() }
    return JobID(id ?? "")
  }
}

extension JobSpec {
  /// Turns a job with one entry into an addition to another job.
  ///
  /// Names are unique within a job. An entry without a name therefore gets one that contains the addition's
  /// name.
  mutating func add(to addition: OpenOptions.Addition, name: String?) {
    id = addition.job
    self.addition = addition.name
    self.name = ""
    taskNames = PackedStrings([name ?? "\(taskNames[0])-\(addition.name)"])
  }
}
