/// The time between two syncs of a node's file systems. Each result names the epoch in which its attempt ended.
///
/// A node counts its epochs itself, from a random start, so that no clocks are compared.
@usableFromInline package struct WriteEpoch: Numbered {
  @usableFromInline package var rawValue: UInt32
  @inlinable package init(_ rawValue: UInt32) { self.rawValue = rawValue }

  /// The attempt never ran, or its node has no files to lose.
  @inlinable package static var none: WriteEpoch { WriteEpoch(0) }

  package var next: WriteEpoch { WriteEpoch(rawValue + 1) }
}

/// Says which files of ended attempts a node hasn't synced yet, or has lost. All others are durable.
package struct NodeWrites: Hashable, Sendable {
  package var unsynced: ClosedRange<WriteEpoch>
  /// The epochs that were unsynced at a power cut. `nil`: there was none, or the master has recorded it.
  package var lost: ClosedRange<WriteEpoch>?

  package init(unsynced: ClosedRange<WriteEpoch>, lost: ClosedRange<WriteEpoch>? = nil) {
    self.unsynced = unsynced
    self.lost = lost
  }
}

/// Confirms that the power cut of a node is journaled.
package struct RecordedPowerCut: Hashable, Sendable {
  package var node: NodeNumber
  /// The last of the lost epochs.
  package var epoch: WriteEpoch

  package init(node: NodeNumber, epoch: WriteEpoch) {
    self.node = node
    self.epoch = epoch
  }
}

/// The tasks that ended on a node in one epoch.
package struct EpochTasks: Hashable, Sendable {
  package var epoch: WriteEpoch
  /// In the order of their ends.
  package var tasks: [TaskRange]

  package init(epoch: WriteEpoch, tasks: [TaskRange]) {
    self.epoch = epoch
    self.tasks = tasks
  }
}

/// The master's knowledge about the files that tasks have written on one node.
package struct SnapshotWrites: Hashable, Sendable {
  package var node: NodeNumber
  package var unsynced: [EpochTasks]
  /// The epochs of the last power cut. `nil`: there was none.
  package var lost: ClosedRange<WriteEpoch>?
  /// The tasks that power cuts have hit, in the order of their numbers.
  package var marked: [TaskRange]

  package init(node: NodeNumber, unsynced: [EpochTasks], lost: ClosedRange<WriteEpoch>?, marked: [TaskRange])
  {
    self.node = node
    self.unsynced = unsynced
    self.lost = lost
    self.marked = marked
  }
}
