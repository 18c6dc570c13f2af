/// The outputs of some tasks, as the master's state keeps them. No task occurs twice.
package struct OutputRecords: Hashable, Sendable {
  /// In the order of their tasks.
  package var blocks: [OutputBlock]
  /// The outputs that are in no block, in the order of their tasks.
  package var rows: [NumberedTask<TaskOutputs>]

  package init(blocks: [OutputBlock] = [], rows: [NumberedTask<TaskOutputs>] = []) {
    self.blocks = blocks
    self.rows = rows
  }

  /// - Returns: `false` if the records don't follow those that are here.
  package mutating func append(_ records: OutputRecords) -> Bool {
    let starts = (blocks.suffix(1) + records.blocks).map { $0.extent.tasks.first }
    let tasks = (rows.suffix(1) + records.rows).map { $0.task }
    blocks += records.blocks
    rows += records.rows
    return [starts, tasks].allSatisfy { zip($0, $0.dropFirst()).allSatisfy(<) }
  }

  package var wireBytesMax: Int {
    blocks.reduce(0) { $0 + $1.wireBytesMax } + rows.reduce(0) { $0 + $1.value.wireBytesMax }
  }
}
