import Crypto

/// The checksum that the client stores with an object: the SHA-256 of the SHA-256s of its parts.
///
/// Parts are hashed on their own, so that they can move in parallel. The checksum is user metadata, because the
/// checksum headers of AWS don't work with all servers.
struct PartChecksum: Equatable, Sendable {
  static let header = "x-amz-meta-reeve-sha256"
  /// The limit of S3.
  static let partsMax: Int64 = 10_000

  let partSize: Int64
  private let digest: String

  init(partSize: Int64, digests: [SHA256Digest]) {
    self.partSize = partSize
    digest = SignatureV4.digest(Array(digests.joined()))
  }

  /// The checksum of bytes in memory.
  init(of bytes: [UInt8], partSize: Int64) {
    let parts = Self.parts(of: Int64(bytes.count), partSize: partSize)
    self.init(
      partSize: partSize,
      digests: parts.map { SHA256.hash(data: bytes[Int($0.lowerBound)..<Int($0.upperBound)]) }
    )
  }

  /// Reads the checksum of an object of `size` bytes. `nil`: another program has written it.
  init?(in response: CloudResponse, size: Int64) {
    guard let fields = response.headers[Self.header]?.split(separator: ":"), fields.count == 2,
      let partSize = Int64(fields[0]), partSize > 0, size / partSize <= Self.partsMax
    else { return nil }
    self.partSize = partSize
    digest = String(fields[1])
  }

  var text: String { "\(partSize):\(digest)" }

  /// Raises `preferred` if an object of `size` bytes would have too many parts.
  static func partSize(for size: Int64, preferred: Int64) -> Int64 { max(preferred, size / partsMax + 1) }

  /// The ranges of the parts. An empty object has one empty part.
  static func parts(of size: Int64, partSize: Int64) -> [Range<Int64>] {
    stride(from: 0, to: max(size, 1), by: Int(partSize)).map { $0..<$0 + min(partSize, size - $0) }
  }

  static let mismatch = CloudError(
    .corrupt,
    "the content doesn't match its checksum",
    hint: "write the object again",
    code: S3Client.checksumMismatch
  )
}
