import ArgumentParser
import ReeveModel
import ReeveOutput

/// Options for the new resources of a running task.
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

  func validate() throws {
    guard memory == nil, cpus == nil, disk == nil else { return }
    throw UsageError("missing new resources", hint: "give --memory, --cpus or --disk, such as --memory +2GiB")
  }

  var change: ResourceChange { ResourceChange(cpuMillis: cpus, memory: memory, disk: disk) }
}

extension Resources {
  /// The resources as a line of text.
  var line: String {
    "\(Amounts.cpuCount(cpuMillis)), \(Quantity.text(bytes: memory)) memory, "
      + "\(Quantity.text(bytes: disk)) disk\n"
  }
}
