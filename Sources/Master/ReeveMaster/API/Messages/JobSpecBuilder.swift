package import ReeveAPI
import ReeveJobFile
package import ReeveModel
import ReeveReplication
import SwiftProtobuf

/// Builds the columns of a job from plain messages, which may arrive in parts.
///
/// The result equals that of a job file with the same settings. Errors name fields within a `JobSpec` message.
package struct JobSpecBuilder: Sendable {
  private var job = JobSpec(id: JobID(""))
  private var defaults = TaskTemplate()
  private var templateNumbers: [TaskTemplate: UInt32] = [:]
  /// They are resolved at the end, because they can name later tasks. Sorted by entry.
  private var dependencies: [ExternalDependency] = []
  /// The size of the job so far. It bounds the memory that an endless stream can take.
  private var jobSizeBytes = 0

  /// Reads the settings of a job, and the tasks that the message contains.
  /// - Parameters:
  ///   - spec: the message.
  ///   - addition: the name of an addition to an open job. Empty: a job of its own.
  /// - Throws: if a value can't be converted.
  package init(_ spec: Reeve_Api_V1_JobSpec, addition: String = "") throws(Refusal) {
    job.addition = addition
    job.name = spec.name
    job.role = spec.role
    job.labels = [TaskTemplate.Variable](spec.labels)
    job.failuresMax = UInt32(
      try Refusal.check(spec.maxFailures, in: 0...Int32(Limits.tasks), field: "max_failures")
    )
    job.isHeld = spec.hold
    job.mayWaitForNodes = spec.allowPending
    job.isOpen = spec.open
    job.isSingleton = spec.singleton
    job.notes = JobNotes(
      comment: spec.comment,
      submitDirectory: spec.submitDirectory,
      scriptPath: spec.scriptPath
    )
    if spec.hasNotify { job.notes.notify = try NotifyRule(spec.notify) }
    job.localFiles = LocalFiles(spec.localFiles)
    do throws(Refusal) { try readDefaults(spec.defaults) } catch { throw error.below("defaults") }
    if spec.terminal {
      defaults.hasTerminal = true
      defaults.onNodeLoss = .fail
    }
    try append(spec.tasks)
  }

  /// Adds tasks after the previous ones.
  package mutating func append(_ tasks: [Reeve_Api_V1_TaskSpec]) throws(Refusal) {
    for task in tasks {
      let entry = job.entryCount
      if defaults.hasTerminal, entry > 0 || task.hasArray || job.isOpen {
        throw Refusal(
          .invalid,
          field: "terminal",
          "a job with a terminal can have only one task",
          hint: "submit a job for each terminal"
        )
      }
      do throws(Refusal) { try append(task, as: entry) } catch { throw error.below("tasks[\(entry)]") }
      guard entry < Limits.tasks, jobSizeBytes <= JournalCapacity.payloadBytesMax else {
        throw Refusal(
          .tooLarge,
          field: "tasks",
          "the job has more than \(Limits.tasks) tasks or \(JournalCapacity.payloadBytesMax >> 20) MiB",
          hint: "split it into several jobs"
        )
      }
    }
  }

  /// Resolves the dependencies. The job isn't validated, because each submission does that.
  /// - Returns: the job, without ID, key and user.
  package func finish() -> JobSpec {
    guard !dependencies.isEmpty else { return job }
    var job = job
    let index = NameIndex(of: job.taskNames)
    var remainingDependencies = dependencies[...]
    job.dependencyEnds.removeAll()
    for entry in 0..<UInt32(job.entryCount) {
      job.dependencyEnds.append(UInt32(job.dependencies.count))
      while let dependency = remainingDependencies.first, dependency.entry == entry {
        remainingDependencies.removeFirst()
        if dependency.isOwn, !dependency.kind.needsOtherJob,
          let target = job.entry(named: dependency.task, index)
        {
          job.appendDependency(UInt32(target), dependency.kind)
        } else {
          job.externalDependencies.append(dependency)
        }
      }
    }
    return job
  }

  private mutating func readDefaults(_ spec: Reeve_Api_V1_TaskSpec) throws(Refusal) {
    let ownFields = [
      ("task_id", !spec.taskID.isEmpty), ("command", !spec.command.isEmpty),
      ("shell_command", !spec.shellCommand.isEmpty), ("array", spec.hasArray),
      ("dependencies", !spec.dependencies.isEmpty),
    ]
    for (field, isSet) in ownFields where isSet {
      throw Refusal(.invalid, field: field, "\(field) can't have a default", hint: "set it in each task")
    }
    try defaults.apply(spec)
    if spec != Reeve_Api_V1_TaskSpec() { try validateDefaults() }
  }

  /// Validates the defaults that don't depend on other settings. The rest is validated with each task.
  private func validateDefaults() throws(Refusal) {
    let path = "tasks[0]"
    var blank = TaskTemplate()
    blank.command = ["true"]
    var defaultsOnly = blank
    defaultsOnly.resources = defaults.resources
    defaultsOnly.priority = defaults.priority
    defaultsOnly.retry = defaults.retry
    defaultsOnly.environment = defaults.environment
    defaultsOnly.labels = defaults.labels
    defaultsOnly.directory = defaults.directory
    defaultsOnly.constraints = defaults.constraints
    defaultsOnly.secrets = defaults.secrets
    defaultsOnly.preferences = defaults.preferences
    do throws(Refusal) { try defaultsOnly.validate(at: path) } catch {
      throw error.at(String(error.withSpecField.field.dropFirst(path.count + 1)))
    }
    blank.inheritedEnvironment = defaults.inheritedEnvironment
    do throws(Refusal) { try blank.validate(at: path) } catch { throw error.at("inherited_env") }
  }

  private mutating func append(_ task: Reeve_Api_V1_TaskSpec, as entry: Int) throws(Refusal) {
    guard task.command.isEmpty || task.shellCommand.isEmpty else {
      throw .mutuallyExclusive("shell_command", and: "command")
    }
    var command = (shared: Array(task.command.prefix(1)), own: Array(task.command.dropFirst()))
    if !task.shellCommand.isEmpty {
      do throws(Refusal) { command = try Script.command(ofText: task.shellCommand) } catch {
        throw error.at("shell_command")
      }
    }
    var template = defaults
    try template.apply(task)
    guard !command.shared.isEmpty || template.hasImage else {
      throw .missing("command", hint: #"set it to a list such as ["echo", "hello"], or set shell_command"#)
    }
    template.command = command.shared
    if task.hasArray {
      let array = try TaskArray(task.array, entry: UInt32(entry))
      jobSizeBytes += array.values.bytes.count + array.values.count + 8 * array.runs.count
      jobSizeBytes += array.grid?.wireBytesMax ?? 0
      job.arrays.append(array)
    }
    for (i, message) in task.dependencies.enumerated() {
      do throws(Refusal) { dependencies.append(try ExternalDependency(message, entry: UInt32(entry))) } catch
      {
        throw error.below("dependencies[\(i)]")
      }
      jobSizeBytes += 8 + message.taskID.utf8.count + message.jobID.utf8.count
    }
    let position = job.addition.isEmpty ? "\(entry)" : "\(entry)-\(job.addition)"
    let name = task.taskID.isEmpty ? position : task.taskID
    jobSizeBytes += command.own.reduce(name.utf8.count) { $0 + $1.utf8.count + 1 }
    let number = number(of: template)
    job.append(name: name, template: Int(number), arguments: command.own, after: EmptyCollection())
  }

  private mutating func number(of template: TaskTemplate) -> UInt32 {
    // Most tasks have the template of the previous one, and comparing is cheaper than hashing.
    if let last = job.taskTemplates.last, job.templates[Int(last)] == template { return last }
    if let existingNumber = templateNumbers[template] { return existingNumber }
    let number = UInt32(job.templates.count)
    jobSizeBytes += template.wireBytesMax
    // The journal stores equal variables of neighbouring templates once.
    if template.inheritedEnvironment == job.templates.last?.inheritedEnvironment {
      jobSizeBytes -= JobSpec.bytesMax(of: template.inheritedEnvironment)
    }
    templateNumbers[template] = number
    job.templates.append(template)
    return number
  }
}

extension TaskArray {
  fileprivate init(_ spec: Reeve_Api_V1_ArraySpec, entry: UInt32) throws(Refusal) {
    let count = try Refusal.check(spec.count, in: 0...Int32(Limits.tasks), field: "array.count")
    let parallel = try Refusal.check(
      spec.maxParallel,
      in: 0...Int32(Limits.arrayIndex),
      field: "array.max_parallel"
    )
    let axes = spec.grid.map { Grid.Axis($0.name, PackedStrings($0.values)) }
    let grid = axes.isEmpty ? nil : try Grid(axes, field: "array.grid")
    let valueCount = grid?.count ?? spec.values.count
    var parsed: (runs: [IndexRun], parallel: UInt32) = ([], 0)
    if spec.indices.isEmpty {
      guard count > 0 || valueCount > 0 else {
        throw Refusal(
          .invalid,
          field: "array",
          "the array has no tasks",
          hint: "set count, indices, values or grid"
        )
      }
      parsed.runs = [IndexRun(first: 0, count: count > 0 ? UInt32(count) : UInt32(valueCount))]
    } else {
      guard count == 0 else { throw .mutuallyExclusive("array.indices", and: "array.count") }
      parsed = try Self.parse(spec.indices, field: "array.indices")
    }
    guard parsed.parallel == 0 || parallel == 0 else {
      throw .mutuallyExclusive("array.max_parallel", and: "% in array.indices")
    }
    let limit = max(UInt32(parallel), parsed.parallel)
    self.init(entry: entry, runs: parsed.runs, parallel: limit, values: PackedStrings(spec.values))
    self.grid = grid
  }
}

extension JobFileOptions {
  init(_ message: Reeve_Api_V1_JobFileOptions) throws(Refusal) {
    self.init()
    var settings = Reeve_Api_V1_TaskSpec()
    var template = TaskTemplate()
    if message.hasBeginTime { settings.beginTime = message.beginTime }
    do throws(Refusal) { try template.apply(settings) } catch { throw error.below("file_options") }
    parameters = message.params
    environment = [TaskTemplate.Variable](message.env)
    secrets = message.secrets
    beginTime = template.beginTime
    if !message.role.isEmpty {
      try TaskName.validate(message.role, of: "role", field: "file_options.role")
      role = message.role
    }
    if message.hasPriority { priority = message.priority }
    for (i, dependency) in message.dependencies.enumerated() {
      do throws(Refusal) { dependencies.append(try ExternalDependency(dependency, entry: 0)) } catch {
        throw error.below("file_options.dependencies[\(i)]")
      }
    }
  }
}

extension ExternalDependency {
  init(_ message: Reeve_Api_V1_Dependency, entry: UInt32) throws(Refusal) {
    guard !message.taskID.isEmpty || !message.jobID.isEmpty else {
      throw .missing("task_id", hint: "name the task to wait for, or set job_id")
    }
    let condition: DependencyKind.Condition =
      switch message.condition {
      case .unspecified, .succeeded: .succeeded
      case .failed: .failed
      case .ended: .ended
      case .started: .started
      case .unsuccessful: .unsuccessful
      case .UNRECOGNIZED: throw .invalidEnum(message.condition, field: "condition")
      }
    var kind = DependencyKind(condition, isEach: message.each)
    kind.isAlternative = message.alternative
    kind.followsSlurm = message.followsSlurm
    self.init(entry: entry, job: JobID(message.jobID), task: message.taskID, kind)
  }
}

extension LocalFiles {
  init(_ message: Reeve_Api_V1_LocalFiles) {
    self.init()
    isComplete = message.complete
    stamps = message.files.map {
      // A file can have any time, and times are only compared.
      let time = WallTime(
        microseconds: $0.changeTime.seconds &* 1_000_000 &+ Int64($0.changeTime.nanos / 1_000)
      )
      return Stamp(name: $0.name, bytes: $0.sizeBytes, changed: time)
    }
  }
}
