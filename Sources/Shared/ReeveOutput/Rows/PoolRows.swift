package import ReeveModel

/// A pool in `reeve pools`.
package struct PoolRow: Row {
  package let view: PoolView

  package init(_ view: PoolView) { self.view = view }

  package var selector: String { view.pool.name }
  package var state: String { view.isRemoved ? "removed" : view.failure == nil ? "ready" : "failing" }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("name", .text(selector)),
      Field("state", .text(state)),
      Field("ordered", .integer(view.ordered)),
      Field("starting", .integer(view.starting)),
      Field("running", .integer(view.running)),
      Field("stopping", .integer(view.stopping)),
      Field("interruptions", .integer(view.interruptions)),
      Field("hours", .millionths(rounding: view.machineTime.hours)),
      Field("cost", view.cost.map { .millionths(rounding: $0) } ?? .null),
      Field("error", .word(view.failure?.cause.rawValue ?? "")),
      Field("reason", .word(view.sentence)),
    ] + settings
  }

  private var settings: [Field] {
    let pool = view.pool
    return [
      Field("provider", .text(pool.provider)),
      Field("cpus", .thousandths(pool.resources.cpuMillis)),
      Field("memory", .integer(pool.resources.memory)),
      Field("disk", .integer(pool.resources.disk)),
      Field("resources", .counts(pool.units)),
      Field("attributes", .variables(pool.attributes.joinedByName)),
      Field("max", .integer(pool.machinesMax)),
      Field("idle", .thousandths(pool.idle.milliseconds)),
      Field("finishWithin", .thousandths(pool.finishWithin.milliseconds)),
      Field("joinWithin", .thousandths(pool.joinWithin.milliseconds)),
      Field("time", pool.lifetime.map { .thousandths($0.milliseconds) } ?? .null),
      Field("keepOutputs", pool.keepOutputs.map { .thousandths($0.milliseconds) } ?? .null),
      Field("price", pool.hourlyPrice.map { .millionths(rounding: $0) } ?? .null),
      Field("package", .word(pool.packageURL)),
      Field("packageSHA256", .word(pool.packageSHA256)),
      Field("agentArguments", .strings(pool.agentArguments)),
      Field("options", .word(pool.options)),
    ]
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("POOL"), Table.Column("STATE"), Table.Column("ORDERED", isNumber: true),
      Table.Column("STARTING", isNumber: true), Table.Column("RUNNING", isNumber: true),
      Table.Column("STOPPING", isNumber: true), Table.Column("MAX", isNumber: true),
      Table.Column("HOURS", isNumber: true), Table.Column("COST", isNumber: true),
    ]
  }

  package static var wideColumns: [Table.Column] {
    [
      Table.Column("CPUS", isNumber: true), Table.Column("MEMORY", isNumber: true),
      Table.Column("IDLE", isNumber: true), Table.Column("INTERRUPTED", isNumber: true),
      Table.Column("PROVIDER"),
    ]
  }

  package func cells(at now: WallTime) -> [String] {
    let counts = [view.ordered, view.starting, view.running, view.stopping, view.pool.machinesMax]
    return [selector, state] + counts.map { Amounts.count($0) }
      + [Amounts.hundredths(view.machineTime.hours), view.cost.map(Amounts.hundredths) ?? "-"]
  }

  package func wideCells(at now: WallTime) -> [String] {
    let pool = view.pool
    return [
      Amounts.cpus(pool.resources.cpuMillis), Amounts.size(pool.resources.memory), Amounts.span(pool.idle),
      Amounts.count(view.interruptions), pool.provider,
    ]
  }
}

/// A machine in `reeve pools --machines`.
package struct MachineRow: Row {
  private let pool: String
  private let machine: MachineView

  package init(_ machine: MachineView, of pool: String) { (self.machine, self.pool) = (machine, pool) }

  /// The machines of all pools.
  package static func all(in view: PoolsView) -> [MachineRow] {
    view.pools.flatMap { pool in pool.machines.map { MachineRow($0, of: pool.pool.name) } }
  }

  package var selector: String { machine.node }
  package var state: String {
    machine.isInterrupted && machine.phase != .stopping ? "interrupted" : machine.phase.rawValue
  }
  package static var stateColumn: Int { 2 }

  package var fields: [Field] {
    [
      Field("id", .text(machine.id)), Field("pool", .text(pool)), Field("state", .text(state)),
      Field("node", .text(machine.node)), Field("ordered", .time(machine.since)),
      Field("reason", .word(machine.keptBecause)),
    ]
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("MACHINE"), Table.Column("POOL"), Table.Column("STATE"), Table.Column("NODE"),
      Table.Column("AGE", isNumber: true), Table.Column("REASON"),
    ]
  }

  package static var wideColumns: [Table.Column] { [] }

  package func cells(at now: WallTime) -> [String] {
    let age = Cell.length(from: machine.since, to: .none, now: now)
    return [machine.id, pool, state, machine.node, age, Cell.word(machine.keptBecause)]
  }

  package func wideCells(at now: WallTime) -> [String] { [] }
}

/// The limits of all pools together, and their use.
package struct PoolLimitSheet {
  private let view: PoolsView

  package init(_ view: PoolsView) { self.view = view }

  package var fields: [Field] {
    [
      Field("machines", .integer(view.limit.machines)),
      Field("machinesUsed", .integer(view.machineCount)),
      Field("hours", view.limit.machineTime.map { .millionths(rounding: $0.hours) } ?? .null),
      Field("hoursUsed", .millionths(rounding: view.machineTime.hours)),
      Field("since", .time(view.limit.since)),
    ]
  }

  package var text: String {
    let machines = "\(Amounts.count(view.machineCount)) of \(Amounts.count(view.limit.machines, "machine"))"
    guard let most = view.limit.machineTime else { return "\(machines) in use, no limit on hours" }
    let hours = "\(Amounts.hundredths(view.machineTime.hours)) of \(Amounts.hundredths(most.hours)) hours"
    return "\(machines) in use, \(hours) used since \(Timestamp.text(view.limit.since))"
  }
}

extension PoolsView {
  /// The number of machines of all pools, including ordered ones.
  package var machineCount: Int { pools.reduce(0) { $0 + $1.ordered + $1.machines.count } }
}

extension TimeSpan {
  fileprivate var hours: Double { seconds / 3_600 }
}

extension Amounts {
  /// Formats an amount of at least 0 with two decimals: `0.50`, `1,234.00`.
  fileprivate static func hundredths(_ amount: Double) -> String {
    let (whole, rest) = Int(max(0, min(1e15, amount)) * 100 + 0.5).quotientAndRemainder(dividingBy: 100)
    return "\(count(whole)).\(rest < 10 ? "0" : "")\(rest)"
  }
}
