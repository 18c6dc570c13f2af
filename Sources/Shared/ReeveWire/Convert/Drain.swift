package import ReeveModel

extension Reeve_V1_Drain {
  package init(_ drain: Drain) {
    self.init()
    endsMicros = drain.endsAt?.microseconds ?? 0
    record = Reeve_V1_DrainRecord(drain.record)
    maintenance = drain.isMaintenance
    culprit = drain.blamedUser
  }
}

extension Drain {
  package init(wire: Reeve_V1_Drain) throws(WireError) {
    self.init(endsAt: wire.endsMicros == 0 ? nil : try WallTime("ends_micros", wire: wire.endsMicros))
    record = try DrainRecord(wire: wire.record)
    isMaintenance = wire.maintenance
    blamedUser = wire.culprit
  }
}

extension Reeve_V1_ServiceChange {
  package init(_ change: ServiceChange) {
    self.init()
    node = change.node.rawValue
    drained = change.isDrained
    windows = change.windows.map { Reeve_V1_WallPeriod($0) }
    barredUsers = change.barredUsers
    excusedTask = change.excusedTask?.rawValue ?? 0
  }
}

extension ServiceChange {
  package init(wire: Reeve_V1_ServiceChange) throws(WireError) {
    self.init(node: NodeNumber(wire.node), isDrained: wire.drained)
    windows = try parts("windows", wire.windows, Range<WallTime>.init(period:))
    barredUsers = wire.barredUsers
    if wire.excusedTask != 0 { excusedTask = TaskNumber(wire.excusedTask) }
  }
}

extension Reeve_V1_DrainRecord {
  fileprivate init(_ record: DrainRecord) {
    self.init()
    reason = record.reason
    author = record.author
    timeMicros = record.time.microseconds
  }
}

extension DrainRecord {
  fileprivate init(wire: Reeve_V1_DrainRecord) throws(WireError) {
    let time = try WallTime("record.time_micros", wire: wire.timeMicros)
    self.init(reason: wire.reason, author: wire.author, time: time)
  }
}

extension Reeve_V1_WallPeriod {
  init(_ period: Range<WallTime>) {
    self.init()
    startMicros = period.lowerBound.microseconds
    endMicros = period.upperBound.microseconds
  }
}

extension Range<WallTime> {
  init(period wire: Reeve_V1_WallPeriod) throws(WireError) {
    guard wire.startMicros <= wire.endMicros else { throw WireError("end_micros", "before the start") }
    self = try WallTime("start_micros", wire: wire.startMicros)..<WallTime("end_micros", wire: wire.endMicros)
  }
}

extension Reeve_V1_MaintenanceWindow {
  init(_ window: MaintenanceWindow) {
    self.init()
    period = Reeve_V1_WallPeriod(window.period)
    record = Reeve_V1_DrainRecord(window.record)
    over = window.isOver
  }
}

extension MaintenanceWindow {
  init(wire: Reeve_V1_MaintenanceWindow) throws(WireError) {
    self.init(period: try Range(period: wire.period), record: try DrainRecord(wire: wire.record))
    isOver = wire.over
  }
}
