import ArgumentParser
import ReeveModel
import ReeveOutput

/// Options for the new resources of a task.
struct ResizeOptions: ParsableArguments {
  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("New memory, such as 4GiB, or a change, such as +2GiB", valueName: "size"),
    transform: { try ResourceChange.Amount(parsing: $0, bytes) }
  )
  var memory: ResourceChange.Amount?

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("New CPUs, such as 2, or a change, such as +0.5", valueName: "n"),
    transform: {
      try ResourceChange.Amount(parsing: $0) { text throws(Refusal) in try Quantity.cpuMillis(text, field: "")
      }
    }
  )
  var cpus: ResourceChange.Amount?

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("New disk space, such as 10GiB, or a change, such as -1GiB", valueName: "size"),
    transform: { try ResourceChange.Amount(parsing: $0, bytes) }
  )
  var disk: ResourceChange.Amount?

  private static func bytes(_ text: String) throws(Refusal) -> Int64 { try Quantity.bytes(text, field: "") }

  var change: ResourceChange { ResourceChange(cpuMillis: cpus, memory: memory, disk: disk) }
}

/// Options for the new resources and the new time limit of tasks.
struct RequestOptions: ParsableArguments {
  @OptionGroup var size: ResizeOptions

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("New time limit, such as 2h, or a change, such as +30m", valueName: "time"),
    transform: { try ResourceChange.Amount(parsing: $0, microseconds) }
  )
  var time: ResourceChange.Amount?

  @Option(
    help: ArgumentHelp("New GPUs, such as 1 or 0.5", valueName: "n"),
    transform: { try CustomResourceAmount.gpus(total($0), field: "")?.millis ?? 0 }
  )
  var gpus: Int64?

  @Option(help: ArgumentHelp("New number of nodes", valueName: "n"), transform: { try nodeCount($0) })
  var nodes: Int?

  @Option(help: ArgumentHelp("Remove the constraints on this attribute", valueName: "name"))
  var dropConstraint: String?

  /// Rejects a sign, which means a change in the other options.
  private static func total(_ text: String) throws(Refusal) -> String {
    guard text.hasPrefix("+") else { return text }
    throw Refusal(.invalid, "\(text.quoted) is a change", hint: "give the new total, without a sign")
  }

  private static func nodeCount(_ text: String) throws(Refusal) -> Int {
    guard let count = Int(try total(text)), (1...Limits.gangNodes).contains(count) else {
      throw Refusal(.invalid, "\(text.quoted) isn't a count of nodes", hint: "use 1 to \(Limits.gangNodes)")
    }
    return count
  }

  private static func microseconds(_ text: String) throws(Refusal) -> Int64 {
    try Quantity.duration(text, field: "").microseconds
  }

  var change: ResourceChange {
    var change = ResourceChange(cpuMillis: size.cpus, memory: size.memory, disk: size.disk, time: time)
    change.gpuMillis = gpus
    change.nodes = nodes
    change.droppedConstraint = dropConstraint
    return change
  }
}

extension Resources {
  /// The resources as a line of text, without its end.
  var line: String {
    "\(Amounts.cpuCount(cpuMillis)), \(Quantity.text(bytes: memory)) memory, "
      + "\(Quantity.text(bytes: disk)) disk"
  }
}
