package import ReeveModel

extension Reeve_V1_LaunchColumns {
  package init(_ batch: LaunchBatch) {
    self.init()
    newTemplates = batch.newTemplates.map { Reeve_V1_NumberedTemplate($0) }
    guard !batch.isEmpty else { return }
    attempts = batch.launches.map { $0.attempt.rawValue }
    tasks = batch.launches.map { $0.task.rawValue }
    templates = batch.launches.map { $0.template.rawValue }
    names = Reeve_V1_PackedStrings(batch.names)
    arguments = Reeve_V1_PackedLists(batch.arguments)
    if batch.launches.contains(where: { $0.index != nil }) {
      indices = batch.launches.map { $0.index.map { $0 + 1 } ?? 0 }
    }
    priorities = sparse(batch.launches) { $0.priority }
    if !batch.values.isEmpty { values = Reeve_V1_PackedStrings(batch.values) }
    outputs = batch.outputs.map { Reeve_V1_LaunchOutputs($0) }
    gangs = batch.gangs.map { Reeve_V1_GangLaunch($0) }
  }
}

extension LaunchBatch {
  package init(wire: Reeve_V1_LaunchColumns) throws(WireError) {
    let newTemplates = try parts("new_templates", wire.newTemplates, NumberedTemplate.init(wire:))
    let attempts = wire.attempts
    let tasks = wire.tasks
    let templates = wire.templates
    try check("tasks", length: tasks.count, is: attempts.count)
    try check("templates", length: templates.count, is: attempts.count)
    try check("tasks", tasks, bits: Limits.numberBits)
    let names = try PackedStrings("names", wire: wire.names)
    let arguments = try PackedLists("arguments", wire: wire.arguments)
    let indices = wire.indices
    let values = try PackedStrings("values", wire: wire.values)
    try check("names", length: names.count, is: attempts.count)
    try check("arguments", length: arguments.count, is: attempts.count)
    if !indices.isEmpty { try check("indices", length: indices.count, is: attempts.count) }
    let priorities = wire.priorities
    try check("priorities", sparse: priorities.count, is: attempts.count)
    if !values.isEmpty { try check("values", length: values.count, is: attempts.count) }
    let launches = attempts.indices.map { i in
      Launch(
        attempt: AttemptID(attempts[i]),
        task: TaskNumber(tasks[i]),
        template: TemplateNumber(templates[i]),
        index: indices.isEmpty || indices[i] == 0 ? nil : indices[i] - 1,
        priority: entry(i, of: priorities)
      )
    }
    self.init(launches: launches, names: names, arguments: arguments, values: values)
    for (i, wireOutputs) in wire.outputs.enumerated() {
      let first = Int(wireOutputs.place)
      let end = Int(wireOutputs.place) + Int(wireOutputs.more) + 1
      guard end <= count, outputs.last.map({ $0.lines.upperBound <= first }) ?? true else {
        throw WireError(
          "outputs[\(i)].place",
          "\(wireOutputs.place) is out of order, or beyond \(count) launches"
        )
      }
      refer(to: [ReferredOutput](wire: wireOutputs.values), from: first..<end)
    }
    for gang in wire.gangs { add(GangLaunch(wire: gang)) }
    for template in newTemplates { carry(template) }
  }

  init(_ field: String, wire: Reeve_V1_LaunchColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in try LaunchBatch(wire: wire) }
  }
}
