import ReeveModel

/// Edge that `JobSpec.dependencies` can't express, mostly to a task of another job.
struct ExternalEdge: Equatable, Sendable {
  /// Job that waits.
  var job: JobNumber
  var entry: Int
  var kind: DependencyKind
  var target: ExternalTarget
}

/// Edges from outside to one job, grouped by their targets. So the end of a task only visits edges that
/// concern it.
struct ExternalDependents: Equatable, Sendable {
  /// Edges to one array.
  struct OfArray: Equatable, Sendable {
    /// `each` edges: each task of an array waits for the task with the same index.
    var eachEdges: [ExternalEdge] = []
    /// Edges that wait for all tasks of the array.
    var wholeEdges: [ExternalEdge] = []
  }

  /// Edges that wait for the whole job.
  private(set) var wholeEdges: [ExternalEdge] = []
  /// Edges to arrays, by the entry of the array.
  private var edgesByArray: [Int: OfArray] = [:]
  /// Edges to single tasks, by the index of the task.
  private var edgesByTask: [Int: [ExternalEdge]] = [:]
  /// Whether an edge waits for a start.
  private(set) var hasStartEdges = false

  mutating func append(_ edge: ExternalEdge, _ layout: TaskLayout) {
    if edge.kind.condition == .started { hasStartEdges = true }
    if edge.target.isWhole { return wholeEdges.append(edge) }
    let taskIndex = edge.target.indices.lowerBound
    if edge.kind.isEach {
      edgesByArray[layout.entry(at: taskIndex), default: OfArray()].eachEdges.append(edge)
    } else if edge.target.count > 1 {
      edgesByArray[layout.entry(at: taskIndex), default: OfArray()].wholeEdges.append(edge)
    } else {
      edgesByTask[taskIndex, default: []].append(edge)
    }
  }

  /// Calls `body` with the edges to each single task in a range.
  func forEachTask(in taskIndices: Range<Int>, _ body: ([ExternalEdge]) -> Void) {
    for key in Self.keys(of: edgesByTask, in: taskIndices) { if let edges = edgesByTask[key] { body(edges) } }
  }

  /// Calls `body` with the edges to each array that contains tasks of a range.
  func forEachArray(of taskIndices: Range<Int>, _ layout: TaskLayout, _ body: (_ entry: Int, OfArray) -> Void)
  {
    guard !edgesByArray.isEmpty, let last = taskIndices.last else { return }
    let entries = layout.entry(at: taskIndices.lowerBound)..<layout.entry(at: last) + 1
    for key in Self.keys(of: edgesByArray, in: entries) {
      if let edges = edgesByArray[key] { body(key, edges) }
    }
  }

  /// Keys within a range, sorted. Looks at the range or at the keys, whichever has fewer elements.
  private static func keys<Value>(of edges: [Int: Value], in range: Range<Int>) -> [Int] {
    if edges.isEmpty { return [] }
    return range.count < edges.count
      ? range.filter { edges[$0] != nil } : edges.keys.filter(range.contains).sorted()
  }

  /// Jobs that wait for this one.
  var jobs: Set<JobNumber> { Set((wholeEdges + edges).map(\.job)) }

  /// Edges to tasks and arrays of the job, without those to the whole job. Their order is undefined.
  var edges: [ExternalEdge] {
    edgesByTask.values.flatMap(\.self) + edgesByArray.values.flatMap { $0.eachEdges + $0.wholeEdges }
  }
}
