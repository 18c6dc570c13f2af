package import ReeveModel

/// Options for running a recorded workflow again.
package struct WorkflowOptions: Sendable {
  /// The CPU time per recorded second, in seconds. 0: none.
  package var timeScale: Double
  /// The bytes to write per recorded byte of output. 0: no files.
  package var dataScale: Double
  /// Whether files are data of the job, so that tasks read the files of other tasks.
  package var sharesFiles: Bool
  /// Whether tasks sleep instead of using CPU time.
  package var sleeps: Bool
  /// The program and its first arguments, such as `reeve workflow task`.
  package var burner: [String]
  /// The memory that each task requests, in bytes.
  ///
  /// The amount is the same for all tasks, because recordings contain only a measured peak, or nothing.
  package var memory: Int64
  /// The most cores that a task requests, so that wide tasks fit on small nodes. `nil`: as recorded.
  package var coreLimit: Int?

  package init(
    timeScale: Double,
    dataScale: Double,
    sharesFiles: Bool = false,
    sleeps: Bool = false,
    burner: [String],
    memory: Int64 = 64 << 20,
    coreLimit: Int? = nil
  ) {
    self.timeScale = timeScale
    self.dataScale = dataScale
    self.sharesFiles = sharesFiles
    self.sleeps = sleeps
    self.burner = burner
    self.memory = memory
    self.coreLimit = coreLimit
  }
}

/// Creates a job with the structure of a workflow, whose tasks use CPU time and write files.
///
/// A task's command is `burner`, then `--cpu SECONDS` if there is time to use, and `--write BYTES` for each
/// recorded output if `dataScale` isn't 0. `SECONDS` is a decimal number without an exponent. A task with
/// neither option runs `/bin/true`. The caller sets the job's ID and its user.
/// - Throws: `.invalid` if an option is out of range. `JobSpec.validate` checks the other rules.
package func jobSpec(from workflow: Workflow, options: WorkflowOptions) throws(Refusal) -> JobSpec {
  try options.validate()
  guard !options.sharesFiles else { return try jobSpecWithFiles(from: workflow, options: options) }
  var job = JobSpec(id: JobID(""), name: workflow.name)
  var templates: [TaskTemplate: Int] = [:]
  for (index, task) in workflow.tasks.enumerated() {
    let arguments = try options.arguments(of: task)
    let command = arguments.isEmpty ? ["/bin/true"] : options.burner
    let template = TaskTemplate(command: command, resources: options.resources(of: task))
    let number = templates[template] ?? job.templates.count
    if number == job.templates.count {
      templates[template] = number
      job.templates.append(template)
    }
    job.append(
      name: taskName(of: task.id, index: index),
      template: number,
      arguments: arguments,
      after: task.parents.lazy.map { UInt32($0) }
    )
  }
  return job
}

/// Converts a task's ID to a valid name.
///
/// Characters that a name can't contain, and `%` itself, are percent-encoded. Different IDs have different
/// names: a long name is cut and ends with `%~` and the task's index, which no encoding produces.
func taskName(of id: String, index: Int) -> String {
  var name = ""
  for byte in id.utf8 {
    let isPlain = byte > 0x20 && byte < 0x7f && byte != UInt8(ascii: "/") && byte != UInt8(ascii: "%")
    name += isPlain ? String(Unicode.Scalar(byte)) : "%" + hexadecimal(byte)
  }
  if name == "." || name == ".." { return name.map { _ in "%2E" }.joined() }
  if name.isEmpty { return "%~\(index)" }
  guard name.utf8.count > Limits.nameBytes else { return name }
  let end = "%~\(index)"
  return String(name.prefix(Limits.nameBytes - end.utf8.count)) + end
}

func hexadecimal(_ byte: UInt8) -> String {
  let digits = String(byte, radix: 16, uppercase: true)
  return byte < 0x10 ? "0" + digits : digits
}

extension WorkflowOptions {
  fileprivate func validate() throws(Refusal) {
    for (field, scale) in [("time-scale", timeScale), ("data-scale", dataScale)] {
      guard scale.isFinite && scale >= 0 else {
        throw Refusal(
          .invalid,
          field: field,
          "invalid scale \(scale)",
          hint: "use 0 for none, 1 for the recorded values, or 0.01 for a hundredth"
        )
      }
    }
    if let coreLimit, coreLimit < 1 {
      throw Refusal(
        .invalid,
        field: "core-limit",
        "invalid number of CPUs \(coreLimit)",
        hint: "use at least 1"
      )
    }
  }

  fileprivate func arguments(of task: Workflow.Task) throws(Refusal) -> [String] {
    var arguments = try time(of: task)
    guard dataScale > 0 else { return arguments }
    for file in task.outputs { arguments += ["--write", String(try scaled(file, of: task))] }
    return arguments
  }

  /// The arguments that set a task's run time.
  func time(of task: Workflow.Task) throws(Refusal) -> [String] {
    let microseconds = task.runtime * timeScale * 1e6
    guard microseconds <= Double(Limits.timeLimit.microseconds) else {
      throw Refusal(
        .invalid,
        field: "time-scale",
        "scale \(timeScale) makes task \(task.id.quoted) run for more than ten years",
        hint: "use a smaller scale"
      )
    }
    return microseconds >= 0.5
      ? [sleeps ? "--sleep" : "--cpu", seconds(UInt64(microseconds + 0.5))] : []
  }

  /// The scaled size of a file, in bytes. Sizes are rounded up, so that only empty files stay empty.
  func scaled(_ file: Workflow.File, of task: Workflow.Task) throws(Refusal) -> Int64 {
    if dataScale == 1 { return file.size }
    let bytes = Double(file.size) * dataScale
    guard bytes <= Double(Limits.bytes) else {
      throw Refusal(
        .invalid,
        field: "data-scale",
        "scale \(dataScale) makes \(file.id.quoted) larger than 1EiB",
        hint: "use a smaller scale"
      )
    }
    let wholeBytes = Int64(bytes)
    return Double(wholeBytes) < bytes ? wholeBytes + 1 : wholeBytes
  }

  func resources(of task: Workflow.Task) -> Resources {
    let cores = min(task.coreCount ?? 1, coreLimit ?? .max)
    return Resources(cpuMillis: Int64(cores) * 1_000, memory: memory, disk: 0)
  }

  /// Formats a time as in `0.0123`, without an exponent or trailing zeros.
  private func seconds(_ microseconds: UInt64) -> String {
    var text = "\(microseconds / 1_000_000)"
    let remainder = microseconds % 1_000_000
    if remainder == 0 { return text }
    text += "." + String(String(remainder + 1_000_000).dropFirst())
    while text.last == "0" { text.removeLast() }
    return text
  }
}
