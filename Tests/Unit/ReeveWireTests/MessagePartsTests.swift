import ReeveModel
import ReeveTestSupport
import ReeveWire
import SwiftProtobuf
import Testing

@Suite("Messages in parts") struct MessagePartsTests {
  private let ends = (1...100).map { (number: UInt64) in
    TaskEnd(
      attempt: AttemptID(number),
      task: TaskNumber(number),
      detail: TaskEnd.Detail(stdoutTail: Array(repeating: 1, count: Limits.tail))
    )
  }
  private let names: [DataName]

  init() throws {
    let path = Array(repeating: String(repeating: "a", count: 250), count: 12).joined(separator: "/")
    names = try (1...600).map { try DataName(set: "job", path: "\(path)/\($0)") }
  }

  private func checkTransfer<Model: DivisibleMessage & Equatable, Wire: Message>(
    of original: Model,
    encode: (Model) -> Wire,
    decode: (Wire) throws -> Model
  ) throws {
    func transfer(_ message: Model) throws -> Model {
      let bytes: [UInt8] = try encode(message).serializedBytes()
      #expect(bytes.count < wireBatchBytes * 5 / 4)
      return try decode(Wire(serializedBytes: bytes))
    }
    var message = original
    let parts = MessageParts<Model>()
    for part in message.removeParts() { parts.add(try transfer(part)) }
    let isWhole = try parts.join(transfer(message)) == original
    #expect(isWhole)
    #expect(parts.join(Model()) == Model())
  }

  @Test(.slow) func `large reports arrive whole through small messages`() throws {
    var node = NodeReport(ends: ends)
    var rack = RackReport()
    node.data.stored = names.map { DataItem(name: $0, size: 1, checksum: .zero) }
    node.data.dropped = [names[0]]
    rack.countedIn = 7
    rack.ends = ends
    rack.data.soughtNames = names
    try checkTransfer(of: node, encode: { Reeve_V1_NodeReport($0) }, decode: NodeReport.init(wire:))
    try checkTransfer(of: rack, encode: { Reeve_V1_RackReport($0) }, decode: RackReport.init(wire:))
  }

  @Test(.slow) func `large commands arrive whole through small messages`() throws {
    var node = NodeCommands()
    var rack = RackCommands()
    node.data.superseded = names
    rack.data.withdrawn = names
    try checkTransfer(of: node, encode: { Reeve_V1_NodeOrders($0) }, decode: NodeCommands.init(wire:))
    try checkTransfer(of: rack, encode: { Reeve_V1_RackOrders($0) }, decode: RackCommands.init(wire:))
  }

  @Test func `an ordinary report has no parts`() {
    var report = NodeReport(ends: Array(ends.prefix(3)))
    #expect(report.removeParts().isEmpty && report.ends.count == 3)
  }
}
