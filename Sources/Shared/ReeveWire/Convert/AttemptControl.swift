import ReeveModel

extension Reeve_V1_AttemptControl {
  init(_ control: AttemptControl) {
    self.init()
    attempt = control.attempt.rawValue
    switch control.action {
    case .signal(let sent): (signal, target) = (UInt32(sent.number), UInt32(sent.target.rawValue))
    case .setSuspended(let isSuspended): suspended = isSuspended
    }
  }
}

extension AttemptControl {
  init(wire: Reeve_V1_AttemptControl) throws(WireError) {
    self.init(.setSuspended(wire.suspended), for: AttemptID(wire.attempt))
    guard wire.signal != 0 else { return }
    let number = UInt8(clamping: wire.signal)
    guard TaskSignal.numbers.contains(number),
      let target = TaskSignal.Target(rawValue: UInt8(clamping: wire.target))
    else { throw WireError("signal", "invalid signal \(wire.signal) or target \(wire.target)") }
    action = .signal(TaskSignal(number: number, to: target))
  }
}

extension Reeve_V1_Suspension {
  init(_ suspension: Suspension) {
    self.init()
    (sinceMicros, earlierMicros) = (suspension.since.microseconds, suspension.earlier.microseconds)
  }
}

extension Suspension {
  init(wire: Reeve_V1_Suspension) throws(WireError) {
    self.init(
      since: try WallTime("suspension.since_micros", wire: wire.sinceMicros),
      earlier: try TimeSpan("suspension.earlier_micros", wire: wire.earlierMicros)
    )
  }
}

extension Reeve_V1_TaskSuspensions {
  init(_ suspensions: [TaskSuspension]) {
    self.init()
    rows = suspensions.map { model in
      var row = Row()
      (row.task, row.attempt) = (model.name.task.rawValue, model.name.attempt.rawValue)
      row.suspension = Reeve_V1_Suspension(model.suspension)
      return row
    }
  }
}

extension TaskSuspension {
  init(wire: Reeve_V1_TaskSuspensions.Row) throws(WireError) {
    let name = TaskAttempt(attempt: AttemptID(wire.attempt), task: TaskNumber(wire.task))
    self.init(try Suspension(wire: wire.suspension), of: name)
  }
}
