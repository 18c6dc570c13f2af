package import ReeveModel

/// The known steps of a task in order of time.
package struct Timeline: Sendable {
  private var steps: [(name: String, at: WallTime, attempt: AttemptID)] = []

  package init(_ task: TaskView) {
    add("submitted", task.submitted)
    add("durable", task.details?.durable ?? .none)
    add("queued", task.details?.queued ?? .none)
    for attempt in task.details?.attempts ?? [] {
      add("assigned", attempt.assigned, attempt.attempt)
      add("sent", attempt.placement.sent(before: attempt.started), attempt.attempt)
      add("started", attempt.started, attempt.attempt)
      add("ended", attempt.ended, attempt.attempt)
    }
    // The times come from several clocks, so a step may seem earlier than its cause.
    steps = steps.enumerated().sorted { ($0.element.at, $0.offset) < ($1.element.at, $1.offset) }.map(
      \.element
    )
  }

  private mutating func add(_ name: String, _ at: WallTime, _ attempt: AttemptID = .none) {
    if at != .none { steps.append((name, at, attempt)) }
  }

  package var fields: [Field] {
    let all = steps.map { step in
      Value.object([
        Field("step", .text(step.name)), Field("at", .time(step.at)),
        Field("attempt", step.attempt == .none ? .null : .text("\(step.attempt)")),
      ])
    }
    return [Field("steps", .list(all))]
  }

  /// A table for people, with the time since the previous step.
  package var text: String {
    var table = Table([
      Table.Column("STEP"), Table.Column("TIME"), Table.Column("DELAY", isNumber: true),
      Table.Column("ATTEMPT"),
    ])
    var (last, rows) = (steps.first?.at ?? .none, [[String]]())
    for step in steps {
      let span = TimeSpan(microseconds: step.at.microseconds - last.microseconds)
      rows.append([
        step.name, Timestamp.text(step.at), "\(JSON.decimal(thousandths: span.microseconds)) ms",
        step.attempt == .none ? "-" : "\(step.attempt)",
      ])
      last = step.at
    }
    return table.page(rows)
  }
}
