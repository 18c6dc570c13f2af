package import ReeveModel

/// The starts and ends of the unfinished tasks in one run of a `Forecaster`. It keeps no state of the master.
package struct Forecast: Sendable {
  /// A time, or the reason why there is none. The cases are ordered from the best answer to the worst.
  package enum Estimate: Hashable, Comparable, Sendable {
    case at(WallTime)
    /// The run has stopped at this time, or the task waits for nodes that haven't come yet, or for a failure.
    case notBefore(WallTime)
    /// This task is in the way and has no run time. It may belong to another user.
    case unknown(TaskNumber)
    /// The task is held, fits no node in service, exceeds a limit, or is going to be skipped.
    case never
  }

  package struct Span: Hashable, Sendable {
    package var start: Estimate
    package var end: Estimate

    func union(_ other: Span) -> Span { Span(start: min(start, other.start), end: max(end, other.end)) }
  }

  struct Row: Sendable {
    var tasks: TaskRange
    var span: Span
    /// Whether the tasks hadn't started at the time of the snapshot.
    var isPending = true
    var nodes: [NodeNumber] = []
  }

  package let made: WallTime
  /// Both lists are sorted. A task that has started and waits again is in both.
  let started: [Row]
  let waiting: [Row]

  /// `nil`: the task had ended, or was submitted after the snapshot.
  package subscript(task: TaskNumber) -> Span? { self[[TaskRange(first: task, count: 1)]] }

  /// The first start and the last end of some tasks.
  package subscript(tasks: [TaskRange]) -> Span? {
    rows(of: tasks).joined().reduce(nil as Span?) { $0?.union($1.span) ?? $1.span }
  }

  /// The first start among the tasks that hadn't started. `nil`: there were none.
  package func nextStart(of tasks: [TaskRange]) -> (start: Estimate, nodes: [NodeNumber])? {
    let pending = rows(of: tasks).joined().lazy.filter { $0.isPending }
    return pending.min { $0.span.start < $1.span.start }.map { ($0.span.start, $0.nodes) }
  }

  private func rows(of tasks: [TaskRange]) -> [ArraySlice<Row>] {
    tasks.flatMap { range in
      [started, waiting].map { (rows: [Row]) -> ArraySlice<Row> in
        rows[rows.partitioningIndex { $0.tasks.end > range.first }...].prefix { $0.tasks.first < range.end }
      }
    }
  }
}
