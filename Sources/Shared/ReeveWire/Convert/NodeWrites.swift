import ReeveModel

extension Reeve_V1_EpochRange {
  fileprivate init(_ epochs: ClosedRange<WriteEpoch>) {
    self.init()
    first = epochs.lowerBound.rawValue
    last = epochs.upperBound.rawValue
  }
}

extension ClosedRange<WriteEpoch> {
  fileprivate init(_ field: String, wire: Reeve_V1_EpochRange) throws(WireError) {
    guard wire.first <= wire.last else {
      throw WireError(field, "the first epoch \(wire.first) is after the last, \(wire.last)")
    }
    self = WriteEpoch(wire.first)...WriteEpoch(wire.last)
  }
}

extension Reeve_V1_NodeWrites {
  init(_ writes: NodeWrites) {
    self.init()
    unsynced = Reeve_V1_EpochRange(writes.unsynced)
    if let epochs = writes.lost { lost = Reeve_V1_EpochRange(epochs) }
  }
}

extension NodeWrites {
  init(_ field: String, wire: Reeve_V1_NodeWrites) throws(WireError) {
    self.init(unsynced: try ClosedRange<WriteEpoch>("\(field).unsynced", wire: wire.unsynced))
    if wire.hasLost { lost = try ClosedRange<WriteEpoch>("\(field).lost", wire: wire.lost) }
  }
}

extension Reeve_V1_SnapshotNodeWrites {
  init(_ writes: SnapshotWrites) {
    self.init()
    node = writes.node.rawValue
    unsynced = writes.unsynced.map { row in
      var wire = Reeve_V1_EpochTasks()
      wire.epoch = row.epoch.rawValue
      wire.tasks = Reeve_V1_TaskRuns(row.tasks)
      return wire
    }
    if let epochs = writes.lost { lost = Reeve_V1_EpochRange(epochs) }
    marked = Reeve_V1_TaskRuns(writes.marked)
  }
}

extension SnapshotWrites {
  init(wire: Reeve_V1_SnapshotNodeWrites) throws(WireError) {
    self.init(
      node: NodeNumber(wire.node),
      unsynced: try parts("unsynced", wire.unsynced) { row throws(WireError) in
        EpochTasks(epoch: WriteEpoch(row.epoch), tasks: try [TaskRange]("tasks", wire: row.tasks))
      },
      lost: wire.hasLost ? try ClosedRange<WriteEpoch>("lost", wire: wire.lost) : nil,
      marked: try [TaskRange]("marked", wire: wire.marked)
    )
  }
}
