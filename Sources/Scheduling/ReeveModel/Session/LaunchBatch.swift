/// Launches that are sent together, in the order in which they are placed.
package struct LaunchBatch: Hashable, Sendable {
  package var launches: [Launch]
  /// Task names, one per launch in the same order.
  package var names: PackedStrings
  /// Arguments after the template's command, one list per launch in the same order.
  package var arguments: PackedLists
  /// Values of array tasks, one per launch in the same order. Empty: no launch has a value.
  package private(set) var values: PackedStrings
  /// Outputs of other tasks that launches refer to, in launch order. Adjacent launches share equal values.
  package private(set) var outputs: [LaunchOutputs]
  private var attachedBytes = 0
  /// Templates that this stream hasn't carried yet.
  package private(set) var newTemplates: [NumberedTemplate]
  private var templateBytes = 0
  /// The gangs that have members among the launches.
  package private(set) var gangs: [GangLaunch] = []

  /// Size in bytes at which a batch is sent as a message of its own.
  ///
  /// A batch may exceed it by one launch and still fit on the stream. Larger batches would delay other
  /// messages.
  private static let bytesMax = 4 << 20

  package struct Launch: Hashable, Sendable {
    package var attempt: AttemptID
    package var task: TaskNumber
    package var template: TemplateNumber
    /// Array index. `nil`: the task isn't part of an array.
    package var index: UInt32?
    /// The task's priority. It isn't sent to nodes.
    package var priority: Int32

    package init(
      attempt: AttemptID,
      task: TaskNumber,
      template: TemplateNumber,
      index: UInt32? = nil,
      priority: Int32 = 0
    ) {
      self.attempt = attempt
      self.task = task
      self.template = template
      self.index = index
      self.priority = priority
    }
  }

  package struct LaunchOutputs: Hashable, Sendable {
    /// Indices of the launches that get these values.
    package var lines: Range<Int>
    package var values: [ReferredOutput]

    package init(lines: Range<Int>, values: [ReferredOutput]) {
      self.lines = lines
      self.values = values
    }
  }

  package init() {
    launches = []
    names = PackedStrings()
    arguments = PackedLists()
    values = PackedStrings()
    outputs = []
    newTemplates = []
  }

  /// Creates a batch from received columns. The caller has checked that they match.
  package init(launches: [Launch], names: PackedStrings, arguments: PackedLists, values: PackedStrings) {
    self.launches = launches
    self.names = names
    self.arguments = arguments
    self.values = values
    outputs = []
    newTemplates = []
  }

  package var count: Int { launches.count }
  package var isEmpty: Bool { launches.isEmpty }

  /// Whether the batch must be sent before more launches are added.
  package var isFull: Bool {
    let texts =
      names.bytes.count + arguments.strings.bytes.count + values.bytes.count + templateBytes + attachedBytes
    return texts + Self.launchBytes * count + Self.endBytes * arguments.strings.count >= Self.bytesMax
  }

  /// Bytes per launch without its texts, and bytes for the end of each argument.
  private static let launchBytes = 32
  private static let endBytes = 4
  /// Bytes for the index and the separator of an array task.
  private static let indexBytes = 11

  /// Whether all tasks of a job are certain to fit into one empty batch.
  ///
  /// `constraints` apply in addition to those of the templates.
  package static func holds(_ spec: JobSpec, with constraints: [AttributeConstraint] = []) -> Bool {
    var bytes = spec.templates.reduce(0) {
      $0 + spec.id.text.utf8.count + spec.user.utf8.count + $1.wireBytesMax + constraints.wireBytesMax
    }
    var arrays = spec.arrays[...]
    for entry in 0..<spec.entryCount {
      let strings = spec.arguments.range(entry)
      let texts = strings.reduce(spec.taskNames.range(entry).count) {
        $0 + spec.arguments.strings.range($1).count + endBytes
      }
      var count = 1
      if let array = arrays.first, Int(array.entry) == entry {
        arrays.removeFirst()
        count = array.count
        bytes += array.values.bytes.count + (indexBytes + (array.grid?.valueBytesMax ?? 0)) * count
      }
      bytes += (launchBytes + texts) * count
      guard bytes < bytesMax else { return false }
    }
    return true
  }

  /// Adds a template. Call this before adding its first launch.
  package mutating func carry(_ template: NumberedTemplate) {
    newTemplates.append(template)
    templateBytes += template.job.text.utf8.count + template.user.utf8.count + template.template.wireBytesMax
  }

  package mutating func takeTemplates() -> [NumberedTemplate] {
    defer {
      newTemplates = []
      templateBytes = 0
    }
    return newTemplates
  }

  /// Copies a launch from another batch, for a node. The caller adds the template.
  ///
  /// `other` doesn't change. It is `inout` because it would otherwise be copied for each launch.
  package mutating func append(_ launchIndex: Int, of other: inout LaunchBatch) {
    launches.append(other.launches[launchIndex])
    launches[launches.count - 1].priority = 0
    names.append(launchIndex, of: other.names)
    arguments.append(launchIndex, of: other.arguments)
    if !other.values.isEmpty {
      padValues(to: launches.count - 1)
      values.append(launchIndex, of: other.values)
    } else if !values.isEmpty {
      values.append("")
    }
    if !other.outputs.isEmpty { referLast(to: other.outputs(of: launchIndex)) }
    if !other.gangs.isEmpty, let member = other.member(other.launches[launchIndex].attempt) {
      add(member.gang)
    }
  }

  /// Adds the gang of the last launch. Adjacent members share it.
  package mutating func add(_ gang: GangLaunch) {
    guard gangs.last?.first != gang.first else { return }
    gangs.append(gang)
    attachedBytes += gang.addressList.utf8.count + Self.launchBytes
  }

  /// The part of a gang that an attempt runs. `nil`: it belongs to none.
  package func member(_ attempt: AttemptID) -> GangMember? {
    for gang in gangs {
      if let rank = attempt.rank(from: gang.first, count: gang.count) {
        return GangMember(rank: rank, of: gang)
      }
    }
    return nil
  }

  /// The outputs that the launch at an index refers to.
  package func outputs(of line: Int) -> [ReferredOutput] {
    guard !outputs.isEmpty else { return [] }
    let index = outputs.partitioningIndex { $0.lines.upperBound > line }
    return index < outputs.count && outputs[index].lines.contains(line) ? outputs[index].values : []
  }

  /// Attaches outputs of other tasks to the last launch.
  package mutating func referLast(to values: [ReferredOutput]) {
    let last = launches.count - 1
    // Tasks of an array share the same strings, so this comparison is cheap.
    if let previousOutputs = outputs.last, previousOutputs.lines.upperBound == last,
      previousOutputs.values == values
    {
      outputs[outputs.count - 1].lines = previousOutputs.lines.lowerBound..<last + 1
    } else {
      refer(to: values, from: last..<last + 1)
    }
  }

  /// Attaches outputs of other tasks to launches. All earlier ranges must end before `lines`.
  package mutating func refer(to values: [ReferredOutput], from lines: Range<Int>) {
    guard !values.isEmpty else { return }
    outputs.append(LaunchOutputs(lines: lines, values: values))
    attachedBytes += values.reduce(0) {
      $0 + $1.name.utf8.count + $1.value.utf8.count + $1.problem.utf8.count + Self.launchBytes
    }
  }

  /// Appends launches of consecutive tasks until the batch is full. An empty batch takes at least one.
  ///
  /// The first launch belongs to the task at `taskIndex` in the job.
  /// - Returns: the number of appended launches.
  package mutating func append(
    _ neighbours: ArraySlice<Launch>,
    from taskIndex: Int,
    of job: JobSpec,
    _ layout: TaskLayout
  ) -> Int {
    for (i, launch) in neighbours.enumerated() {
      if isFull, !isEmpty { return i }
      append(launch, taskIndex + i, of: job, layout)
    }
    return neighbours.count
  }

  /// Appends the launch of one task with its name, arguments and array value.
  private mutating func append(_ launch: Launch, _ taskIndex: Int, of job: JobSpec, _ layout: TaskLayout) {
    let entry = layout.entry(at: taskIndex)
    launches.append(launch)
    arguments.append(entry, of: job.arguments)
    guard let array = layout.array(at: taskIndex) else {
      names.append(entry, of: job.taskNames)
      if !values.isEmpty { values.append("") }
      return
    }
    let element = taskIndex - layout.arrays[array].start
    let index = job.arrays[array].index(element)
    launches[launches.count - 1].index = index
    names.append(entry, of: job.taskNames, index: index)
    if !job.arrays[array].values.isEmpty {
      padValues(to: launches.count - 1)
      values.append(element, of: job.arrays[array].values)
    } else if let grid = job.arrays[array].grid {
      padValues(to: launches.count - 1)
      values.append(grid[element].json)
    } else if !values.isEmpty {
      values.append("")
    }
  }

  private mutating func padValues(to count: Int) {
    while values.count < count { values.append("") }
  }
}

/// A template with the number that launches refer to.
package struct NumberedTemplate: Hashable, Sendable {
  package var number: TemplateNumber
  package var job: JobID
  /// See `JobSpec.fileID`.
  package var fileID: JobID
  /// The role whose share the tasks count towards.
  package var role: RoleNumber
  /// The owner of the job.
  package var user: String
  package var template: TaskTemplate

  package init(
    number: TemplateNumber,
    job: JobID,
    fileID: JobID? = nil,
    role: RoleNumber = RoleNumber(0),
    user: String = "",
    template: TaskTemplate
  ) {
    self.number = number
    self.job = job
    self.fileID = fileID ?? job
    self.role = role
    self.user = user
    self.template = template
  }
}
