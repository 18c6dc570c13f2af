import ReeveModel

// Changes of `outputs`. Each counts towards the size of its job.
extension ClusterState {
  /// Replaces the values and the files of a task.
  mutating func setOutputs(_ new: TaskOutputs?, of task: TaskNumber) {
    let extent = jobs.outputExtent(of: task)
    changeOutputs(ofJobWith: task) { table, head in table.set(new, of: task, in: head, extent: extent) }
  }

  /// Adds or replaces some files of a task.
  mutating func record(_ files: [WrittenFile], _ lineage: Lineage?, of task: TaskNumber) {
    let extent = jobs.outputExtent(of: task)
    changeOutputs(ofJobWith: task) { table, head in
      table.record(files, lineage, of: task, in: head, extent: extent)
    }
  }

  mutating func outdateFiles(of tasks: [TaskRange]) { outputs.outdateFiles(of: tasks.distinct) }

  /// Removes the records in some ranges, each of which lies in one part of a job.
  mutating func removeOutputs(of tasks: [TaskRange]) {
    for range in tasks.reversed() where range.count > 0 && !outputs.isEmpty {
      changeOutputs(ofJobWith: range.first) { table, head in table.remove(range, in: head) }
    }
  }

  /// Adds the result of `OutputTable.records(of:)` again.
  mutating func insertOutputs(_ records: OutputRecords) {
    for block in records.blocks {
      changeOutputs(ofJobWith: block.extent.tasks.first) { table, head in table.insert(block, in: head) }
    }
    for row in records.rows {
      changeOutputs(ofJobWith: row.task) { table, head in table.insert(row, in: head) }
    }
  }

  private mutating func changeOutputs(
    ofJobWith task: TaskNumber,
    _ body: (inout OutputTable, _ head: JobNumber) -> Void
  ) {
    let job = jobs.job(of: task)
    let earlierBytes = outputs.storedBytes
    body(&outputs, jobs[job].head)
    jobs.addBytes(outputs.storedBytes - earlierBytes, to: job)
  }
}

extension JobTable {
  func outputExtent(of task: TaskNumber) -> OutputBlock.Extent? {
    let job = job(of: task)
    return self[job].spec.outputExtent(
      at: self[job].taskIndex(task),
      self[job].layout,
      firstTask: self[job].firstTask
    )
  }

  /// A task that can't have its record. `nil`: all can.
  func taskWithWrongOutputs(in records: OutputRecords) -> TaskNumber? {
    for block in records.blocks {
      let first = block.extent.tasks.first
      guard number(of: first) != nil, outputExtent(of: first) == block.extent else { return first }
      if let task = block.tasksWithValues.first(where: { !mayHaveValues($0) }) { return task }
    }
    return records.rows.first {
      number(of: $0.task) == nil || !$0.value.values.isEmpty && !mayHaveValues($0.task)
    }?.task
  }

  /// A task has values only if it has completed, possibly in an earlier series.
  private func mayHaveValues(_ task: TaskNumber) -> Bool {
    let job = job(of: task)
    return self[job].states[self[job].taskIndex(task)] == .succeeded || self[job].hasRetriedEndedTasks
  }
}
