import ReeveModel

extension Reeve_V1_LostOutputs {
  init(_ rows: [NumberedTask<LostOutput>]) {
    self.init()
    tasks = rows.map { $0.task.rawValue }
    paths = rows.map { $0.value.path }
    repeats = rows.map { UInt32($0.value.repeats) }
    remadeBefore = rows.map { $0.value.remadeBefore.rawValue }
  }
}

extension Array where Element == NumberedTask<LostOutput> {
  init(wire: Reeve_V1_LostOutputs) throws(WireError) {
    try check("tasks", wire.tasks, bits: Limits.numberBits)
    let tasks = wire.tasks.map { TaskNumber($0) }
    try check("paths", length: wire.paths.count, is: tasks.count)
    try check("repeats", length: wire.repeats.count, is: tasks.count)
    try check("remade_before", length: wire.remadeBefore.count, is: tasks.count)
    try check("repeats", wire.repeats, bits: UInt8.bitWidth)
    self = tasks.indices.map { i in
      let loss = LostOutput(
        path: wire.paths[i],
        repeats: UInt8(wire.repeats[i]),
        remadeBefore: AttemptID(wire.remadeBefore[i])
      )
      return NumberedTask(task: tasks[i], value: loss)
    }
  }
}
