import Glibc

/// Reads a journal while another process writes it.
///
/// Its payloads are complete but may not be durable yet. They are still safe to use, because the next leader
/// syncs the journal before it reads it.
package final class JournalTail {
  /// The last position that was read.
  package private(set) var position: UInt64
  private let files: JournalFiles
  private let cluster: UInt128
  private let compressor = ChunkCompressor()
  private var segment: OpenSegment?

  private final class OpenSegment {
    let file: Descriptor
    let seed: UInt32
    /// The offset of the next frame.
    var offset = SegmentHeader.blockBytes
    var next: UInt64

    init(_ file: consuming Descriptor, seed: UInt32, first: UInt64) {
      self.file = file
      self.seed = seed
      next = first
    }
  }

  /// The number of bytes to read first. Usually there is nothing new.
  private static let firstReadBytes = 8 << 10
  /// The number of bytes to read at a time if there are new frames.
  private static let windowBytes = 256 << 10

  /// - Parameters:
  ///   - directory: The same directory as for `FileJournal`.
  ///   - cluster: The ID of the cluster.
  ///   - position: The last position that isn't needed.
  package init(directory: String, cluster: UInt128, after position: UInt64) {
    files = JournalFiles(directory: directory)
    self.cluster = cluster
    self.position = position
  }

  /// Reads new payloads in order.
  /// - Throws: `JournalError`, with the code `segmentMissing` if the next payload was trimmed and is only in
  ///   a snapshot, or the error of `body`.
  package func read(_ body: (_ position: UInt64, _ payload: [UInt8]) throws -> Void) throws {
    while let segment = try openNext(), try isFollowed(segment, reading: body) { self.segment = nil }
  }

  /// Opens the segment with the next position.
  /// - Returns: `nil` if there is none yet.
  private func openNext() throws -> OpenSegment? {
    if let segment { return segment }
    guard access(files.directory, F_OK) == 0 else { return nil }
    let segmentStarts = try files.firstPositions()
    guard let first = segmentStarts.last(where: { $0 <= position + 1 }) else {
      guard let oldest = segmentStarts.first else { return nil }
      throw JournalError.missing(
        files.path(of: position + 1),
        before: oldest,
        after: position,
        in: files.directory
      )
    }
    let path = files.path(of: first)
    let file = try Descriptor(opening: path, flags: O_RDONLY)
    let block = try file.read(SegmentHeader.blockBytes, at: 0)
    switch Result(catching: { () throws(SegmentHeader.Flaw) in try SegmentHeader.read(block) }) {
    case .failure(let flaw): throw JournalError.header(flaw, path)
    case .success(let (header, seed)):
      guard header.cluster == cluster else {
        throw JournalError.otherCluster(path, found: header.cluster, expected: cluster)
      }
      segment = OpenSegment(file, seed: seed, first: first)
      return segment
    }
  }

  /// Reads the new frames of a segment.
  /// - Returns: Whether the journal continues in another segment.
  private func isFollowed(_ segment: OpenSegment, reading body: (UInt64, [UInt8]) throws -> Void) throws
    -> Bool
  {
    var byteCount = Self.firstReadBytes
    while true {
      let window = try segment.file.read(byteCount, at: segment.offset)
      var offset = 0
      while let frame = window.withUnsafeBytes({
        Frame(in: $0, at: offset, positions: segment.next...segment.next, seed: segment.seed)
      }) {
        guard frame.flags.isSubset(of: .supported) else {
          throw JournalError.unknownFrame(segment.file.path)
        }
        if frame.flags.contains(.continued) { return true }
        if segment.next > position {
          guard let payload = frame.payload(in: window, compressor) else {
            throw JournalError.unreadable(
              segment.file.path,
              offset: segment.offset + offset,
              position: segment.next
            )
          }
          try body(segment.next, payload)
          position = segment.next
        }
        segment.next += 1
        offset = frame.end
      }
      segment.offset += offset
      if offset > 0 {
        byteCount = Self.windowBytes
      } else {
        // The next frame is incomplete, or longer than the bytes that were read.
        let length = window.withUnsafeBytes { Frame.length(in: $0, position: segment.next) }
        guard let length, length > byteCount else { break }
        byteCount = length
      }
    }
    // An empty segment may be replaced by another one with the same name.
    if segment.offset == SegmentHeader.blockBytes { self.segment = nil }
    // If a leader dies after it has created a segment, the previous one has no mark.
    if access(files.path(of: segment.next), F_OK) == 0, self.segment != nil { return true }
    // A damaged frame looks like the end, until the leader replaces its segment by a snapshot.
    if self.segment != nil, try segment.file.isDeleted() {
      throw JournalError(
        .segmentMissing,
        "\(segment.file.path) was deleted before position \(segment.next) was read"
      )
    }
    return false
  }
}
