package import ReeveModel

/// Reads a job file in YAML or JSON.
///
/// The keys are those of `JobKey` and `TaskKey`, and unknown keys are errors. Tasks with the same program and
/// settings share a template, even if their arguments differ. The result has passed every rule of
/// `JobSpec.validateContents`.
/// - Parameters:
///   - bytes: the file.
///   - id: the job's ID, which replaces the one in the file. Without either, the ID stays empty, and the
///     master gives the job a number.
///   - addition: the name of an addition to the open job with this ID. Empty: a job of its own.
///   - user: the owner of the job.
///   - submitter: what tasks take over from the submitting process. `nil`: nothing, so that they start in
///     their sandboxes.
///   - options: values that take precedence over those in the file.
/// - Returns: a valid job, whose ID may be empty.
/// - Throws: a refusal whose message begins with the position, such as `line 12, column 7: `, and whose field
///   is a path such as `tasks[4].memory`.
/// - Complexity: O(bytes). A file of 100,000 tasks takes some tenths of a second.
package func readJobFile(
  _ bytes: [UInt8],
  id: JobID?,
  addition: String = "",
  user: String,
  submitter: SubmitterContext? = nil,
  options: JobFileOptions = JobFileOptions()
) throws(Refusal) -> JobSpec {
  try readJob(
    from: Document.read(bytes),
    id: id,
    addition: addition,
    user: user,
    submitter: submitter,
    options: options
  )
}

/// Creates a job from a document that is already parsed.
package func readJob(
  from document: Document,
  id: JobID?,
  addition: String = "",
  user: String,
  submitter: SubmitterContext? = nil,
  options: JobFileOptions = JobFileOptions()
) throws(Refusal) -> JobSpec {
  let expanded = try document.replacingParameters(options.parameters)
  var reader = JobFileReader(document: expanded, submitter: submitter)
  reader.job.user = user
  reader.job.addition = addition
  try reader.readHead()
  if let id {
    try id.validate()
    reader.job.id = id
  }
  try reader.readTasks()
  try reader.apply(options)
  try reader.validate()
  reader.job.localFiles = options.localFiles
  return reader.job
}

/// Builds a job from a document, column by column.
struct JobFileReader {
  let document: Document
  /// The properties that tasks take over from the submitting process. `nil`: none.
  let submitter: SubmitterContext?
  var job = JobSpec(id: JobID(""))
  var defaults = TaskFields()
  /// The nodes of `defaults` and `tasks`.
  var defaultsNode: Int?
  var tasksNode: Int?

  var names = StringColumn()
  var arguments = StringColumn()
  var argumentEnds: [UInt32] = []
  /// The node of each task's `after`. 0: the task has none. Names are resolved when all of them are known.
  var afterNodes: [UInt32] = []
  var templateNumbers: [TaskTemplate: UInt32] = [:]

  init(document: Document, submitter: SubmitterContext?) {
    self.document = document
    self.submitter = submitter
  }

  /// Reads all keys of the job except `tasks`.
  mutating func readHead() throws(Refusal) {
    guard document.kind(0) == .object else {
      throw document.refusal(
        .invalid,
        at: 0,
        "a job file must be one object",
        hint: "use a form such as {\"tasks\": [{\"command\": […]}]}"
      )
    }
    for (keyNode, value) in document.children(of: 0) {
      let word = document.string(keyNode)
      guard let key = JobKey(rawValue: word) else { throw unknownJobKey(word, at: keyNode) }
      switch key {
      case .id:
        guard job.addition.isEmpty else {
          throw document.refusal(
            .invalid,
            at: keyNode,
            field: word,
            "the tasks are added to a job that already has an ID",
            hint: "leave \"id\" out"
          )
        }
        job.id = JobID(try text(of: value, "id"))
        if job.id.text.isEmpty {
          throw invalidValue(value, word, "an ID such as \"nightly\", or leave it out")
        }
      case .name: job.name = try text(of: value, "name")
      case .labels: job.labels = try variables(of: value, "labels")
      case .role:
        job.role = try text(of: value, word)
        if job.role.isEmpty { throw invalidValue(value, word, "a role from `reeve roles`, or leave it out") }
      case .maxFailures:
        job.failuresMax = try wholeNumber(value, word, UInt32(Limits.tasks))
        if job.failuresMax == 0 {
          throw invalidValue(value, word, "1 or more, or leave it out for no limit")
        }
      case .hold: job.isHeld = try flag(value, word)
      case .allowPending: job.mayWaitForNodes = try flag(value, word)
      case .open: job.isOpen = try flag(value, word)
      case .notify: job.notes.notify = try notifyRule(of: value)
      case .params: break
      case .defaults: defaultsNode = value
      case .tasks: tasksNode = value
      }
    }
    if let defaultsNode { defaults = try readFields(of: defaultsNode, .defaults, over: TaskFields()) }
  }

  mutating func readTasks() throws(Refusal) {
    guard let tasksNode else {
      throw document.refusal(
        .invalid,
        at: 0,
        field: "tasks",
        "the job has no \"tasks\"",
        hint: "add a list with at least one task"
      )
    }
    guard document.kind(tasksNode) == .array else {
      throw document.refusal(
        .invalid,
        at: tasksNode,
        field: "tasks",
        "\"tasks\" must be a list",
        hint: "use a form such as [{\"command\": […]}]"
      )
    }
    guard document.count(tasksNode) > 0 else {
      throw document.refusal(
        .invalid,
        at: tasksNode,
        field: "tasks",
        "the job has no tasks",
        hint: "add at least one task"
      )
    }
    for (index, child) in document.children(of: tasksNode).enumerated() {
      let owner = FieldOwner.task(index)
      try append(readFields(of: child.value, owner, over: defaults), at: child.value, owner)
    }
    if let submitter {
      for i in job.templates.indices {
        if !job.templates[i].hasImage { job.templates[i].inheritedEnvironment = submitter.environment }
        job.templates[i].umask = submitter.umask
      }
    }
    job.taskNames = names.packed
    guard let lists = PackedLists(strings: arguments.packed, ends: argumentEnds) else {
      preconditionFailure(
        "\(argumentEnds.count) argument lists do not end with their \(arguments.count) strings"
      )
    }
    job.arguments = lists
    try resolveDependencies()
  }

  /// Applies the rules of the model, and adds positions in the file to their refusals.
  func validate() throws(Refusal) {
    do throws(Refusal) {
      try job.validateID()
      try job.validateContents()
      try job.validatePlaceholders()
    } catch {
      throw document.refusal(
        error.code,
        at: node(of: error.field),
        field: error.field,
        error.message,
        hint: error.hint
      )
    }
  }

  func flag(_ value: Int, _ path: String) throws(Refusal) -> Bool {
    guard document.kind(value) == .bool else { throw invalidValue(value, path, "true or false") }
    return document.string(value) == "true"
  }

  private func unknownJobKey(_ word: String, at node: Int) -> Refusal {
    let hint =
      TaskKey(rawValue: word) == nil
      ? suggestion(for: word, among: JobKey.allCases.map(\.rawValue))
      : "move it into a task, or under \"defaults\""
    return document.refusal(
      .unknownKey,
      at: node,
      field: word,
      "unknown job key \(word.quoted)",
      hint: hint ?? "list all keys with `reeve schema`"
    )
  }
}

/// Collects bytes for a `PackedStrings`, without creating a `String` for each text.
struct StringColumn {
  private var bytes: [UInt8] = []
  private var ends: [UInt32] = []

  var count: Int { ends.count }

  mutating func append(_ text: (bytes: [UInt8], range: Range<Int>)) {
    bytes.append(contentsOf: text.bytes[text.range])
    ends.append(UInt32(bytes.count))
  }

  mutating func append(_ text: String) {
    bytes.append(contentsOf: text.utf8)
    ends.append(UInt32(bytes.count))
  }

  var packed: PackedStrings {
    guard let packed = PackedStrings(bytes: bytes, ends: ends) else {
      preconditionFailure("\(ends.count) strings do not end with their \(bytes.count) bytes")
    }
    return packed
  }
}
