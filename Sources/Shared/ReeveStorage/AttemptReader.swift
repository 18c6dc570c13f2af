import Glibc
import ReeveCloud
import ReeveModel
package import ReeveWire

/// Reads the output and the files of one attempt from the object storage.
package struct AttemptReader: Sendable {
  package let attempt: Reeve_V1_StoredAttempt
  private let s3: S3Client
  private let directory: S3Location
  private let batch: String
  private let partBytes: Int64
  /// The last download. It often contains the next small files, too.
  private var lastDownload: (key: String, start: Int64, bytes: [UInt8]) = ("", 0, [])

  private static let windowBytes: Int64 = 4 << 20

  init(
    _ attempt: Reeve_V1_StoredAttempt,
    in directory: S3Location,
    batch: String,
    _ partBytes: Int64,
    with s3: S3Client
  ) {
    self.attempt = attempt
    self.directory = directory
    self.batch = batch
    self.partBytes = partBytes
    self.s3 = s3
  }

  /// Reads up to `count` bytes of a stream or a file.
  /// - Parameters:
  ///   - content: the stream or the file.
  ///   - offset: the position of the first byte.
  ///   - count: the maximum number of bytes.
  ///   - readsAhead: whether the following files will be read next.
  /// - Returns: the bytes, which are only empty at the end. Their offset is higher if output was discarded.
  /// - Throws: `CloudError`.
  package mutating func read(
    _ content: Reeve_V1_StoredContent,
    from offset: Int64,
    atMost count: Int,
    readsAhead: Bool = false
  ) async throws -> (offset: Int64, bytes: [UInt8]) {
    if !content.data.isEmpty, offset < content.size {
      return (offset, try await read(content.data, offset..<content.size, upTo: content.size, atMost: count))
    }
    guard let extent = content.extents.first(where: { $0.count > 0 && offset < $0.offset + $0.count }) else {
      return (offset, [])
    }
    let skipped = max(0, offset - extent.offset)
    let (part, start) = (extent.position + skipped).quotientAndRemainder(dividingBy: partBytes)
    let end = min(partBytes, start + extent.count - skipped)
    let key = "parts/\(batch)/\(part)"
    return (
      extent.offset + skipped,
      try await read(key, start..<end, upTo: readsAhead ? partBytes : end, atMost: count)
    )
  }

  /// Reads the beginning of a range. A download may continue up to the position `limit`.
  private mutating func read(_ key: String, _ range: Range<Int64>, upTo limit: Int64, atMost count: Int)
    async throws -> [UInt8]
  {
    let start = range.lowerBound
    if lastDownload.key != key
      || !(lastDownload.start..<lastDownload.start + Int64(lastDownload.bytes.count)).contains(start)
    {
      let location = directory.appending(key)
      lastDownload = (
        key, start, try await s3.get(location, range: start..<min(limit, start + Self.windowBytes))
      )
      guard !lastDownload.bytes.isEmpty else { throw CloudError(.invalid, "\(location) is too short") }
    }
    return Array(lastDownload.bytes[Int(start - lastDownload.start)...].prefix(min(count, range.count)))
  }

  /// The position at which the last lines of a stream begin.
  package mutating func start(ofLast lines: Int, in content: Reeve_V1_StoredContent) async throws -> Int64 {
    var search = LineSearch(lines: lines, size: UInt64(content.size))
    while let range = search.next {
      var piece = try await read(content, from: Int64(range.lowerBound), atMost: range.count)
      // A range may continue in the next part.
      while case let end = piece.offset + Int64(piece.bytes.count), end < range.upperBound {
        let nextBytes = try await read(content, from: end, atMost: Int(range.upperBound) - Int(end))
        guard nextBytes.offset == end, !nextBytes.bytes.isEmpty else { break }
        piece.bytes += nextBytes.bytes
      }
      search.scan(at: piece.bytes, from: UInt64(piece.offset))
    }
    return Int64(search.start)
  }

  /// Lists a file, a directory with its content, or the files that match a pattern, as an agent does.
  package func files(at path: String) -> [Reeve_V1_TaskFile] {
    let allFiles = attempt.files.map(\.file)
    let matches = allFiles.filter {
      $0.kind == .file && fnmatch(path, $0.path, FNM_PATHNAME | FNM_PERIOD) == 0
    }
    return matches.isEmpty ? allFiles.filter { $0.path == path || $0.path.hasPrefix("\(path)/") } : matches
  }
}
