package import ReeveAPI
import ReeveModel

/// The known steps of a task in order of time.
package struct Timeline: Sendable {
  private var steps: [(name: String, at: WallTime, attempt: String)] = []

  package init(_ task: Reeve_Api_V1_Task) {
    add("submitted", task.createTime.wall)
    add("durable", task.details.commitTime.wall)
    add("queued", task.details.queueTime.wall)
    for attempt in task.details.attempts {
      add("assigned", attempt.assignTime.wall, attempt.attemptID)
      add("sent", attempt.sendTime.wall, attempt.attemptID)
      add("started", attempt.startTime.wall, attempt.attemptID)
      add("ended", attempt.endTime.wall, attempt.attemptID)
    }
    // The times come from several clocks, so a step may seem earlier than its cause.
    steps = steps.enumerated().sorted { ($0.element.at, $0.offset) < ($1.element.at, $1.offset) }.map(
      \.element
    )
  }

  private mutating func add(_ name: String, _ time: WallTime, _ attempt: String = "") {
    if time != .none { steps.append((name, time, attempt)) }
  }

  package var fields: [Field] {
    let stepValues = steps.map { step in
      Value.object([
        Field("step", .text(step.name)), Field("at", .time(step.at)),
        Field("attempt", .word(step.attempt)),
      ])
    }
    return [Field("steps", .list(stepValues))]
  }

  /// A table for people, with the time since the previous step.
  package var text: String {
    var table = Table([
      Table.Column("STEP"), Table.Column("TIME"), Table.Column("DELAY", isNumber: true),
      Table.Column("ATTEMPT"),
    ])
    var last = steps.first?.at ?? .none
    var rows = [[String]]()
    for step in steps {
      let span = TimeSpan(microseconds: step.at.microseconds - last.microseconds)
      rows.append([
        step.name, Timestamp.text(step.at), "\(JSON.decimal(thousandths: span.microseconds)) ms",
        Cell.word(step.attempt),
      ])
      last = step.at
    }
    return table.page(rows)
  }
}
