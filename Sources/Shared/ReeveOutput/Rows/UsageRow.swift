package import ReeveAPI
package import ReeveModel

/// A user, role or label in `reeve usage`.
package struct UsageRow: Row {
  private let group: Reeve_Api_V1_GroupUsage
  private let since: WallTime
  private let until: WallTime

  package init(_ group: Reeve_Api_V1_GroupUsage, in report: Reeve_Api_V1_UsageReport) {
    self.group = group
    since = report.startTime.wall
    until = report.endTime.wall
  }

  package var selector: String {
    Cell.word([group.user, group.role, group.label].filter { !$0.isEmpty }.joined(separator: ","))
  }
  package var state: String { "" }
  package static var stateColumn: Int { 1 }

  /// In the order of the columns. `nil`: not measured.
  private var hours: [(name: String, amount: Double?)] {
    let sum = group.sum
    let gib = Double(1 << 30)
    let seconds: [(String, Double?)] = [
      ("cpuHours", sum.requestedCpuSeconds), ("usedCpuHours", sum.usedCpuSeconds),
      ("wastedCpuHours", sum.wastedCpuSeconds),
      ("gibHours", sum.requestedMemoryByteSeconds / gib), ("usedGibHours", sum.usedMemoryByteSeconds / gib),
      ("gpuHours", sum.requestedGpuSeconds), ("idleGpuHours", sum.hasGPULoad ? sum.idleGpuSeconds : nil),
      ("usedGpuHours", sum.hasGPULoad ? sum.usedGpuSeconds : nil),
      ("wastedGibHours", sum.wastedMemoryByteSeconds / gib),
      ("wastedGpuHours", sum.wastedGpuSeconds), ("runHours", sum.runSeconds),
    ]
    return seconds.map { name, amount in (name: name, amount: amount.map { $0 / 3_600 }) }
  }

  package var fields: [Field] {
    let names: [Field] = [
      Field("user", .word(group.user)), Field("role", .word(group.role)), Field("label", .word(group.label)),
      Field("since", .time(since)), Field("until", .time(until)),
    ]
    return names
      + hours.map { name, amount in Field(name, amount.map { Value.millionths(rounding: $0) } ?? .null) }
  }

  package static var columns: [Table.Column] {
    [Table.Column("GROUP")]
      + ["CPU HOURS", "CPU USED", "CPU WASTED", "GIB HOURS", "GIB USED", "GPU HOURS", "GPU IDLE"].map {
        Table.Column($0, isNumber: true)
      }
  }

  package static var wideColumns: [Table.Column] {
    ["GPU USED", "GIB WASTED", "GPU WASTED", "RUN HOURS"].map { Table.Column($0, isNumber: true) }
  }

  package func cells(at now: WallTime) -> [String] {
    [selector] + hours.dropLast(4).map { $0.amount?.figure ?? "-" }
  }
  package func wideCells(at now: WallTime) -> [String] { hours.suffix(4).map { $0.amount?.figure ?? "-" } }
}

/// A step in `reeve usage JOB`.
package struct StepUsageRow: Row {
  private let step: Reeve_Api_V1_StepUsage

  package init(_ step: Reeve_Api_V1_StepUsage) { self.step = step }

  package var selector: String { step.step }
  package var state: String { "" }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("step", .text(step.step)), Field("tasks", .integer(step.taskCount)),
      Field("cpus", .thousandths(step.requested.cpuMillis)),
      Field("usedCpus", .millionths(rounding: step.usedCpus)),
      Field("memory", .integer(step.requested.memoryBytes)),
      Field("memoryPeak", .integer(step.maxMemoryBytes)),
      Field("gpus", .thousandths(step.requestedGpus.millis)),
      Field("medianTime", .thousandths(step.medianDuration.span.milliseconds)),
      Field("longestTime", .thousandths(step.maxDuration.span.milliseconds)),
    ] + step.gpuUsage.fields(isMeasured: step.hasGpuUsage)
  }

  package static var columns: [Table.Column] {
    [Table.Column("STEP")]
      + ["TASKS", "CPUS", "CPUS USED", "MEMORY", "MEMORY PEAK", "LONGEST TIME", "GPU LOAD"].map {
        Table.Column($0, isNumber: true)
      }
  }

  package static var wideColumns: [Table.Column] {
    ["MEDIAN TIME", "GPUS", "GPU MEMORY"].map { Table.Column($0, isNumber: true) }
  }

  package func cells(at now: WallTime) -> [String] {
    [
      step.step, "\(step.taskCount)", Amounts.cpus(step.requested.cpuMillis), step.usedCpus.figure,
      Amounts.size(step.requested.memoryBytes), Amounts.size(step.maxMemoryBytes),
      Amounts.span(step.maxDuration.span), step.hasGpuUsage ? step.gpuUsage.loadText : "-",
    ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [
      Amounts.span(step.medianDuration.span), step.requestedGpus.figure,
      step.hasGpuUsage ? Amounts.size(step.gpuUsage.peakMemoryBytes) : "-",
    ]
  }
}

extension Reeve_Api_V1_UsageReport {
  /// The first and the last day.
  package var summary: String {
    let last = WallTime(microseconds: endTime.wall.microseconds - 1_000_000)
    return
      "Usage from \(Timestamp.text(startTime.wall).prefix(10)) to \(Timestamp.text(last).prefix(10)) (UTC)"
  }
}

extension Reeve_Api_V1_GpuUsage {
  var loadText: String { "\((load / 10).millis) %" }

  func fields(isMeasured: Bool) -> [Field] {
    [
      Field("gpuLoad", isMeasured ? .thousandths(load.millis) : .null),
      Field("gpuMemoryPeak", isMeasured ? .integer(peakMemoryBytes) : .null),
    ]
  }
}

extension Reeve_Api_V1_UsageSum {
  fileprivate var hasGPULoad: Bool { usedGpuSeconds + idleGpuSeconds > 0 }

  /// Compares the requests of a job with its use.
  package var summary: String {
    guard runSeconds > 0 else { return "No attempt has ended yet." }
    func hours(_ seconds: Double) -> String { (seconds / 3_600).figure }
    func mean(_ byteSeconds: Double) -> String {
      Amounts.size(Int64(min(1e18, byteSeconds / runSeconds).rounded()))
    }
    var lines = [
      "Mean memory  requested \(mean(requestedMemoryByteSeconds)), used \(mean(usedMemoryByteSeconds))",
      "CPU hours    requested \(hours(requestedCpuSeconds)), used \(hours(usedCpuSeconds)), wasted \(hours(wastedCpuSeconds))",
    ]
    if requestedGpuSeconds > 0 {
      let load = hasGPULoad ? " used \(hours(usedGpuSeconds)), idle \(hours(idleGpuSeconds))," : ""
      lines.append(
        "GPU hours    requested \(hours(requestedGpuSeconds)),\(load) wasted \(hours(wastedGpuSeconds))"
      )
    }
    return lines.joined(separator: "\n")
  }
}

extension Double {
  /// Small amounts get three decimals, and others one.
  fileprivate var figure: String {
    if self > 1e-9, self < 0.0005 { return "<0.001" }
    return self < 1 ? JSON.decimal(thousandths: millis) : Amounts.decimal(Swift.min(self, 1e15), whole: false)
  }
}
