import Glibc

/// Opens a directory of segments: checks all entries after a snapshot, and cuts off an incomplete append.
///
/// Each append waits for its sync, and a new segment for the last append of the previous one. A crash can
/// therefore damage only the last frame of the last segment. If no valid frame follows it, the damaged bytes
/// may be an unanswered append, or an acknowledged one that was damaged later. Any other damage affects
/// durable entries.
///
/// Damage of entries in the snapshot is skipped. The search continues at the next valid frame that is also in
/// the snapshot or directly follows it. If there is none, the lost entries are unknown, and the journal
/// doesn't open.
struct JournalRecovery {
  let files: JournalFiles
  private let expected: JournalExpectation
  /// Whether to change nothing. Segments are then not synced.
  private let isDry: Bool
  /// The newest segment. `nil`: the directory is empty.
  private(set) var last: Segment?
  /// The position after the last one found.
  private(set) var nextPosition: UInt64
  /// The length of the newest segment, if its end is damaged or missing.
  private(set) var tornLength: Int?
  /// Whether damage was skipped, because the caller has those entries.
  private(set) var hasHoles = false

  init(files: JournalFiles, _ expected: JournalExpectation, isDry: Bool = false) {
    self.isDry = isDry
    self.files = files
    self.expected = expected
    nextPosition = expected.after + 1
  }

  /// The last position that a snapshot contains.
  private var snapshotPosition: UInt64 { expected.after }

  /// - Throws: `JournalError`. Nothing has been changed then.
  mutating func readSegments(warn: (String) -> Void) throws {
    if !isDry { try Directory.sync(files.directory) }
    let segmentStarts = try files.firstPositions()
    guard let oldest = segmentStarts.first else {
      guard snapshotPosition == expected.lastPositionMin else { throw endsEarly }
      // The last segment is never deleted, even if a snapshot contains it.
      if let termRecord = expected.termRecord, termRecord.position > 0 {
        throw JournalError.behind(snapshotPosition, termRecord, in: masterDirectory, hasJournal: false)
      }
      if snapshotPosition > 0 { warn(Self.emptiness(files.directory, after: snapshotPosition)) }
      return
    }
    guard let start = segmentStarts.lastIndex(where: { $0 <= snapshotPosition + 1 }) else {
      let path = files.path(of: snapshotPosition + 1)
      throw JournalError.missing(path, before: oldest, after: snapshotPosition, in: files.directory)
    }
    let positions = segmentStarts[start...]
    nextPosition = segmentStarts[start]
    for (first, successor) in zip(positions, positions.dropFirst()) {
      try read(path(of: first), first: first, successor: successor, warn: warn)
    }
    if let last = positions.last { try readLast(path(of: last), first: last, warn: warn) }
  }

  /// The directory of the master's files.
  private var masterDirectory: String { String(files.directory.dropLast("/journal".count)) }

  private var endsEarly: JournalError {
    .endsEarly(files.directory, position: nextPosition - 1, expected)
  }

  private static func emptiness(_ directory: String, after: UInt64) -> String {
    "\(directory) is empty, so the journal continues after the snapshot at position \(after); any "
      + "later entries are lost"
  }

  /// Reads the segment at `path` from the disk.
  static func image(of path: String) throws -> SegmentImage {
    let bytes = try Descriptor(opening: path, flags: O_RDONLY).contents()
    do throws(SegmentHeader.Flaw) {
      return try SegmentImage(bytes)
    } catch {
      throw JournalError.header(error, path)
    }
  }

  private func path(of position: UInt64) -> String { files.path(of: position) }

  /// Reads a segment that isn't the last one. Its frames must reach up to `successor`, and nothing may follow
  /// them.
  private mutating func read(
    _ path: String,
    first: UInt64,
    successor: UInt64,
    warn: (String) -> Void
  ) throws {
    let (image, walk) = try readFrames(path, first: first, limit: successor)
    if walk.position < successor {
      guard walk.isContinued || image.lastWritten(from: walk.end) == nil else {
        throw JournalError.damaged(
          path,
          offset: walk.end,
          position: walk.position,
          because: "the journal continues in later segments"
        )
      }
      throw JournalError.missing(self.path(of: walk.position), walk.position..<successor, files.directory)
    }
    if let frame = image.frame(at: walk.end, position: successor), !frame.flags.contains(.continued) {
      throw JournalError.damaged(
        path,
        offset: walk.end,
        position: successor,
        because: "the next segment has that position too"
      )
    }
    keep(image, path, walk, warn: warn)
  }

  private mutating func readLast(_ path: String, first: UInt64, warn: (String) -> Void) throws {
    // The sync comes before the read. Otherwise the journal could contain frames that are only in the page
    // cache.
    if !isDry { try Descriptor(opening: path, flags: O_RDWR).sync() }
    let (image, walk) = try readFrames(path, first: first, limit: .max)
    if walk.isContinued {
      throw JournalError.lastMissing(self.path(of: walk.position), mark: walk.end, in: path)
    }
    if let laterFrame = image.frame(behind: walk.end, after: walk.position) {
      throw JournalError.damaged(
        path,
        offset: walk.end,
        position: walk.position,
        because: "position \(laterFrame.frame.position) follows intact at byte \(laterFrame.offset)"
      )
    }
    // This check comes before the cut. If a snapshot contains the entry, its frame was durable and is
    // damaged, not incomplete.
    nextPosition = walk.position
    guard walk.position > expected.lastPositionMin else { throw endsEarly }
    if let termRecord = expected.termRecord, walk.position <= termRecord.position {
      throw JournalError.behind(walk.position - 1, termRecord, in: masterDirectory)
    }
    keep(image, path, walk, warn: warn)
    let torn = image.lastWritten(from: walk.end)
    if torn != nil || image.count != image.header.capacity { tornLength = image.count }
    if let torn {
      warn(
        "\(path) ends with an incomplete or damaged entry (position \(walk.position), bytes \(walk.end) to "
          + "\(torn)), which \(isDry ? "will be" : "is") cut although it may have been acknowledged; all "
          + "earlier entries are intact"
      )
    }
  }

  private mutating func keep(_ image: SegmentImage, _ path: String, _ walk: Walk, warn: (String) -> Void) {
    for hole in walk.holes {
      hasHoles = true
      warn(
        "\(path) is damaged from byte \(hole.bytes.lowerBound) to \(hole.bytes.upperBound - 1) "
          + "(positions \(hole.positions.lowerBound) to \(hole.positions.upperBound - 1)); the snapshot "
          + "at position \(snapshotPosition) has these entries, but the disk may be failing"
      )
    }
    last = Segment(path: path, header: image.header, seed: image.seed, end: walk.end)
    nextPosition = walk.position
  }

  /// The result of reading the frames of a segment.
  private struct Walk {
    /// The offset after the last payload.
    var end = SegmentHeader.blockBytes
    /// The position after the last payload.
    var position: UInt64
    /// Whether a mark shows that another segment follows.
    var isContinued = false
    /// The damaged parts that were skipped.
    var holes: [(bytes: Range<Int>, positions: Range<UInt64>)] = []
  }

  /// Reads the frames of a segment up to `limit`. It ends at the first invalid one that the snapshot doesn't
  /// contain.
  private func readFrames(_ path: String, first: UInt64, limit: UInt64) throws -> (SegmentImage, Walk) {
    guard first == nextPosition else {
      throw JournalError.missing(self.path(of: nextPosition), nextPosition..<first, files.directory)
    }
    let image = try Self.image(of: path)
    guard image.header.cluster == expected.cluster else {
      throw JournalError.otherCluster(path, found: image.header.cluster, expected: expected.cluster)
    }
    guard image.header.firstPosition == first else {
      throw JournalError.renamed(path, first: image.header.firstPosition)
    }
    var walk = Walk(position: first)
    while walk.position < limit,
      let (offset, frame) = image.frame(
        at: walk.end,
        position: walk.position,
        steppingOverThrough: snapshotPosition + 1
      )
    {
      if offset > walk.end {
        walk.holes.append((walk.end..<offset, walk.position..<frame.position))
        walk.end = offset
        walk.position = frame.position
      }
      guard frame.flags.isSubset(of: .supported) else { throw JournalError.unknownFrame(path) }
      if frame.flags.contains(.continued) {
        walk.isContinued = true
        break
      }
      walk.position += 1
      walk.end = frame.end
    }
    return (image, walk)
  }

  /// Overwrites an incomplete append with zeroes, and restores the length of the file.
  func eraseTornEnd() throws {
    guard let last, let length = tornLength else { return }
    let offset = last.end
    let capacity = last.header.capacity
    let file = try Descriptor(opening: last.path, flags: O_RDWR)
    try file.zero(min(offset, capacity)..<capacity)
    if length > capacity { try file.truncate(to: capacity) }
    try file.sync()
  }
}
