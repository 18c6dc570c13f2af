import Dispatch
import Glibc
import Synchronization

/// Fills the file of the next segment with zeroes in advance, on its own thread.
///
/// The zeroes are really written. If the blocks were only allocated, each `fdatasync` would also have to
/// commit metadata (measured on ext4: 155 µs instead of 100). The file has a temporary name until it is used,
/// so that an incomplete one never counts as a segment.
final class SegmentPreparer: Sendable {
  private enum State {
    case none
    /// Contains the previous failure, because a shortage ends only when a segment is ready.
    case underWay(after: JournalError?)
    case ready(capacity: Int)
    case failed(JournalError, retryFrom: ContinuousClock.Instant)
  }

  /// The number of bytes per write. It is small, because an append may have to wait for one of these writes.
  private static let pieceBytes = 256 << 10
  /// The pause after a failure. Otherwise a full disk would be filled and emptied all the time.
  private static let retryPause = Duration.seconds(1)

  private let directory: String
  /// The temporary path of the next segment.
  private let path: String
  private let state = Mutex(State.none)
  private let isStopping = Atomic(false)
  private let queue = DispatchQueue(label: "reeve.journal.segment")

  init(directory: String) {
    self.directory = directory
    path = directory + "/next"
  }

  /// The reason why the last try failed, until another one succeeds. `nil`: there is no problem.
  var failure: JournalError? {
    state.withLock { state in
      switch state {
      case .failed(let error, _): error
      case .underWay(let error): error
      case .none, .ready: nil
      }
    }
  }

  /// The length of the prepared file in bytes. 0: none is ready.
  var readyBytes: Int { state.withLock { if case .ready(let capacity) = $0 { capacity } else { 0 } } }

  /// The free bytes of the disk. `nil`: unknown.
  var freeBytes: UInt? { Directory.freeBytes(near: directory) }

  var isUnderWay: Bool { state.withLock { if case .underWay = $0 { true } else { false } } }

  /// Starts to prepare a file of `capacity` bytes, and returns at once. Does nothing if one exists or a try
  /// has just failed.
  func prepare(capacity: Int) {
    let begins = state.withLock { state in
      switch state {
      case .underWay, .ready: return false
      case .failed(_, let retryFrom) where ContinuousClock.now < retryFrom: return false
      case .failed(let error, _): state = .underWay(after: error)
      case .none: state = .underWay(after: nil)
      }
      return true
    }
    if begins { queue.async { self.finish(capacity) } }
  }

  /// Turns the prepared file into a segment. If none is large enough, it prepares one now.
  ///
  /// On a full disk, the segment can be shorter than usual, but never shorter than `neededBytes`. The header is
  /// durable before the file gets its name. A segment with an invalid header is therefore damaged.
  func segment(
    cluster: UInt128,
    firstPosition: UInt64,
    atLeast neededBytes: Int,
    otherwise capacity: Int
  ) throws(JournalError) -> Segment {
    let capacity = try takeSegment(atLeast: neededBytes, otherwise: capacity)
    let header = SegmentHeader(cluster: cluster, firstPosition: firstPosition, capacity: capacity)
    let (block, seed) = header.block()
    let file = try Descriptor(opening: path, flags: O_RDWR)
    try file.write(block[...], at: 0)
    try file.syncData()
    let name = directory + "/" + PositionFileName.segment.of(firstPosition)
    guard rename(path, name) == 0 else { throw .system(errno, "rename", path) }
    try Directory.sync(directory)
    return Segment(path: name, header: header, seed: seed)
  }

  /// Stops the preparation, and deletes the prepared file. Nothing is written afterwards.
  func stop() {
    isStopping.store(true, ordering: .relaxed)
    queue.sync {}
    discard()
  }

  /// Deletes the prepared file, also that of an earlier process.
  func discard() { unlink(path) }

  private func takeSegment(atLeast neededBytes: Int, otherwise capacity: Int) throws(JournalError) -> Int {
    // The queue is serial, so the current preparation has ended when this returns.
    queue.sync {}
    if let ready = takeReady(), ready >= neededBytes, access(path, F_OK) == 0 { return ready }
    var capacity = max(neededBytes, capacity)
    queue.sync { finish(capacity) }
    guard let shortage = failure else { return takeReady() ?? capacity }
    // The entries to write have already been decided, so they may use the remaining space.
    while let failure {
      guard failure.code == .diskFull, capacity > neededBytes else { throw shortage }
      capacity = max(neededBytes, capacity / 2 / SegmentHeader.blockBytes * SegmentHeader.blockBytes)
      queue.sync { finish(capacity) }
    }
    // The failure remains, because there is still no space for a segment of the usual length.
    state.withLock { $0 = .failed(shortage, retryFrom: .now + Self.retryPause) }
    return capacity
  }

  private func takeReady() -> Int? {
    state.withLock { state in
      guard case .ready(let capacity) = state else { return nil }
      state = .none
      return capacity
    }
  }

  private func finish(_ capacity: Int) {
    do throws(JournalError) {
      try fill(capacity)
      state.withLock { $0 = .ready(capacity: capacity) }
    } catch {
      // An incomplete segment is useless, and takes space on a full disk.
      discard()
      state.withLock { $0 = .failed(error, retryFrom: .now + Self.retryPause) }
    }
  }

  private func fill(_ capacity: Int) throws(JournalError) {
    // The old file was too short, and has the same name.
    discard()
    // The free space is checked first. Otherwise each try would take all remaining space from other programs.
    if let freeBytes, freeBytes < UInt(capacity) {
      throw .system(ENOSPC, "prepare", path)
    }
    let file = try Descriptor(opening: path, flags: O_RDWR | O_CREAT | O_TRUNC)
    try file.zero(0..<capacity, piece: Self.pieceBytes) { isStopping.load(ordering: .relaxed) }
    try file.sync()
  }
}

extension Descriptor {
  /// Writes zeroes over `range`, and syncs after each `piece` bytes. Ends early if `stops` returns `true`.
  func zero(
    _ range: Range<Int>,
    piece: Int = 1 << 20,
    unless stops: () -> Bool = { false }
  ) throws(JournalError) {
    let zeroes = [UInt8](repeating: 0, count: min(piece, range.count))
    var offset = range.lowerBound
    while offset < range.upperBound, !stops() {
      try write(zeroes.prefix(range.upperBound - offset), at: offset)
      try syncData()
      offset += piece
    }
  }
}
