import ReeveModel

/// Creates a job whose tasks read and write real files.
///
/// A task's command is `burner`, its time, `--read FILE` for each input and `--make FILE=BYTES` for each
/// output. The content of the outputs depends on the inputs.
///
/// Files that no task writes are created first. Each task that is the first to read some of them gets a task
/// `%in.INDEX` for that. No encoded ID looks like this name.
func jobSpecWithFiles(from workflow: Workflow, options: WorkflowOptions) throws(Refusal) -> JobSpec {
  var job = JobSpec(id: JobID(""), name: workflow.name)
  var paths = FilePaths()
  let staged = filesFromOutside(of: workflow)
  var stageOf: [String: UInt32] = [:]
  for (stage, stagedInput) in staged.enumerated() {
    var template = TaskTemplate(
      command: options.burner,
      resources: Resources(cpuMillis: 1_000, memory: options.memory, disk: 0)
    )
    template.outputs = stagedInput.files.map { paths.path(of: $0) }
    let arguments = try options.making(stagedInput.files, of: workflow.tasks[stagedInput.index], &paths)
    for file in stagedInput.files { stageOf[file.id] = UInt32(stage) }
    append("%in.\(stagedInput.index)", template, arguments, after: [], to: &job)
  }
  for (index, task) in workflow.tasks.enumerated() {
    var template = TaskTemplate(command: options.burner, resources: options.resources(of: task))
    let inputs = task.foreignInputs
    let outputs = task.outputs.withoutRepeats
    template.inputs = inputs.map { paths.path(of: $0) }
    template.outputs = outputs.map { paths.path(of: $0) }
    var arguments = try options.time(of: task)
    for file in inputs { arguments += ["--read", paths.path(of: file)] }
    arguments += try options.making(outputs, of: task, &paths)
    let dependencies = Set(inputs.compactMap { stageOf[$0.id] }).union(
      task.parents.map { UInt32(staged.count + $0) }
    )
    append(taskName(of: task.id, index: index), template, arguments, after: dependencies.sorted(), to: &job)
  }
  return job
}

private func append(
  _ name: String,
  _ template: TaskTemplate,
  _ arguments: [String],
  after: [UInt32],
  to job: inout JobSpec
) {
  job.templates.append(template)
  job.append(name: name, template: job.templates.count - 1, arguments: arguments, after: after)
}

/// Files that no task writes, with the index of the first task that reads them.
private func filesFromOutside(of workflow: Workflow) -> [(index: Int, files: [Workflow.File])] {
  var seenFiles = Set(workflow.tasks.flatMap { $0.outputs.map(\.id) })
  var inputsByTask: [(index: Int, files: [Workflow.File])] = []
  for (index, task) in workflow.tasks.enumerated() {
    let files = task.foreignInputs.filter { seenFiles.insert($0.id).inserted }
    if !files.isEmpty { inputsByTask.append((index, files)) }
  }
  return inputsByTask
}

extension Workflow.Task {
  /// The inputs that the task doesn't write itself.
  fileprivate var foreignInputs: [Workflow.File] {
    let outputIDs = Set(outputs.map(\.id))
    return inputs.withoutRepeats.filter { !outputIDs.contains($0.id) }
  }
}

extension [Workflow.File] {
  fileprivate var withoutRepeats: [Workflow.File] {
    var seen: Set<String> = []
    return filter { seen.insert($0.id).inserted }
  }
}

extension WorkflowOptions {
  fileprivate func making(
    _ files: [Workflow.File],
    of task: Workflow.Task,
    _ paths: inout FilePaths
  ) throws(Refusal) -> [String] {
    var arguments: [String] = []
    for file in files { arguments += ["--make", "\(paths.path(of: file))=\(try scaled(file, of: task))"] }
    return arguments
  }
}

/// Names the files in sandboxes.
///
/// IDs of files can be any text, often long paths. A name contains neither a colon nor a wildcard.
private struct FilePaths {
  private var paths: [String: String] = [:]

  private static let bytesMax = 200

  /// The name for a file's ID.
  ///
  /// Letters, digits and a few signs remain, and other bytes are percent-encoded. A long name is cut and ends
  /// with `%~` and a number, which no encoding produces.
  mutating func path(of file: Workflow.File) -> String {
    if let existingPath = paths[file.id] { return existingPath }
    var path = ""
    for byte in file.id.utf8 {
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
        UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: "-"):
        path += String(Unicode.Scalar(byte))
      case UInt8(ascii: ".") where !path.isEmpty: path += "."
      default: path += "%" + hexadecimal(byte)
      }
    }
    if path.isEmpty || path.utf8.count > Self.bytesMax {
      path = "\(path.prefix(Self.bytesMax))%~\(paths.count)"
    }
    paths[file.id] = path
    return path
  }
}
