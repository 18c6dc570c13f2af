import ReeveCloud
package import ReeveModel
package import ReeveWire
import SwiftProtobuf

/// Stores the output and the files of many attempts of one job in a few objects, with constant memory for
/// their content.
///
/// Readers see nothing before `finish`. After an error, begin again with a new writer.
package struct BatchWriter: Sendable {
  private let s3: S3Client
  private let directory: S3Location
  private let node: String
  private let id = String(UInt64.random(in: 0 ... .max), radix: 16)
  private var batch = Reeve_V1_StoredBatch()
  /// The parts that aren't stored yet. Only the last one may be incomplete.
  private var unstoredParts: [[UInt8]] = []
  private var storedParts = 0
  /// The number of bytes in all parts.
  private var totalBytes: Int64 = 0
  /// The number of attempts and files, which determines the size of the index.
  package private(set) var entries = 0

  private static let partBytes = 8 << 20
  /// The number of parts that are uploaded at the same time.
  private static let partsMax = 2

  /// - Parameters:
  ///   - job: the job of the attempts.
  ///   - node: the node on which they ran.
  ///   - storage: the destination.
  package init(of job: JobID, on node: String, in storage: JobStorage) {
    s3 = storage.s3
    directory = storage.directory(of: job)
    self.node = node
    batch.partBytes = Int64(Self.partBytes)
  }

  /// Adds the next bytes of a stream or a file. `offset` is their position in it.
  package mutating func append(_ bytes: [UInt8], at offset: Int64, to content: inout Reeve_V1_StoredContent)
    async throws
  {
    if let last = content.extents.last, last.offset + last.count == offset,
      last.position + last.count == totalBytes
    {
      content.extents[content.extents.count - 1].count += Int64(bytes.count)
    } else {
      var extent = Reeve_V1_StoredExtent()
      extent.offset = offset
      extent.position = totalBytes
      extent.count = Int64(bytes.count)
      content.extents.append(extent)
    }
    totalBytes += Int64(bytes.count)
    var unwritten = bytes[...]
    while !unwritten.isEmpty {
      if unstoredParts.last?.count ?? Self.partBytes == Self.partBytes {
        if unstoredParts.count == Self.partsMax { try await storeParts() }
        unstoredParts.append([])
      }
      let room = Self.partBytes - unstoredParts[unstoredParts.count - 1].count
      unstoredParts[unstoredParts.count - 1] += unwritten.prefix(room)
      unwritten = unwritten.dropFirst(room)
    }
  }

  /// Adds an attempt whose content has been appended.
  package mutating func add(_ attempt: Reeve_V1_StoredAttempt) {
    batch.attempts.append(attempt)
    entries += 1 + attempt.files.count
  }

  /// Stores the rest, and makes the batch visible.
  package mutating func finish() async throws {
    let attempts = batch.attempts.map(\.attempt)
    guard let first = attempts.min(), let last = attempts.max() else { return }
    try await storeParts()
    let name = BatchName(attempts: first...last, id: id)
    try await s3.put(try batch.serializedBytes(), to: directory.appending("index/\(node)/\(name)"))
  }

  private mutating func storeParts() async throws {
    try await Array(zip(storedParts..., unstoredParts)).concurrentMap(atMost: Self.partsMax) {
      [s3, directory, id] in
      try await s3.put($0.1, to: directory.appending("parts/\(id)/\($0.0)"))
    }
    storedParts += unstoredParts.count
    unstoredParts = []
  }
}

/// The last part of the key of an index. It spares readers the indexes of other attempts.
struct BatchName: CustomStringConvertible {
  var attempts: ClosedRange<UInt64>
  var id: String

  init(attempts: ClosedRange<UInt64>, id: String) {
    self.attempts = attempts
    self.id = id
  }

  /// `nil`: another program has written the object.
  init?(_ text: Substring) {
    let words = text.split(separator: "-")
    guard words.count == 3, let first = UInt64(words[0], radix: 16), let last = UInt64(words[1], radix: 16),
      first <= last
    else { return nil }
    self.init(attempts: first...last, id: String(words[2]))
  }

  var description: String {
    "\(String(attempts.lowerBound, radix: 16))-\(String(attempts.upperBound, radix: 16))-\(id)"
  }
}
