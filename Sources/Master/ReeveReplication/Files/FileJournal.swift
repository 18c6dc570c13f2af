import Glibc

/// The journal of one machine, in files under `DIR/journal`. Only the leader writes it.
///
/// - A file (a *segment*) is named by its first position. It is filled with zeroes before it is used, so that
///   an append is one write and one `fdatasync` without metadata. Segments grow from 4 MiB to `segmentBytes`,
///   so that a small cluster needs little space. Each is prepared when the previous one is half full.
/// - Only the last frame of the last segment can be incomplete after a crash. Each append waits for its sync,
///   and each segment for the last append of the previous one. The incomplete frame is cut off when the
///   journal is opened. Any other damage is an error.
/// - The disk must write sectors atomically: a sector contains either the old or the new bytes.
///
/// This is a class because it is passed to its thread through a closure, which can't give away a noncopyable
/// value. It isn't `Sendable`, so that the compiler allows only one owner.
package final class FileJournal: Journal {
  package private(set) var nextPosition: UInt64

  /// Whether entries up to `JournalExpectation.after` were found to be damaged.
  package let hasHoles: Bool

  /// The free capacity of the journal.
  package let room: JournalCapacity

  private let segmentBytes: Int
  private let preparer: SegmentPreparer
  private let compressor = ChunkCompressor()
  private var writer: FrameWriter
  /// The segment that is being written.
  private var activeSegment: Segment
  private let files: JournalFiles
  private let after: UInt64
  private var file: Descriptor
  private var failure: JournalError?
  /// This property comes last, because it is released last. The next leader must not find this process
  /// writing.
  private let lease: FileLease

  /// Opens the journal in the directory of a lease, or creates an empty one.
  ///
  /// All segments after the snapshot are checked and made durable. An incomplete append at the end is cut
  /// off.
  /// - Parameters:
  ///   - lease: The lease on the directory. It is held while the journal is open.
  ///   - segmentBytes: The maximum length of a segment (at least 8 KiB). A large payload can exceed it.
  ///   - warn: Called with a sentence for each problem that was repaired or ignored.
  ///   - expected: The known properties of the journal.
  ///   - beforeCut: Called before the end is cut off. Afterwards, nothing shows that entries may be lost.
  /// - Throws: `JournalError`.
  /// - Complexity: Reads every byte of the segments after the snapshot, one segment in memory at a time.
  package init(
    under lease: FileLease,
    segmentBytes: Int = 64 << 20,
    warn: (String) -> Void,
    expecting expected: JournalExpectation,
    beforeCut: () throws -> Void = {}
  ) throws {
    self.lease = lease
    files = JournalFiles(directory: lease.directory)
    try Directory.make(files.directory)
    preparer = SegmentPreparer(directory: files.directory)
    room = JournalCapacity(preparer)
    writer = FrameWriter(compressor: compressor)
    self.segmentBytes = max(segmentBytes, 2 * SegmentHeader.blockBytes)
    preparer.discard()

    after = expected.after
    var opening = JournalRecovery(files: files, expected)
    try opening.readSegments(warn: warn)
    if opening.tornLength != nil { try beforeCut() }
    try opening.eraseTornEnd()
    hasHoles = opening.hasHoles
    let capacity = min(Self.firstSegmentBytes, self.segmentBytes)
    nextPosition = opening.nextPosition
    activeSegment =
      try opening.last
      ?? preparer.segment(
        cluster: expected.cluster,
        firstPosition: opening.nextPosition,
        atLeast: capacity,
        otherwise: capacity
      )
    file = try Descriptor(opening: activeSegment.path, flags: O_RDWR)
    room.written(activeSegment)
  }

  /// The length of the first segment. It is small, because a new cluster waits until it is filled (about 10
  /// ms).
  private static let firstSegmentBytes = 4 << 20

  deinit {
    // The lease must not become free while a thread of this process still writes in the directory.
    preparer.stop()
  }

  /// The reason why the disk has no space for another segment. `nil`: it has enough.
  ///
  /// The current segment can still be filled. It is half empty when a shortage is first reported. Each call
  /// and each append tries again to prepare the next segment, at most once a second.
  package var shortage: JournalError? {
    prepareNext()
    return preparer.failure
  }

  /// Whether the next segment is being prepared. A shortage may show at any moment.
  package var isPreparing: Bool { preparer.isUnderWay }

  package func replay(_ body: (_ position: UInt64, _ payload: [UInt8]) throws -> Void) throws {
    try files.read(after: after, through: nextPosition - 1, body)
  }

  package func append(_ payload: [UInt8]) throws -> UInt64 {
    try change { try write(payload) }
    nextPosition += 1
    prepareNext()
    return nextPosition - 1
  }

  /// Continues in a new segment, so that all earlier entries can be trimmed. It fails like `append`.
  package func beginSegment() throws {
    let capacity = min(Self.firstSegmentBytes, segmentBytes)
    try change { try continueInNextSegment(forFrameOf: 0, usually: capacity) }
  }

  /// Runs a write, unless an earlier one has failed.
  private func change(_ body: () throws -> Void) throws {
    if let failure {
      throw JournalError(
        .unusable,
        "an earlier append failed, so this process must exit: \(failure.message)",
        hint: failure.hint
      )
    }
    do {
      // Writes to a deleted file succeed, so the master would confirm jobs that no restart can find.
      if try file.isDeleted() { try restoreDeletedSegment() }
      try body()
    } catch let error as JournalError {
      failure = error
      throw error
    }
  }

  /// Copies the open file back to its path.
  private func restoreDeletedSegment() throws {
    guard lease.isInPlace else {
      throw JournalError(
        .segmentMissing,
        "\(file.path) was deleted while the master was running",
        hint: JournalError.restoreOrRepair(file.path)
      )
    }
    try Directory.make(files.directory)
    let copy = try Descriptor(opening: files.directory + "/restored", flags: O_RDWR | O_CREAT | O_TRUNC)
    try copy.write(file.contents()[...], at: 0)
    try copy.sync()
    try moveDurably(copy.path, to: activeSegment.path)
    file = try Descriptor(opening: activeSegment.path, flags: O_RDWR)
  }

  private func write(_ payload: [UInt8]) throws {
    try writer.load(payload)
    if !activeSegment.hasRoom(for: writer.count) {
      try continueInNextSegment(forFrameOf: writer.count, usually: nextCapacity)
    }
    writer.stamp(position: nextPosition, seed: activeSegment.seed)
    try writer.write(to: file, at: activeSegment.end)
    activeSegment.end += writer.count
    room.written(activeSegment)
  }

  /// Starts a new segment, and then marks the full one as continued.
  ///
  /// The mark shows if the new segment is lost later. It is written last, because a crash in between would
  /// otherwise look like such a loss.
  private func continueInNextSegment(forFrameOf bytes: Int, usually capacity: Int) throws {
    let fullSegment = activeSegment
    let next = try preparer.segment(
      cluster: fullSegment.header.cluster,
      firstPosition: nextPosition,
      atLeast: Segment.capacity(for: bytes),
      otherwise: capacity
    )
    // An empty segment that is too small for its first frame gets no mark. The new segment has the same name
    // and has replaced it.
    if fullSegment.end > SegmentHeader.blockBytes {
      var mark = FrameWriter(compressor: compressor)
      mark.loadContinuation()
      mark.stamp(position: nextPosition, seed: fullSegment.seed)
      try mark.write(to: file, at: fullSegment.end)
    }
    file = try Descriptor(opening: next.path, flags: O_RDWR)
    activeSegment = next
  }

  /// The length of the next segment. It doubles from at least 4 MiB, because on a full disk the last one may
  /// be very short.
  private var nextCapacity: Int {
    min(segmentBytes, 2 * max(activeSegment.header.capacity, Self.firstSegmentBytes))
  }

  private func prepareNext() {
    if activeSegment.end > activeSegment.header.capacity / 2 { preparer.prepare(capacity: nextCapacity) }
  }
}
