import Glibc

/// The segments of a journal, for threads that read or trim them while another one writes.
package struct JournalFiles: Sendable {
  let directory: String

  /// - Parameter directory: The same directory as for `FileJournal`.
  package init(directory: String) { self.directory = directory + "/journal" }

  /// Reads the payloads after position `start` up to and including `end`, which must be durable.
  /// - Throws: The error of `body`, at once. `JournalError` if a payload is missing or damaged. Damage up to
  ///   `start` is ignored.
  /// - Complexity: Reads whole segments, one in memory at a time.
  package func read(
    after start: UInt64,
    through end: UInt64,
    _ body: (_ position: UInt64, _ payload: [UInt8]) throws -> Void
  ) throws {
    let compressor = ChunkCompressor()
    let segmentStarts = try firstPositions()
    guard start < end else { return }
    guard let first = segmentStarts.lastIndex(where: { $0 <= start + 1 }) else {
      let oldest = segmentStarts.first ?? end + 1
      throw JournalError.missing(path(of: start + 1), before: oldest, after: start, in: directory)
    }
    for (i, first) in segmentStarts.enumerated().dropFirst(first) where first <= end {
      let image = try JournalRecovery.image(of: path(of: first))
      let last = i + 1 < segmentStarts.count ? min(end, segmentStarts[i + 1] - 1) : end
      var offset = SegmentHeader.blockBytes
      var position = first
      while position <= last {
        guard
          let (frameOffset, frame) = image.frame(
            at: offset,
            position: position,
            steppingOverThrough: start + 1
          )
        else { throw JournalError.unreadable(path(of: first), offset: offset, position: position) }
        offset = frameOffset
        position = frame.position
        if position > start {
          guard let payload = image.payload(of: frame, compressor: compressor) else {
            throw JournalError.unreadable(path(of: first), offset: offset, position: position)
          }
          try body(position, payload)
        }
        offset = frame.end
        position = position + 1
      }
    }
  }

  /// Reads all segments from the disk, up to the durable position `end`. They must continue the snapshot.
  /// - Throws: `JournalError` if a payload is missing or damaged.
  package func verify(from snapshot: UInt64, through end: UInt64) throws {
    let segmentStarts = try firstPositions()
    for first in segmentStarts where first <= end { Descriptor.dropCache(of: path(of: first)) }
    let oldest = max(1, segmentStarts.first ?? .max)
    try read(after: min(oldest - 1, snapshot), through: end) { _, _ in }
  }

  /// Reads and checks the journal as a master does at its start, but changes nothing.
  /// - Returns: The last position.
  /// - Throws: `JournalError`.
  package func check(expecting expected: JournalExpectation, warn: (String) -> Void) throws -> UInt64 {
    var opening = JournalRecovery(files: self, expected, isDry: true)
    try opening.readSegments(warn: warn)
    return opening.nextPosition - 1
  }

  /// The error for an undamaged entry that this version can't decode. It names the file and a solution.
  package func unreadable(_ position: UInt64, because reason: String) -> JournalError {
    guard let first = (try? firstPositions())?.last(where: { $0 <= position }),
      let image = try? JournalRecovery.image(of: path(of: first))
    else { return .unknownEntry(directory, offset: 0, position: position, because: reason) }
    var offset = SegmentHeader.blockBytes
    var next = first
    while next < position,
      let (frameOffset, frame) = image.frame(at: offset, position: next, steppingOverThrough: position)
    {
      offset = max(frameOffset, frame.end)
      next = frame.position + 1
    }
    return .unknownEntry(path(of: first), offset: offset, position: position, because: reason)
  }

  /// Deletes the segments that contain nothing after `position`, except the last one.
  ///
  /// The oldest comes first, so that a crash leaves no gap.
  package func trim(through position: UInt64) throws {
    let segmentStarts = try firstPositions()
    var isChanged = false
    for (first, next) in zip(segmentStarts, segmentStarts.dropFirst()) where next <= position + 1 {
      guard unlink(path(of: first)) == 0 else { throw JournalError.system(errno, "remove", path(of: first)) }
      isChanged = true
    }
    if isChanged { try Directory.sync(directory) }
  }

  /// Reads all intact payloads in order, and steps over damaged and missing ones.
  /// - Throws: `JournalError` if a segment is from another cluster or version, or the error of `body`.
  package func salvage(of cluster: UInt128, _ body: (_ position: UInt64, _ payload: [UInt8]) throws -> Void)
    throws
  {
    guard access(directory, F_OK) == 0 else { return }
    let compressor = ChunkCompressor()
    for first in try firstPositions() {
      let bytes = try Descriptor(opening: path(of: first), flags: O_RDONLY).contents()
      let read = Result { () throws(SegmentHeader.Flaw) in try SegmentHeader.read(bytes) }
      switch read.map(\.header.cluster) {
      case .success(cluster), .failure(.damaged): break
      case .success(let other):
        throw JournalError.otherCluster(path(of: first), found: other, expected: cluster)
      case .failure(let flaw): throw JournalError.header(flaw, path(of: first))
      }
      let positions = first...first + UInt64(bytes.count / Frame.headerBytes)
      try bytes.withUnsafeBytes { segment in
        for seed in SegmentHeader.seeds(of: segment) {
          var offset = SegmentHeader.blockBytes
          while offset < segment.count {
            let frame = Frame(in: segment, at: offset, positions: positions, seed: seed)
            offset = frame?.end ?? offset + Frame.alignment
            guard let frame, frame.flags.isSubset(of: .packed),
              let payload = frame.payload(in: bytes, compressor)
            else { continue }
            try body(frame.position, payload)
          }
        }
      }
    }
  }

  func firstPositions() throws -> [UInt64] {
    try Directory.names(in: directory).compactMap(PositionFileName.segment.position).sorted()
  }

  func path(of position: UInt64) -> String { directory + "/" + PositionFileName.segment.of(position) }
}
