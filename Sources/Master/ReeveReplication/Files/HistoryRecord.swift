import ReeveModel

/// The result of one task in the history. All numbers are little-endian.
///
/// | offset | bytes | |
/// |---|---|---|
/// | 0 | 4 | checksum of the rest |
/// | 4 | 8 | task |
/// | 12 | 1 | reason |
/// | 13 | 1 | reason for the choice of the node |
/// | 14 | 2 | number of earlier attempts |
/// | 16 | 4 | exit code, or the negative signal |
/// | 20 | 4 | node |
/// | 24 | 4 | rack |
/// | 28 | 4 | number of suitable nodes; milliseconds from the launch to the start |
/// | 32 | 8 | attempt |
/// | 40 | 16 | started, ended |
/// | 56 | 32 | CPU time, peak memory, bytes read, bytes written |
/// | 88 | 8 | offset of the details, or 0 |
struct HistoryRecord {
  static let bytes = 96

  var end: TaskEnd
  let rack: RackNumber
  var detail: UInt64 = 0

  /// The offset of a task's record in its segment.
  static func offset(of task: TaskNumber) -> Int {
    Int((max(1, task.rawValue) - 1) % HistorySegment.tasks) * bytes
  }

  init(_ end: TaskEnd, rack: RackNumber) {
    self.end = end
    self.rack = rack
  }

  /// - Returns: `nil` if there is no record of the task, or if it is damaged.
  init?(_ bytes: [UInt8], at offset: Int, of task: TaskNumber) {
    guard offset + Self.bytes <= bytes.count else { return nil }
    let read = bytes.withUnsafeBytes { bytes -> HistoryRecord? in
      let bytes = UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + Self.bytes])
      func field<Field: FixedWidthInteger & BitwiseCopyable>(_ offset: Int, _ type: Field.Type) -> Field {
        Field(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: type))
      }
      guard field(0, UInt32.self) == CRC32C.checksum(UnsafeRawBufferPointer(rebasing: bytes[4...])),
        field(4, UInt64.self) == task.rawValue, let reason = FailureReason(rawValue: bytes[12])
      else { return nil }
      var end = TaskEnd(
        attempt: AttemptID(field(32, UInt64.self)),
        task: task,
        node: NodeNumber(field(20, UInt32.self)),
        reason: reason,
        status: field(16, Int32.self),
        started: WallTime(microseconds: field(40, Int64.self)),
        ended: WallTime(microseconds: field(48, Int64.self)),
        usage: TaskEnd.Usage(
          cpu: TimeSpan(microseconds: field(56, Int64.self)),
          memoryPeak: field(64, Int64.self),
          readBytes: field(72, Int64.self),
          writeBytes: field(80, Int64.self)
        )
      )
      end.earlier = field(14, UInt16.self)
      let cause = PlacementReason.Cause(rawValue: bytes[13]) ?? .unknown
      let choices = Int(field(28, UInt16.self))
      end.placement = PlacementReason(cause, choices: choices, lead: field(30, UInt16.self))
      var record = HistoryRecord(end, rack: RackNumber(field(24, UInt32.self)))
      record.detail = field(88, UInt64.self)
      return record
    }
    guard let read else { return nil }
    self = read
  }

  var encoded: [UInt8] {
    var bytes = [UInt8](repeating: 0, count: Self.bytes)
    bytes.withUnsafeMutableBytes { bytes in
      func put(_ value: some FixedWidthInteger & BitwiseCopyable, _ offset: Int) {
        bytes.storeBytes(of: value.littleEndian, toByteOffset: offset, as: type(of: value.littleEndian))
      }
      put(end.task.rawValue, 4)
      put(end.reason.rawValue, 12)
      put(end.placement.cause.rawValue, 13)
      put(end.earlier, 14)
      put(end.status, 16)
      put(end.node.rawValue, 20)
      put(rack.rawValue, 24)
      put(end.placement.choices, 28)
      put(end.placement.lead, 30)
      put(end.attempt.rawValue, 32)
      put(end.started.microseconds, 40)
      put(end.ended.microseconds, 48)
      put(end.usage.cpu.microseconds, 56)
      put(end.usage.memoryPeak, 64)
      put(end.usage.readBytes, 72)
      put(end.usage.writeBytes, 80)
      put(detail, 88)
      put(CRC32C.checksum(UnsafeRawBufferPointer(rebasing: bytes[4...])), 0)
    }
    return bytes
  }
}
