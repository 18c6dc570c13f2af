import Glibc
import ReeveModel

/// A file with the short outputs of many attempts. A file for each would take more time and space.
///
/// A record consists of the attempt (8 bytes), the length of each stream (4 bytes) and the streams. The
/// numbers are little-endian.
enum OutputPack {
  /// The longest stream in a pack. A longer one needs more than a block of its own anyway.
  static let streamBytes = 4_096
  private static let headerBytes = 16

  static func record(of attempt: AttemptID, _ streams: [[UInt8]]) -> [UInt8] {
    var record: [UInt8] = []
    record.reserveCapacity(streams.reduce(headerBytes) { $0 + $1.count })
    withUnsafeBytes(of: attempt.rawValue.littleEndian) { record += $0 }
    for stream in streams { withUnsafeBytes(of: UInt32(stream.count).littleEndian) { record += $0 } }
    for stream in streams { record += stream }
    return record
  }

  /// The position of a stream in a pack.
  struct Extent {
    var offset: UInt64
    var count: Int
  }

  /// The positions of the records of a pack.
  struct Index {
    private var offsets: [AttemptID: UInt64] = [:]
    /// The end of the last complete record that was read.
    private var lastRecordEnd: UInt64 = 0

    var count: Int { offsets.count }
    var attempts: [AttemptID] { Array(offsets.keys) }

    /// Adds the records that were appended since the last call.
    mutating func update(from file: Int32) {
      var fileStatus = stat()
      guard fstat(file, &fileStatus) == 0 else { return }
      var window = Window(file: file)
      while let header = window.header(at: lastRecordEnd),
        lastRecordEnd + header.bytes <= UInt64(fileStatus.st_size)
      {
        // If an agent was killed while it emptied a slot, a second record has only what was left there.
        if offsets[header.attempt] == nil { offsets[header.attempt] = lastRecordEnd }
        lastRecordEnd += header.bytes
      }
    }

    /// The extents of both streams. `nil`: the pack has no record of the attempt.
    func extents(of attempt: AttemptID, in file: Int32) -> [Extent]? {
      var window = Window(file: file, size: headerBytes)
      guard let offset = offsets[attempt], let header = window.header(at: offset) else { return nil }
      let start = offset + UInt64(headerBytes)
      return [
        Extent(offset: start, count: header.stdout),
        Extent(offset: start + UInt64(header.stdout), count: header.stderr),
      ]
    }
  }

  private struct Header {
    var attempt: AttemptID
    var stdout: Int
    var stderr: Int
    var bytes: UInt64 { UInt64(headerBytes + stdout + stderr) }
  }

  /// Reads headers in larger pieces, because most records are short.
  private struct Window {
    let file: Int32
    var size = 64 << 10
    private var start: UInt64 = 0
    private var bytes: [UInt8] = []

    init(file: Int32, size: Int = 64 << 10) {
      self.file = file
      self.size = size
    }

    /// - Returns: `nil` at the end of the file, or if it isn't a header. A crash may leave zeros there.
    mutating func header(at offset: UInt64) -> Header? {
      if offset < start || offset + UInt64(headerBytes) > start + UInt64(bytes.count) { read(at: offset) }
      let windowOffset = Int(offset - start)
      guard windowOffset + headerBytes <= bytes.count else { return nil }
      let attempt = number(at: windowOffset, 8)
      guard attempt != 0 else { return nil }
      return Header(
        attempt: AttemptID(attempt),
        stdout: Int(number(at: windowOffset + 8, 4)),
        stderr: Int(number(at: windowOffset + 12, 4))
      )
    }

    private mutating func read(at offset: UInt64) {
      let size = size
      start = offset
      bytes = [UInt8](unsafeUninitializedCapacity: size) { room, filled in
        filled = max(0, pread(file, room.baseAddress, size, off_t(offset)))
      }
    }

    private func number(at index: Int, _ count: Int) -> UInt64 {
      bytes[index..<index + count].reversed().reduce(0) { (sum: UInt64, byte: UInt8) -> UInt64 in
        sum << 8 | UInt64(byte)
      }
    }
  }
}
