import ReeveModel
import ReeveWire

/// The details of a result in the history: messages, outputs and earlier attempts. All numbers are little-endian.
///
/// | offset | bytes | |
/// |---|---|---|
/// | 0 | 4 | total length |
/// | 4 | 4 | checksum of the rest |
/// | 8 | 8 | task |
/// | 16 | | the protobuf message `EndDetail` |
enum HistoryDetail {
  static let headBytes = 16
  /// All details are shorter, so a larger length is damaged.
  private static let bytesMax = 1 << 20 + 2 * Limits.writtenFileBytes

  static func encode(_ detail: TaskEnd.Detail, of task: TaskNumber) throws -> [UInt8] {
    let checked = bytes(of: task.rawValue) + (try detail.serialized())
    let checksum = checked.withUnsafeBytes { CRC32C.checksum($0) }
    return bytes(of: UInt32(8 + checked.count)) + bytes(of: checksum) + checked
  }

  /// The total length of the details. `nil`: the head belongs to another task or is damaged.
  static func length(_ head: [UInt8], of task: TaskNumber) -> Int? {
    guard head.count == headBytes, number(head, 8, UInt64.self) == task.rawValue else { return nil }
    let length = Int(number(head, 0, UInt32.self))
    return (headBytes...bytesMax).contains(length) ? length : nil
  }

  /// - Returns: `nil` if the bytes are damaged.
  static func decode(_ bytes: [UInt8]) -> TaskEnd.Detail? {
    guard hasRightChecksum(bytes) else { return nil }
    return try? TaskEnd.Detail(serialized: Array(bytes[headBytes...]))
  }

  /// Whether the file has damaged details of this task at an offset. It may also end there, or have those of another task.
  static func isDamaged(at offset: Int, in file: borrowing Descriptor, of task: TaskNumber) throws -> Bool {
    let head = try file.read(headBytes, at: offset)
    guard head.count == headBytes else { return false }
    // The damage may be in the task's number. The checksum then shows the owner.
    let ownHead = Array(head[..<8]) + bytes(of: task.rawValue)
    guard let count = length(ownHead, of: task) else { return head == ownHead }
    let rest = try file.read(count - headBytes, at: offset + headBytes)
    return hasRightChecksum(ownHead + rest) != (head == ownHead)
  }

  private static func hasRightChecksum(_ bytes: [UInt8]) -> Bool {
    bytes.count >= headBytes
      && number(bytes, 4, UInt32.self) == bytes[8...].withUnsafeBytes { CRC32C.checksum($0) }
  }

  private static func bytes(of value: some FixedWidthInteger) -> [UInt8] {
    withUnsafeBytes(of: value.littleEndian) { Array($0) }
  }

  private static func number<Number: FixedWidthInteger & BitwiseCopyable>(
    _ bytes: [UInt8],
    _ offset: Int,
    _ type: Number.Type
  ) -> Number {
    bytes.withUnsafeBytes { Number(littleEndian: $0.loadUnaligned(fromByteOffset: offset, as: type)) }
  }
}
