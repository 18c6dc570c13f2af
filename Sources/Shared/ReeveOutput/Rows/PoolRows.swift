package import ReeveAPI
package import ReeveModel

/// A pool in `reeve pools`.
package struct PoolRow: Row {
  package let pool: Reeve_Api_V1_Pool

  package init(_ pool: Reeve_Api_V1_Pool) { self.pool = pool }

  package var selector: String { pool.spec.name }
  package var state: String { pool.removed ? "removed" : pool.errorCode.isEmpty ? "ready" : "failing" }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("name", .text(selector)),
      Field("state", .text(state)),
      Field("ordered", .integer(pool.orderedCount)),
      Field("starting", .integer(pool.starting)),
      Field("running", .integer(pool.running)),
      Field("stopping", .integer(pool.stopping)),
      Field("interruptions", .integer(pool.interruptionCount)),
      Field("hours", .millionths(rounding: pool.machineDuration.span.hours)),
      Field("cost", pool.hasCost ? .millionths(rounding: pool.cost) : .null),
      Field("error", .word(pool.errorCode)),
      Field("reason", .word(pool.reason)),
    ] + settings
  }

  private var settings: [Field] {
    let spec = pool.spec
    return [
      Field("provider", .text(spec.provider)),
      Field("cpus", .thousandths(spec.resources.cpuMillis)),
      Field("memory", .integer(spec.resources.memoryBytes)),
      Field("disk", .integer(spec.resources.diskBytes)),
      Field("resources", .counts(spec.customResources)),
      Field("attributes", .variables(spec.attributes)),
      Field("max", .integer(spec.maxMachines)),
      Field("idle", .thousandths(spec.idle.span.milliseconds)),
      Field("finishWithin", .thousandths(spec.finishWithin.span.milliseconds)),
      Field("joinWithin", .thousandths(spec.joinWithin.span.milliseconds)),
      Field("time", spec.hasLifetime ? .thousandths(spec.lifetime.span.milliseconds) : .null),
      Field("keepOutputs", spec.hasKeepOutputs ? .thousandths(spec.keepOutputs.span.milliseconds) : .null),
      Field("price", spec.hasHourlyPrice ? .millionths(rounding: spec.hourlyPrice) : .null),
      Field("package", .word(spec.packageURL)),
      Field("packageSHA256", .word(spec.packageSha256)),
      Field("agentArguments", .strings(spec.agentArguments)),
      Field("options", .word(spec.optionsJson)),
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
    let counts = [
      Int(pool.orderedCount), pool.starting, pool.running, pool.stopping, Int(pool.spec.maxMachines),
    ]
    return [selector, state] + counts.map { Amounts.count($0) }
      + [
        Amounts.hundredths(pool.machineDuration.span.hours),
        pool.hasCost ? Amounts.hundredths(pool.cost) : "-",
      ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    let spec = pool.spec
    return [
      Amounts.cpus(spec.resources.cpuMillis), Amounts.size(spec.resources.memoryBytes),
      Amounts.span(spec.idle.span),
      Amounts.count(Int(pool.interruptionCount)), spec.provider,
    ]
  }
}

/// A machine in `reeve pools --machines`.
package struct MachineRow: Row {
  private let pool: String
  private let machine: Reeve_Api_V1_Machine

  package init(_ machine: Reeve_Api_V1_Machine, of pool: String) {
    self.machine = machine
    self.pool = pool
  }

  /// The machines of all pools.
  package static func all(in pools: [Reeve_Api_V1_Pool]) -> [MachineRow] {
    pools.flatMap { pool in pool.machines.map { MachineRow($0, of: pool.spec.name) } }
  }

  package var selector: String { machine.node }
  package var state: String {
    machine.interrupted && machine.state != .stopping ? "interrupted" : machine.state.shown
  }
  package static var stateColumn: Int { 2 }

  package var fields: [Field] {
    [
      Field("id", .text(machine.machineID)), Field("pool", .text(pool)), Field("state", .text(state)),
      Field("node", .text(machine.node)), Field("ordered", .time(machine.orderTime.wall)),
      Field("reason", .word(machine.keepReason)),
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
    let age = Cell.length(from: machine.orderTime.wall, to: .none, now: now)
    return [machine.machineID, pool, state, machine.node, age, Cell.word(machine.keepReason)]
  }

  package func wideCells(at now: WallTime) -> [String] { [] }
}

/// The limits of all pools together, and their use.
package struct PoolLimitSheet {
  private let limit: Reeve_Api_V1_PoolLimit

  package init(_ limit: Reeve_Api_V1_PoolLimit) { self.limit = limit }

  private var hoursMax: Double? { limit.hasMaxMachineDuration ? limit.maxMachineDuration.span.hours : nil }
  private var hoursUsed: Double { limit.machineDuration.span.hours }

  package var fields: [Field] {
    [
      Field("machines", .integer(limit.maxMachines)),
      Field("machinesUsed", .integer(limit.machineCount)),
      Field("hours", hoursMax.map { .millionths(rounding: $0) } ?? .null),
      Field("hoursUsed", .millionths(rounding: hoursUsed)),
      Field("since", .time(limit.startTime.wall)),
    ]
  }

  package var text: String {
    let machines =
      "\(Amounts.count(Int(limit.machineCount))) of \(Amounts.count(Int(limit.maxMachines), "machine"))"
    guard let hoursMax else { return "\(machines) in use, no limit on hours" }
    let hours = "\(Amounts.hundredths(hoursUsed)) of \(Amounts.hundredths(hoursMax)) hours"
    return "\(machines) in use, \(hours) used since \(Timestamp.text(limit.startTime.wall))"
  }
}

extension Reeve_Api_V1_Pool {
  package var starting: Int { machines.count { $0.state == .starting } }
  package var running: Int { machines.count { $0.state == .running && !$0.interrupted } }
  /// The number of machines that are interrupted, draining or stopping.
  var stopping: Int { machines.count - starting - running }
}

extension TimeSpan {
  fileprivate var hours: Double { seconds / 3_600 }
}

extension Amounts {
  /// Formats an amount of at least 0 with two decimals: `0.50`, `1,234.00`.
  fileprivate static func hundredths(_ amount: Double) -> String {
    let (integerPart, remainder) = Int(max(0, min(1e15, amount)) * 100 + 0.5).quotientAndRemainder(
      dividingBy: 100
    )
    return "\(count(integerPart)).\(remainder < 10 ? "0" : "")\(remainder)"
  }
}
