import ReeveModel

// Gives the default time and memory of their user to tasks without such a limit.
extension MasterCore {
  func applyDefaults(to spec: inout JobSpec) {
    guard !cluster.state.limits.records.isEmpty else { return }
    let time = cluster.state.limits.defaultTime(of: spec.user)
    let memory = cluster.state.limits.defaultMemory(of: spec.user)
    guard time != nil || memory != nil else { return }
    // A repeated submission must equal the first one, which may have had other defaults.
    var earlier: [TaskTemplate] = []
    if !spec.hasFiles, let head = cluster.state.jobs[spec.id, of: spec.user] {
      let part: JobNumber? =
        spec.addition.isEmpty ? head : cluster.state.jobs.open(head)?.part(named: spec.addition)
      if let part { earlier = cluster.state.jobs[part].spec.templates }
    }
    for i in spec.templates.indices {
      if time != nil, spec.templates[i].timeLimit == nil {
        spec.templates[i].timeLimit = i < earlier.count ? earlier[i].timeLimit : time
      }
      if memory != nil {
        spec.templates[i].limitMemory(to: i < earlier.count ? earlier[i].memoryLimit : memory)
      }
    }
  }

  /// Adds memory to slices without any, because their tasks will need it.
  func applyingDefaults(to demands: [ShapeDemand], of framework: FrameworkNumber) -> [ShapeDemand] {
    let user = cluster.state.frameworks[framework].info.user
    guard let memory = cluster.state.limits.defaultMemory(of: user) else { return demands }
    var demands = demands
    for i in demands.indices where demands[i].resources.memory == 0 { demands[i].resources.memory = memory }
    return demands
  }

  mutating func applyDefaultTime(to tasks: [TaskRange], into effects: inout [MasterEffect]) {
    let limits = cluster.state.limits
    resize(\.time, of: tasks, into: &effects) { template, user in
      template.timeLimit == nil ? limits.defaultTime(of: user)?.microseconds : nil
    }
  }

  mutating func applyDefaultMemory(to tasks: [TaskRange], into effects: inout [MasterEffect]) {
    let limits = cluster.state.limits
    resize(\.memory, of: tasks, into: &effects) { template, user in
      template.isMemoryLimited ? nil : limits.defaultMemory(of: user)
    }
  }

  /// Limits the next attempts of tasks that are older than their user's limit for memory.
  mutating func limitUnfinishedTasks(into effects: inout [MasterEffect]) {
    let limits = cluster.state.limits
    let tasks = cluster.state.jobs.jobs.flatMap { job -> [TaskRange] in
      guard job.counts.unfinished > 0, limits.limits(of: limits[job.spec.user]).limitsMemory else {
        return []
      }
      return job.runs(in: 0..<job.count) { state, _ in !state.isTerminal }
    }
    applyDefaultMemory(to: tasks, into: &effects)
  }

  /// Sets one amount of tasks. If `amount` returns `nil`, the tasks of that template stay as they are.
  private mutating func resize(
    _ field: WritableKeyPath<ResourceChange, ResourceChange.Amount?>,
    of tasks: [TaskRange],
    into effects: inout [MasterEffect],
    to amount: (TaskTemplate, _ user: String) -> Int64?
  ) {
    guard !cluster.state.limits.records.isEmpty else { return }
    var tasksByAmount: [Int64: [TaskRange]] = [:]
    for (job, taskIndices, number) in cluster.state.pieces(of: tasks.distinct) {
      guard let value = amount(cluster.state.templates[number.index], cluster.state.jobs[job].spec.user)
      else { continue }
      tasksByAmount[value, default: []].append(cluster.state.jobs[job].run(taskIndices))
    }
    for (value, ranges) in tasksByAmount.sorted(by: { $0.key < $1.key }) {
      var change = ResourceChange()
      change[keyPath: field] = .to(value)
      resize(ranges, by: change, into: &effects)
    }
  }
}

extension TaskTemplate {
  /// Whether the task can use no more memory than it requests.
  var isMemoryLimited: Bool { memoryLimit ?? .max <= resources.memory }

  /// Sets the request and the limit of a task without a limit. `nil`: it stays unlimited.
  mutating func limitMemory(to bytes: Int64?) {
    if let bytes, !isMemoryLimited {
      resources.memory = bytes
      memoryLimit = bytes
    }
  }
}
