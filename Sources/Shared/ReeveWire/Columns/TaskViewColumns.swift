import FoundationEssentials
package import ReeveModel

extension Reeve_V1_TaskViewColumns {
  package init(_ tasks: [TaskView]) {
    self.init()
    numbers = column(tasks) { $0.number.rawValue }
    names = Reeve_V1_PackedStrings(PackedStrings(column(tasks) { $0.name }))
    states = Data(column(tasks) { $0.state.rawValue })
    setIndices(tasks)
    marks = Data(sparse(tasks) { TaskMarks($0).rawValue })
    indices = sparse(tasks) { $0.index.map { $0 + 1 } ?? 0 }
    priorities = sparse(tasks) { $0.priority }
    attemptCounts = sparse(tasks) { UInt32(clamping: $0.attempts) }
    attempts = sparse(tasks) { $0.attempt.rawValue }
    reasons = sparse(tasks) { UInt32($0.reason.rawValue) }
    statuses = sparse(tasks) { $0.status }
    startedMicros = sparse(tasks) { $0.started.microseconds }
    endedMicros = sparse(tasks) { $0.ended.microseconds }
    cpuMicros = sparse(tasks) { $0.usage.cpu.microseconds }
    memoryPeak = sparse(tasks) { $0.usage.memoryPeak }
    readBytes = sparse(tasks) { $0.usage.readBytes }
    writeBytes = sparse(tasks) { $0.usage.writeBytes }
    if tasks.contains(where: { !$0.shortValue.isEmpty }) { shortValues = column(tasks) { $0.shortValue } }
    for i in tasks.indices {
      guard let known = tasks[i].details else { continue }
      details.append(Reeve_V1_TaskDetails(known, at: UInt32(i)))
    }
  }

  private mutating func setIndices(_ tasks: [TaskView]) {
    var kinds = IndexedValues<SharedTaskFields>()
    var (nodes, racks) = (IndexedValues<String>(), IndexedValues<String>())
    let kindIndices = column(tasks) { kinds.index(of: SharedTaskFields($0)) }
    self.kinds = kinds.values.map { Reeve_V1_TaskKind($0) }
    self.kindPlaces = sparse(kindIndices) { $0 }
    let nodeIndices = column(tasks) { $0.node.isEmpty ? 0 : nodes.index(of: $0.node) + 1 }
    nodeNames = nodes.values
    self.nodes = sparse(nodeIndices) { $0 }
    let rackIndices = column(tasks) { $0.rack.isEmpty ? 0 : racks.index(of: $0.rack) + 1 }
    rackNames = racks.values
    self.racks = sparse(rackIndices) { $0 }
  }
}

extension Array where Element == TaskView {
  package init(wire: Reeve_V1_TaskViewColumns) throws(WireError) {
    try wire.checkLengths()
    try wire.checkValues()
    let kinds = try parts("kinds", wire.kinds, SharedTaskFields.init(wire:))
    let states: [TaskState] = try cases("states", wire.states)
    let reasons = try [FailureReason]("reasons", wire: wire.reasons)
    let names = try PackedStrings("names", wire: wire.names)
    try check("names", length: names.count, is: states.count)
    let (kindIndices, marks, nodeNames, rackNames) = (
      wire.kindPlaces, [UInt8](wire.marks), wire.nodeNames, wire.rackNames
    )
    let (numbers, indices, priorities, nodes, racks) = (
      wire.numbers, wire.indices, wire.priorities, wire.nodes, wire.racks
    )
    let (counts, attempts, statuses) = (wire.attemptCounts, wire.attempts, wire.statuses)
    let (started, ended, cpu) = (wire.startedMicros, wire.endedMicros, wire.cpuMicros)
    let (memory, read, written) = (wire.memoryPeak, wire.readBytes, wire.writeBytes)
    let values = wire.shortValues
    self = numbers.indices.map { i in
      let kind = kinds[Int(entry(i, of: kindIndices))]
      var task = TaskView(number: TaskNumber(numbers[i]), name: names[i], job: kind.job, state: states[i])
      kind.describe(&task)
      TaskMarks(rawValue: entry(i, of: marks)).describe(&task)
      let (index, node, rack) = (entry(i, of: indices), entry(i, of: nodes), entry(i, of: racks))
      if index > 0 { task.index = index - 1 }
      if node > 0 { task.node = nodeNames[Int(node) - 1] }
      if rack > 0 { task.rack = rackNames[Int(rack) - 1] }
      task.priority = entry(i, of: priorities)
      task.attempts = Int(entry(i, of: counts))
      task.attempt = AttemptID(entry(i, of: attempts))
      if !values.isEmpty { task.shortValue = values[i] }
      if !reasons.isEmpty { task.reason = reasons[i] }
      task.status = entry(i, of: statuses)
      task.started = WallTime(microseconds: entry(i, of: started))
      task.ended = WallTime(microseconds: entry(i, of: ended))
      task.usage = TaskEnd.Usage(
        cpu: TimeSpan(microseconds: entry(i, of: cpu)),
        memoryPeak: entry(i, of: memory),
        readBytes: entry(i, of: read),
        writeBytes: entry(i, of: written)
      )
      return task
    }
    try attach(wire.details)
  }

  init(_ field: String, wire: Reeve_V1_TaskViewColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in try [TaskView](wire: wire) }
  }

  private mutating func attach(_ details: [Reeve_V1_TaskDetails]) throws(WireError) {
    var next = 0
    for (i, wire) in details.enumerated() {
      let index = Int(wire.place)
      guard index >= next, index < count else {
        throw WireError("details[\(i)].place", "\(index) is not between \(next) and \(count - 1)")
      }
      self[index].details = try part("details[\(i)]") { () throws(WireError) in
        try TaskView.Details(wire: wire)
      }
      next = index + 1
    }
  }
}

extension TaskView {
  /// Decodes columns that contain exactly one task.
  package init(wire: Reeve_V1_TaskViewColumns) throws(WireError) {
    let tasks = try [TaskView](wire: wire)
    guard tasks.count == 1 else { throw WireError("numbers", "expected one task, found \(tasks.count)") }
    self = tasks[0]
  }
}

extension Reeve_V1_TaskViewColumns {
  fileprivate func checkLengths() throws(WireError) {
    let count = numbers.count
    try check("states", length: states.count, is: count)
    try check("kind_places", sparse: kindPlaces.count, is: count)
    try check("marks", sparse: marks.count, is: count)
    try check("indices", sparse: indices.count, is: count)
    try check("priorities", sparse: priorities.count, is: count)
    try check("attempt_counts", sparse: attemptCounts.count, is: count)
    try check("attempts", sparse: attempts.count, is: count)
    try check("reasons", sparse: reasons.count, is: count)
    try check("statuses", sparse: statuses.count, is: count)
    try check("nodes", sparse: nodes.count, is: count)
    try check("racks", sparse: racks.count, is: count)
    try check("started_micros", sparse: startedMicros.count, is: count)
    try check("ended_micros", sparse: endedMicros.count, is: count)
    try check("cpu_micros", sparse: cpuMicros.count, is: count)
    try check("memory_peak", sparse: memoryPeak.count, is: count)
    try check("read_bytes", sparse: readBytes.count, is: count)
    try check("write_bytes", sparse: writeBytes.count, is: count)
    try check("short_values", sparse: shortValues.count, is: count)
  }

  fileprivate func checkValues() throws(WireError) {
    try check("numbers", numbers, bits: Limits.numberBits)
    guard numbers.isEmpty || !kinds.isEmpty else {
      throw WireError("kinds", "missing, although the message has tasks")
    }
    try check("kind_places", indices: kindPlaces, of: kinds.count)
    try check("marks", [UInt8](marks), bits: TaskMarks.bits)
    // Node and rack indices are stored plus 1, because 0 means none.
    try check("nodes", indices: nodes, of: nodeNames.count + 1)
    try check("racks", indices: racks, of: rackNames.count + 1)
    try check("started_micros", amounts: startedMicros)
    try check("ended_micros", amounts: endedMicros)
    try check("cpu_micros", amounts: cpuMicros)
    try check("memory_peak", amounts: memoryPeak)
    try check("read_bytes", amounts: readBytes)
    try check("write_bytes", amounts: writeBytes)
  }
}

/// Fields that are usually equal for all tasks on a page. They are sent once.
private struct SharedTaskFields: Hashable {
  let job: JobID
  let submitted: WallTime
  let resources: Resources
  let memoryMax: Int64?
  let constraints: [AttributeConstraint]
  let placement: PlacementRequest
  let timeLimit: TimeSpan?
  let beginTime: WallTime?
  let labels: [TaskTemplate.Variable]
  let inputs: [String]
  let outputs: [String]
  let outputFiles: OutputFiles

  init(_ task: TaskView) {
    job = task.job
    submitted = task.submitted
    resources = task.resources
    memoryMax = task.memoryMax
    constraints = task.constraints
    placement = task.placement
    timeLimit = task.timeLimit
    beginTime = task.beginTime
    labels = task.labels
    inputs = task.inputs
    outputs = task.outputs
    outputFiles = task.outputFiles
  }

  init(wire: Reeve_V1_TaskKind) throws(WireError) {
    job = JobID(wire.job)
    submitted = try WallTime("submitted_micros", wire: wire.submittedMicros)
    resources = try Resources("resources", wire: wire.resources, in: Limits.amounts)
    memoryMax = wire.memoryMax > 0 ? wire.memoryMax : nil
    constraints = wire.constraints.map { AttributeConstraint(wire: $0) }
    placement = try PlacementRequest("placement", wire: wire.placement)
    timeLimit = try TimeSpan.limit("time_limit_micros", wire: wire.timeLimitMicros)
    beginTime = wire.beginMicros == 0 ? nil : try WallTime("begin_micros", wire: wire.beginMicros)
    labels = wire.labels.map { TaskTemplate.Variable(wire: $0) }
    inputs = wire.inputs
    outputs = wire.outputs
    outputFiles = OutputFiles(wire: wire.outputFiles)
  }

  func describe(_ task: inout TaskView) {
    task.submitted = submitted
    task.resources = resources
    task.memoryMax = memoryMax
    task.constraints = constraints
    task.placement = placement
    task.timeLimit = timeLimit
    task.beginTime = beginTime
    task.labels = labels
    task.inputs = inputs
    task.outputs = outputs
    task.outputFiles = outputFiles
  }
}

extension Reeve_V1_TaskKind {
  fileprivate init(_ kind: SharedTaskFields) {
    self.init()
    job = kind.job.text
    submittedMicros = kind.submitted.microseconds
    resources = Reeve_V1_Resources(kind.resources)
    memoryMax = kind.memoryMax ?? 0
    constraints = kind.constraints.map { Reeve_V1_AttributeConstraint($0) }
    if kind.placement != .none { placement = Reeve_V1_PlacementRequest(kind.placement) }
    timeLimitMicros = kind.timeLimit?.microseconds ?? 0
    beginMicros = kind.beginTime?.microseconds ?? 0
    labels = kind.labels.map { Reeve_V1_Variable($0) }
    inputs = kind.inputs
    outputs = kind.outputs
    if kind.outputFiles != .none { outputFiles = Reeve_V1_OutputFiles(kind.outputFiles) }
  }
}

/// The boolean properties of a task.
private struct TaskMarks: OptionSet {
  let rawValue: UInt8
  static let awaitsNode = TaskMarks(rawValue: 1)
  static let isHeld = TaskMarks(rawValue: 2)
  static let isInBackOff = TaskMarks(rawValue: 4)
  static let isFetchingImage = TaskMarks(rawValue: 8)
  static let isHitByPowerCut = TaskMarks(rawValue: 16)
  static let bits = 5

  init(rawValue: UInt8) { self.rawValue = rawValue }

  init(_ task: TaskView) {
    self = []
    if task.awaitsNode { insert(.awaitsNode) }
    if task.isHeld { insert(.isHeld) }
    if task.isInBackOff { insert(.isInBackOff) }
    if task.isFetchingImage { insert(.isFetchingImage) }
    if task.isHitByPowerCut { insert(.isHitByPowerCut) }
  }

  func describe(_ task: inout TaskView) {
    task.awaitsNode = contains(.awaitsNode)
    task.isHeld = contains(.isHeld)
    task.isInBackOff = contains(.isInBackOff)
    task.isFetchingImage = contains(.isFetchingImage)
    task.isHitByPowerCut = contains(.isHitByPowerCut)
  }
}
