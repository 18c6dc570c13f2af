// Makes the job of a run from that of its schedule.
extension JobSchedule {
  /// Each task of a schedule has this variable. It also permits the placeholders for the planned time.
  package static let variable = TaskTemplate.Variable(name: "REEVE_PLANNED_TIME", value: "%{planned}")
  /// The label of a run with the name of its schedule.
  static let label = "schedule"
  /// These limits bound the turn that submits a run.
  private static let jobBytesMax = 1 << 20
  private static let entriesMax = 10_000

  /// Inserts the planned time, in the form of `ZoneRules.text`. Nodes replace the other placeholders.
  package func job(plannedFor time: String) -> JobSpec {
    func expand(_ word: String) -> String {
      guard word.utf8.contains(UInt8(ascii: "%")) else { return word }
      let bytes = ArraySlice(word.utf8)
      var result = [UInt8]()
      var end = 0
      let uses = Placeholders.find(in: bytes)
      let planned = uses.filter { $0.name == "planned" || $0.name == "planned_date" }
      for (name, range) in planned {
        result += bytes[end..<range.lowerBound]
        result += time.utf8.prefix(name == "planned" ? Int.max : "2027-03-01".utf8.count)
        end = range.upperBound
      }
      result += bytes[end...]
      // A time within another placeholder stays, and is rejected. Otherwise only some runs would be valid.
      let isNested = Placeholders.find(in: result[...]).count > uses.count - planned.count
      return isNested ? word : String(decoding: result, as: UTF8.self)
    }
    var run = job
    run.templates = job.templates.map { template in
      var task = template
      task.command = task.command.map(expand)
      task.directory = task.directory.map(expand)
      task.inputs = task.inputs.map(expand)
      task.outputs = task.outputs.map(expand)
      task.outputFiles.stdout = task.outputFiles.stdout.map(expand)
      task.outputFiles.stderr = task.outputFiles.stderr.map(expand)
      for i in task.environment.indices { task.environment[i].value = expand(task.environment[i].value) }
      return task
    }
    guard job.arguments.strings.bytes.hasPercent else { return run }
    run.arguments = PackedLists()
    for entry in 0..<job.entryCount { run.arguments.append(job.arguments[entry].map(expand)) }
    return run
  }

  /// Validates the job with the longest form of a time, so that the core needn't validate each run.
  package func validateJob() throws(Refusal) {
    guard job.wireBytesMax <= Self.jobBytesMax, job.entryCount <= Self.entriesMax else {
      let problem =
        "a schedule's job is limited to \(Self.jobBytesMax >> 20)MiB and \(Self.entriesMax) tasks or arrays"
      throw Refusal(.tooLarge, field: "tasks", problem, hint: "use arrays, or let a task submit the job")
    }
    let conflicts: [(isGiven: Bool, field: String, noun: String, hint: String)] = [
      (!job.id.text.isEmpty, "id", "have an ID", "leave it out, because each run gets a number"),
      (job.isOpen, "open", "be open", "list all its tasks"),
      (job.isSingleton, "singleton", "be a singleton", "use --overlap queue"),
      (
        job.templates.contains { $0.beginTime != nil }, "tasks", "have a begin time",
        "put it into the cron line"
      ),
      (job.templates.contains { $0.hasTerminal }, "terminal", "have a terminal", "use `reeve run`"),
      (
        job.labels.count { $0.name == Self.label } > 1, "labels", "set the label \"schedule\"", "leave it out"
      ),
    ]
    for row in conflicts where row.isGiven {
      throw Refusal(.invalid, field: row.field, "a schedule's job can't \(row.noun)", hint: row.hint)
    }
    let run = job(plannedFor: "2027-03-01T02:00:00+01:00")
    // The archive is searched for the data sets of the schedule's own job.
    for (input, expanded) in zip(job.templates.flatMap { $0.inputs }, run.templates.flatMap { $0.inputs })
    where DataName.set(of: input, in: job.id) != DataName.set(of: expanded, in: job.id) {
      let problem = "the planned time changes the data set of the input \(input.quoted)"
      throw Refusal(.invalid, field: "tasks", problem, hint: "use %{planned_date}, and only in the path")
    }
    try run.validate()
    try run.validatePlaceholders()
  }
}

extension JobSpec {
  /// The schedule that the job's label names. If that exists, the job is one of its runs.
  package var scheduleKey: JobSchedule.Key? {
    labels.first { $0.name == JobSchedule.label }.map { JobSchedule.Key(user: user, name: $0.value) }
  }

  /// Names the first text such as `{planned_date}` in the job of a schedule, because all runs would share it.
  package var plannedTimeWarnings: [Refusal] {
    let meanings = ["planned": "planned", "planned_date": "planned_date"]
    let paths = templates.flatMap { [$0.directory, $0.outputFiles.stdout, $0.outputFiles.stderr] }
    let files = templates.flatMap { $0.inputs + $0.outputs }
    let commands = (0..<entryCount).flatMap { command($0) }
    for text in commands + files + paths.compactMap({ $0 }) {
      guard let found = Lookalike.placeholder(in: ArraySlice(text.utf8), meanings: meanings) else { continue }
      let problem = "\(found.text) isn't replaced by the planned time"
      return [Refusal(.invalid, field: "tasks", problem, hint: "write %{\(found.meaning)} for it")]
    }
    return []
  }

  /// Adds the label of a schedule, unless the job has it.
  package mutating func label(asRunOf name: String) {
    let label = TaskTemplate.Variable(name: JobSchedule.label, value: name)
    labels = (labels.filter { $0 != label } + [label]).sorted { $0.name < $1.name }
  }
}

extension TaskTemplate {
  /// The placeholders that a schedule will replace.
  var plannedPlaceholders: [String] {
    environment.contains(JobSchedule.variable) ? ["planned", "planned_date"] : []
  }
}
