package import ReeveAPI
package import ReeveModel

/// A node in `reeve nodes`.
package struct NodeRow: Row {
  package let node: Reeve_Api_V1_Node

  package init(_ node: Reeve_Api_V1_Node) { self.node = node }

  package var selector: String { node.name }
  package var state: String { node.state.shown }
  package static var stateColumn: Int { 2 }

  package var fields: [Field] {
    [
      Field("name", .text(node.name)),
      Field("rack", .word(node.rack)),
      Field("state", .text(state)),
      Field("drained", .flag(node.drained)),
      Field("drainEnds", .time(node.drainDeadlineTime.wall)),
      Field("running", .integer(node.runningTaskCount)),
    ] + CapacityFields.fields(total: node.total, free: node.free) + [
      Field("resources", .counts(node.customResources)),
      Field("resourcesFree", .object(freeUnits)),
      Field("attributes", .variables(node.attributes)),
      Field("address", .word(node.address)),
      Field("problem", .word(node.problem)),
    ] + use + data + [Field("plannedFor", .word(node.plannedFor))] + drain
  }

  private var drain: [Field] {
    let windows: [Value] = node.windows.map {
      .object([
        Field("start", .time($0.startTime.wall)), Field("end", .time($0.endTime.wall)),
        Field("reason", .word($0.record.reason)), Field("author", .word($0.record.author)),
        Field("planned", .time($0.record.createTime.wall)),
      ])
    }
    return [
      Field("drainReason", .word(node.drainRecord.reason)),
      Field("drainAuthor", .word(node.drainRecord.author)),
      Field("drainTime", .time(node.drainRecord.createTime.wall)), Field("windows", .list(windows)),
    ] + node.versionFields
  }

  /// The current or next window. Empty: none.
  private var maintenance: String {
    guard let window = node.windows.first else { return "" }
    let times = [window.startTime, window.endTime].map { "\(Timestamp.text($0.wall).prefix(16))Z" }
    let reason = window.record.reason.isEmpty ? "" : ": \(window.record.reason)"
    let more = node.windows.count > 1 ? " (and \(node.windows.count - 1) more)" : ""
    return "\(node.inMaintenance ? "until" : "\(times[0]) to") \(times[1])\(reason)\(more)"
  }

  private var freeUnits: [Field] {
    node.freeCustomResources.keys.sorted().map { Field($0, .thousandths(freeMillis(of: $0))) }
  }

  private var use: [Field] {
    func field(_ name: String, _ value: (Reeve_Api_V1_NodeUsage) -> Value) -> Field {
      Field(name, node.hasUsage ? value(node.usage) : .null)
    }
    return [
      field("cpusUsed") { .thousandths($0.cpus.millis) },
      field("memoryUsed") { .integer($0.memoryBytes) },
      field("diskAvailable") { .integer($0.diskAvailableBytes) },
      field("load") { .thousandths($0.load.millis) },
      field("cpuPressure") { .thousandths($0.cpuPressure.millis) },
      field("memoryPressure") { .thousandths($0.memoryPressure.millis) },
      field("ioPressure") { .thousandths($0.ioPressure.millis) },
      field("bytesReceived") { .integer($0.receiveByteRate) },
      field("bytesSent") { .integer($0.sendByteRate) },
    ]
  }

  private var data: [Field] {
    let data = node.data
    return [
      ("dataFiles", data.fileCount), ("dataBytes", data.storedBytes), ("dataCached", data.cachedBytes),
      ("dataLocal", data.localBytes), ("dataFetched", data.fetchedBytes), ("dataServed", data.servedBytes),
    ].map { Field($0.0, .integer(Int($0.1))) }
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("NODE"), Table.Column("RACK"), Table.Column("STATE"),
      Table.Column("RUNNING", isNumber: true),
    ] + CapacityFields.columns + [Table.Column("VERSION")]
  }

  package static var wideColumns: [Table.Column] {
    [
      Table.Column("CPUS USED", isNumber: true), Table.Column("MEMORY USED", isNumber: true),
      Table.Column("ATTRIBUTES"), Table.Column("ADDRESS"),
    ]
  }

  package func cells(at now: WallTime) -> [String] {
    [node.name, Cell.word(node.rack), state, "\(node.runningTaskCount)"]
      + CapacityFields.cells(total: node.total, free: node.free) + [node.versionCell]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [
      node.hasUsage ? Amounts.cpus(node.usage.cpus.millis) : "-",
      node.hasUsage ? Amounts.size(node.usage.memoryBytes) : "-",
      Cell.words(attributePairs), Cell.word(node.address),
    ]
  }

  package static var optionalColumns: [String] {
    CapacityFields.customColumns + ["PROBLEM", "ENFORCES", "PLANNED FOR", "MAINTENANCE"]
  }
  package var optionalCells: [String] {
    CapacityFields.customCells(node.occupancy) + [
      Cell.word(node.problem.isEmpty ? node.drainRecord.reason : node.problem),
      node.attributes[Enforcement.attribute] ?? "", node.plannedFor, maintenance,
    ]
  }

  private var attributePairs: [String] {
    node.attributes.filter { $0.key != Enforcement.attribute }.sortedByKey.flatMap { name, values in
      values.split(separator: ",", omittingEmptySubsequences: false).map { "\(name)=\($0)" }
    }
  }

  private func freeMillis(of resource: String) -> Int64 {
    if resource == CustomResourceAmount.gpuName { return node.freeGpus.millis }
    return node.freeCustomResources[resource, default: 0].saturatingMultiply(1_000)
  }
}

/// A rack in `reeve racks`.
package struct RackRow: Row {
  package let rack: Reeve_Api_V1_Rack

  package init(_ rack: Reeve_Api_V1_Rack) { self.rack = rack }

  package var selector: String { rack.name }
  package var state: String { rack.state.shown }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("name", .text(rack.name)),
      Field("state", .text(state)),
      Field("nodes", .integer(rack.nodeCount)),
      Field("assigned", .integer(rack.assignedTaskCount)),
    ] + CapacityFields.fields(total: rack.total, free: rack.free) + [
      Field("generation", .text(rack.generation)),
      Field("address", .word(rack.address)),
      Field(
        "resources",
        .object(rack.occupancy.custom.map { Field($0.name, .thousandths($0.total.millis)) })
      ),
      Field(
        "resourcesFree",
        .object(rack.occupancy.custom.map { Field($0.name, .thousandths($0.freeMillis)) })
      ),
    ] + rack.versionFields
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("RACK"), Table.Column("STATE"), Table.Column("NODES", isNumber: true),
      Table.Column("ASSIGNED", isNumber: true),
    ] + CapacityFields.columns + [Table.Column("VERSION")]
  }

  package static var wideColumns: [Table.Column] { [Table.Column("GENERATION"), Table.Column("ADDRESS")] }

  package func cells(at now: WallTime) -> [String] {
    [rack.name, state, "\(rack.nodeCount)", "\(rack.assignedTaskCount)"]
      + CapacityFields.cells(total: rack.total, free: rack.free) + [rack.versionCell]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [rack.generation, Cell.word(rack.address)]
  }

  package static var optionalColumns: [String] { CapacityFields.customColumns }
  package var optionalCells: [String] { CapacityFields.customCells(rack.occupancy) }
}

/// Total and free resources of a node or rack.
enum CapacityFields {
  static let customColumns = ["GPUS FREE", "OTHER FREE"]

  static func customCells(_ occupancy: Reeve_Api_V1_Occupancy) -> [String] {
    var gpus = ""
    var others = [String]()
    for amount in occupancy.custom {
      let text =
        "\(Quantity.text(unitMillis: amount.freeMillis))/\(Quantity.text(unitMillis: amount.total.millis))"
      if amount.name == CustomResourceAmount.gpuName {
        gpus = text
      } else {
        others.append("\(text) \(amount.name)")
      }
    }
    return [gpus, others.joined(separator: ",")]
  }

  static func fields(total: Reeve_Api_V1_Resources, free: Reeve_Api_V1_Resources) -> [Field] {
    [
      Field("cpus", .thousandths(total.cpuMillis)),
      Field("memory", .integer(total.memoryBytes)),
      Field("disk", .integer(total.diskBytes)),
      Field("cpusFree", .thousandths(free.cpuMillis)),
      Field("memoryFree", .integer(free.memoryBytes)),
      Field("diskFree", .integer(free.diskBytes)),
    ]
  }

  static var columns: [Table.Column] {
    ["CPUS FREE", "MEMORY FREE", "DISK FREE"].map { Table.Column($0, isNumber: true) }
  }

  static func cells(total: Reeve_Api_V1_Resources, free: Reeve_Api_V1_Resources) -> [String] {
    [
      "\(Amounts.cpus(free.cpuMillis))/\(Amounts.cpus(total.cpuMillis))",
      Amounts.size(free.memoryBytes, of: total.memoryBytes),
      Amounts.size(free.diskBytes, of: total.diskBytes),
    ]
  }
}

extension Reeve_Api_V1_Occupancy {
  /// The resources after CPUs, memory and disk.
  fileprivate var custom: ArraySlice<Reeve_Api_V1_ReservedAmount> { resources.dropFirst(3) }
}

extension Reeve_Api_V1_ReservedAmount {
  fileprivate var freeMillis: Int64 { (total - reserved).millis }
}
