import ReeveModel

// Messages of frameworks to their tasks. They are neither journaled nor repeated. A message is lost if the
// rack, the node or the task ends before it arrives.
extension MasterCore {
  /// Sends a line to the rack of a running task.
  /// - Returns: the number of tasks, which is 1.
  mutating func message(_ line: [UInt8], to name: String, of framework: FrameworkNumber) throws(Refusal)
    -> Int
  {
    let id = cluster.state.frameworks[framework].info.id
    let runs =
      (try? cluster.state.select(TaskSelector(job: jobReference(of: framework), task: name)).get()) ?? []
    guard let task = runs.first?.first else {
      throw Refusal(
        .notFound,
        field: "task",
        "task \(name.quoted) not found in framework \"\(id)\"",
        hint: "name a task from an accepted offer"
      )
    }
    guard runs.count == 1, runs[0].count == 1 else {
      throw Refusal(
        .invalid,
        field: "task",
        "\(name.quoted) is an array",
        hint: "name one of its tasks, such as \"\(name).0\""
      )
    }
    guard let active = cluster.state.active[task], active.hasStarted else {
      throw Refusal(
        .conflict,
        field: "task",
        "task \(name.quoted) isn't running",
        hint: "wait for the update that reports its start"
      )
    }
    guard cluster.racks[active.rack].isSynchronized else {
      throw Refusal(
        .unavailable,
        field: "task",
        "rack \(cluster.state.registry[active.rack].name.quoted) of task \(name.quoted) is disconnected",
        hint: "send the message again later"
      )
    }
    guard cluster.racks.send(TaskMessage(to: active.attempt, line), to: active.rack) else {
      throw Refusal(
        .unavailable,
        field: "data",
        "the rack of task \(name.quoted) already has \(TaskMessages.bytesMax) bytes of undelivered "
          + "messages",
        hint: "send the message again later"
      )
    }
    return 1
  }
}
