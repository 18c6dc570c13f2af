import Synchronization

/// The free capacity of a journal. New jobs reserve some of it, because an append without space would end the
/// process.
///
/// The owner of the journal and any number of threads share it.
package final class JournalCapacity: Sendable {
  private struct State {
    /// The free bytes in the first half of the current segment. The other half is kept for entries that can't
    /// be refused.
    var spare = 0
    /// The reserved payload bytes.
    var promised = 0
  }

  private let state = Mutex(State())
  private let preparer: SegmentPreparer

  init(_ preparer: SegmentPreparer) { self.preparer = preparer }

  /// The maximum size of a new job in bytes. It is below the limit of a frame, because a snapshot stores a
  /// job together with the states of its tasks.
  package static var payloadBytesMax: Int { Frame.payloadBytesMax - 32 << 20 }

  /// Additional bytes for headers and for other entries.
  private static let marginBytes = 1 << 20

  /// Reserves capacity for a payload.
  /// - Parameter bytes: The maximum size of the payload.
  /// - Returns: Whether there is enough. If so, call `release` when the payload is written or won't come.
  package func promise(_ bytes: Int) -> Bool {
    state.withLock { state in
      let byteCount = state.promised + bytes
      guard byteCount <= state.spare || byteCount <= preparer.readyBytes / 2 || fitsOnDisk(byteCount) else {
        return false
      }
      state.promised = byteCount
      return true
    }
  }

  /// Whether the disk had no space for the next segment.
  package var isShort: Bool { preparer.failure != nil }

  package func release(_ bytes: Int) { state.withLock { $0.promised -= bytes } }

  /// Updates the free capacity of the current segment.
  func written(_ segment: Segment) {
    state.withLock { $0.spare = segment.header.capacity / 2 - segment.end }
  }

  /// Whether the disk has space for twice this size. On a full disk segments are shorter, and one can be half
  /// empty when the next is needed.
  private func fitsOnDisk(_ bytes: Int) -> Bool {
    guard let free = preparer.freeBytes else { return true }
    return free >= UInt(2 * bytes + Self.marginBytes)
  }
}
