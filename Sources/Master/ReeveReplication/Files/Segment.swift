import ReeveModel

/// The header in the first block of a segment.
///
/// | offset | bytes | |
/// |---|---|---|
/// | 0 | 8 | `REEVEJNL` |
/// | 8 | 4 | version of the layout |
/// | 16 | 16 | cluster ID |
/// | 32 | 8 | position of the first frame |
/// | 40 | 8 | capacity: the file's length in bytes |
/// | 60 | 4 | checksum of the 60 bytes before |
///
/// All numbers are little-endian, and unused bytes are zero. The offsets are the same in all versions of the
/// format. An older Reeve can therefore distinguish a newer header from a damaged one.
struct SegmentHeader: Equatable {
  /// The release that last changed the layout of segments. The entries follow the version of the cluster.
  private static let version = ReleaseVersion.baseline
  /// The size of the header's block in bytes. Frames begin after it, so that writing the first one doesn't
  /// rewrite the header.
  static let blockBytes = 4096
  private static let bytes = 64
  private static let magic = Array("REEVEJNL".utf8)

  let cluster: UInt128
  let firstPosition: UInt64
  let capacity: Int

  /// Encodes the header's block. `seed` is the checksum that the checksums of frames continue.
  func block() -> (bytes: [UInt8], seed: UInt32) {
    var block = [UInt8](repeating: 0, count: Self.blockBytes)
    let seed = block.withUnsafeMutableBytes { block in
      block.copyBytes(from: Self.magic)
      block.storeBytes(of: Self.version.number.littleEndian, toByteOffset: 8, as: UInt32.self)
      block.storeBytes(of: cluster.littleEndian, toByteOffset: 16, as: UInt128.self)
      block.storeBytes(of: firstPosition.littleEndian, toByteOffset: 32, as: UInt64.self)
      block.storeBytes(of: UInt64(capacity).littleEndian, toByteOffset: 40, as: UInt64.self)
      let seed = CRC32C.checksum(UnsafeRawBufferPointer(rebasing: block[..<60]))
      block.storeBytes(of: seed.littleEndian, toByteOffset: 60, as: UInt32.self)
      return seed
    }
    return (block, seed)
  }

  /// The possible seeds of a segment whose header may be damaged: its stored checksum and its computed one.
  static func seeds(of segment: UnsafeRawBufferPointer) -> Set<UInt32> {
    guard segment.count >= bytes else { return [] }
    let stored = UInt32(littleEndian: segment.loadUnaligned(fromByteOffset: 60, as: UInt32.self))
    return [stored, CRC32C.checksum(UnsafeRawBufferPointer(rebasing: segment[..<60]))]
  }

  /// The reason why this version can't use a header.
  enum Flaw: Error, Equatable {
    case damaged
    case unknown(ReleaseVersion)
  }

  /// Reads the header at the beginning of `segment`.
  static func read(_ segment: [UInt8]) throws(Flaw) -> (header: SegmentHeader, seed: UInt32) {
    try segment.withUnsafeBytes { bytes in Result { () throws(Flaw) in try read(bytes) } }.get()
  }

  static func read(_ segment: UnsafeRawBufferPointer) throws(Flaw) -> (header: SegmentHeader, seed: UInt32) {
    guard segment.count >= bytes, segment.starts(with: magic) else { throw .damaged }
    func field<Field: FixedWidthInteger & BitwiseCopyable>(_ offset: Int, _ type: Field.Type) -> Field {
      Field(littleEndian: segment.loadUnaligned(fromByteOffset: offset, as: type))
    }
    let seed = CRC32C.checksum(UnsafeRawBufferPointer(rebasing: segment[..<60]))
    guard field(60, UInt32.self) == seed else { throw .damaged }
    let version = ReleaseVersion(number: field(8, UInt32.self))
    guard version.isReadable else { throw .unknown(version) }
    guard let capacity = Int(exactly: field(40, UInt64.self)) else { throw .damaged }
    let header = SegmentHeader(
      cluster: field(16, UInt128.self),
      firstPosition: field(32, UInt64.self),
      capacity: capacity
    )
    return (header, seed)
  }
}

/// A segment that was checked, or that this process writes.
struct Segment {
  let path: String
  let header: SegmentHeader
  let seed: UInt32
  /// The offset for the next frame or for the mark at the end.
  var end: Int

  init(path: String, header: SegmentHeader, seed: UInt32, end: Int = SegmentHeader.blockBytes) {
    self.path = path
    self.header = header
    self.seed = seed
    self.end = end
  }

  /// Whether `bytes` fit, followed by the mark at the end.
  func hasRoom(for bytes: Int) -> Bool { end + bytes + Frame.headerBytes <= header.capacity }

  /// The capacity that a segment needs for one frame of `bytes`.
  static func capacity(for bytes: Int) -> Int {
    let neededBytes = SegmentHeader.blockBytes + bytes + Frame.headerBytes
    return (neededBytes + SegmentHeader.blockBytes - 1) / SegmentHeader.blockBytes * SegmentHeader.blockBytes
  }
}
