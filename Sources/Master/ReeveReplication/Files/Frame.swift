/// A payload in a segment: a header of 24 bytes, the stored bytes, and zeroes up to a multiple of 8.
///
/// | offset | bytes | |
/// |---|---|---|
/// | 0 | 4 | checksum of the rest of the header and the stored bytes |
/// | 4 | 4 | flags |
/// | 8 | 4 | length of the stored bytes |
/// | 12 | 4 | length of the payload |
/// | 16 | 8 | position |
///
/// All numbers are little-endian. The checksum continues that of the segment's header, so a frame is valid
/// only in its own segment. Bytes in a payload or from an old file can't be mistaken for a frame.
struct Frame: Equatable {
  static let headerBytes = 24
  static let alignment = 8
  /// The maximum size of a payload, in bytes. A turn writes a few MiB at most, so a larger payload is a bug.
  static let payloadBytesMax = 256 << 20

  struct Flags: OptionSet, Equatable {
    let rawValue: UInt32
    /// The stored bytes are compressed with zstd.
    static let packed = Flags(rawValue: 1)
    /// A mark without a payload. The journal continues in the segment that begins with this position.
    static let continued = Flags(rawValue: 2)
    static let supported: Flags = [.packed, .continued]
  }

  let flags: Flags
  let payloadLength: Int
  let position: UInt64
  /// The offsets of the stored bytes in the segment.
  let stored: Range<Int>

  /// The offset of the next frame.
  var end: Int { Self.aligned(stored.upperBound) }

  static func aligned(_ offset: Int) -> Int { (offset + alignment - 1) / alignment * alignment }

  /// Reads the frame at `offset`. `nil`: there is no complete and valid one with a position in `positions`.
  ///
  /// The position is compared before the checksum is computed, because a search tries every offset.
  init?(
    in segment: UnsafeRawBufferPointer,
    at offset: Int,
    positions: ClosedRange<UInt64>,
    seed: UInt32
  ) {
    guard offset + Self.headerBytes <= segment.count else { return nil }
    func field(_ index: Int) -> UInt32 {
      UInt32(littleEndian: segment.loadUnaligned(fromByteOffset: offset + index, as: UInt32.self))
    }
    flags = Flags(rawValue: field(4))
    payloadLength = Int(field(12))
    position = UInt64(littleEndian: segment.loadUnaligned(fromByteOffset: offset + 16, as: UInt64.self))
    let start = offset + Self.headerBytes
    let storedLength = Int(field(8))
    guard positions.contains(position), storedLength <= segment.count - start else { return nil }
    stored = start..<start + storedLength
    let covered = UnsafeRawBufferPointer(rebasing: segment[offset + 4..<stored.upperBound])
    guard CRC32C.checksum(covered, seed: seed) == field(0) else { return nil }
  }

  /// The length of the frame at the beginning of `bytes`, according to its header. `nil`: it doesn't have
  /// this position.
  ///
  /// The frame may be incomplete or invalid.
  static func length(in bytes: UnsafeRawBufferPointer, position: UInt64) -> Int? {
    guard bytes.count >= headerBytes,
      UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: 16, as: UInt64.self)) == position
    else { return nil }
    let stored = Int(UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: 8, as: UInt32.self)))
    return stored <= payloadBytesMax ? headerBytes + stored : nil
  }

  /// The payload of the frame, from the bytes in which it was found.
  /// - Returns: `nil` if the valid bytes can't be decompressed.
  func payload(in bytes: [UInt8], _ compressor: ChunkCompressor) -> [UInt8]? {
    guard flags.contains(.packed) else { return Array(bytes[stored]) }
    guard payloadLength <= Self.payloadBytesMax else { return nil }
    return bytes.withUnsafeBytes {
      compressor.unpack(UnsafeRawBufferPointer(rebasing: $0[stored]), length: payloadLength)
    }
  }
}

/// Encodes payloads as frames, one at a time, in a reused buffer.
struct FrameWriter: ~Copyable {
  /// The minimum size for compression, in bytes. Smaller payloads would save less than a disk block.
  static let packedFrom = 4096
  /// The maximum size of the buffer that is reused, in bytes.
  private static let keptBufferBytes = 16 << 20

  private let compressor: ChunkCompressor
  private var bytes: [UInt8] = []

  init(compressor: ChunkCompressor) { self.compressor = compressor }

  /// The length of the frame in the segment, in bytes.
  var count: Int { bytes.count }
  /// The encoded frame.
  var frame: [UInt8] { bytes }

  /// Encodes the frame for `payload`. `stamp` adds its position and checksum.
  mutating func load(_ payload: [UInt8]) throws(JournalError) {
    guard payload.count <= Frame.payloadBytesMax else {
      throw JournalError(
        .payloadTooLarge,
        "a payload of \(payload.count) bytes exceeds the limit of \(Frame.payloadBytesMax) for a "
          + "journal frame",
        hint: "split the request"
      )
    }
    if bytes.capacity > Self.keptBufferBytes { bytes = [] }
    bytes.removeAll(keepingCapacity: true)
    bytes.append(contentsOf: repeatElement(0, count: Frame.headerBytes))
    let flags = loadPacked(payload) ? Frame.Flags.packed : []
    if flags.isEmpty { bytes += payload }
    set(UInt32(bytes.count - Frame.headerBytes), at: 8)
    set(UInt32(payload.count), at: 12)
    set(flags.rawValue, at: 4)
    pad()
  }

  /// Encodes the mark at the end of a segment. `stamp` adds its position and checksum.
  mutating func loadContinuation() {
    bytes.removeAll(keepingCapacity: true)
    bytes.append(contentsOf: repeatElement(0, count: Frame.headerBytes))
    set(Frame.Flags.continued.rawValue, at: 4)
  }

  /// Adds the position, and the checksum for the segment with this `seed`.
  mutating func stamp(position: UInt64, seed: UInt32) {
    set(position, at: 16)
    let length = Int(
      UInt32(littleEndian: bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 8, as: UInt32.self) })
    )
    let checksum = bytes.withUnsafeBytes {
      CRC32C.checksum(UnsafeRawBufferPointer(rebasing: $0[4..<Frame.headerBytes + length]), seed: seed)
    }
    set(checksum, at: 0)
  }

  /// Writes the frame at `offset`. It is durable on return.
  func write(to file: borrowing Descriptor, at offset: Int) throws {
    try bytes.withUnsafeBytes { try file.write($0, at: offset) }
    try file.syncData()
  }

  private mutating func loadPacked(_ payload: [UInt8]) -> Bool {
    guard payload.count >= Self.packedFrom else { return false }
    // The buffer is one byte smaller than the payload. Compression therefore fails if it doesn't save
    // anything.
    bytes.append(contentsOf: repeatElement(0, count: payload.count - 1))
    let length = payload.withUnsafeBytes { source in
      bytes.withUnsafeMutableBytes { target in
        compressor.pack(source, into: UnsafeMutableRawBufferPointer(rebasing: target[Frame.headerBytes...]))
      }
    }
    bytes.removeSubrange((Frame.headerBytes + (length ?? 0))...)
    return length != nil
  }

  private mutating func pad() {
    let paddingBytes = Frame.aligned(bytes.count) - bytes.count
    bytes.append(contentsOf: repeatElement(0, count: paddingBytes))
  }

  private mutating func set(_ value: some FixedWidthInteger, at offset: Int) {
    bytes.withUnsafeMutableBytes {
      $0.storeBytes(of: value.littleEndian, toByteOffset: offset, as: type(of: value))
    }
  }
}
