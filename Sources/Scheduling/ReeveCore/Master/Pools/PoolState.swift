import ReeveModel

/// The journaled list of the jobs that have left files on each node. It grows only while pools exist.
///
/// It includes nodes of no pool, because a node can run tasks before its provider lists the machine.
struct NodeFileTable: Equatable, Sendable {
  private var rows: [NodeNumber: NodeJobFiles] = [:]

  init(_ files: [NodeJobFiles] = []) {
    for row in files { rows[row.node] = row }
  }

  subscript(node: NodeNumber) -> NodeJobFiles? { rows[node] }

  var sorted: [NodeJobFiles] { rows.values.sorted { $0.node < $1.node } }

  /// All jobs with files on any node.
  var jobs: Set<JobNumber> { Set(rows.values.flatMap { $0.outputs.union($0.checkpoints) }) }

  /// Notes the files that the last attempt of a task has left.
  mutating func recordFiles(_ end: TaskEnd, of template: borrowing TaskTemplate, in job: JobNumber) {
    let node = end.node
    if end.reason == .none, !template.outputs.isEmpty {
      rows[node, default: NodeJobFiles(node: node)].outputs.insert(job)
    } else if end.reason.outcome == .failed, template.checkpoint != nil {
      rows[node, default: NodeJobFiles(node: node)].checkpoints.insert(job)
    }
  }

  mutating func forget(_ node: NodeNumber) { rows[node] = nil }

  mutating func release(_ jobs: [JobNumber]) {
    for var row in rows.values {
      row.outputs.subtract(jobs)
      row.checkpoints.subtract(jobs)
      rows[row.node] = row.outputs.isEmpty && row.checkpoints.isEmpty ? nil : row
    }
  }
}

/// The part of the master's journaled state that is about pools.
package struct PoolState: Equatable, Sendable {
  package private(set) var table = PoolTable()
  var files = NodeFileTable()

  init() {}

  init(_ snapshot: PoolSnapshot) {
    table = PoolTable(snapshot)
    files = NodeFileTable(snapshot.files)
  }

  var snapshot: PoolSnapshot {
    var snapshot = table.snapshot
    snapshot.files = files.sorted
    return snapshot
  }

  mutating func apply(_ change: PoolChange) {
    table.apply(change)
    if case .filesReleased(let jobs) = change { files.release(jobs) }
    if table.isEmpty { files = NodeFileTable() }
  }
}

extension ClusterState {
  /// Notes the files that the last attempt of a task has left on its node.
  mutating func noteFiles(after end: TaskEnd, of attempt: ActiveTask) {
    guard registry.has(end.node) else { return }
    pools.files.recordFiles(end, of: templates[attempt.template.index], in: jobs[attempt.job].head)
  }
}
