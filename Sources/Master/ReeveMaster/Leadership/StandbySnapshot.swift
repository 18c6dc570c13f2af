import Foundation
import Logging
import ReeveReplication
import ReeveRuntime
import Synchronization

/// A snapshot that a standby makes on a thread of its own, so that it can take over meanwhile.
///
/// Releasing it gives the snapshot up. Afterwards, its thread changes no more files.
final class StandbySnapshot {
  /// The payload bytes of the journal between the previous snapshot and this one.
  let journalBytes: Int
  private let outcome = LatestValue<Result<SnapshotManifest, any Error>>()
  private let cancellation = SnapshotCancellation()

  init(of restored: RestoredState, by compaction: Compaction, log: Logger) {
    journalBytes = restored.journalBytes
    let thread = Thread { [position = restored.position, outcome, cancellation] in
      outcome.value = Result {
        try compaction.run(through: position, unless: cancellation) {
          log.warning("snapshot problem", metadata: ["reason": "\($0)"])
        }
      }
    }
    thread.name = "standby snapshot"
    thread.stackSize = 8 << 20
    thread.start()
  }

  /// `nil`: the snapshot is still being made.
  var result: Result<SnapshotManifest, any Error>? { outcome.value }

  deinit { cancellation.cancel() }
}

/// Stops a snapshot from another thread. That thread waits for one part at most, and never for reading.
final class SnapshotCancellation: Sendable {
  private let isCancelled = Atomic(false)
  private let writing = MonotonicSemaphore(1)

  func check() throws { if isCancelled.load(ordering: .sequentiallyConsistent) { throw CancellationError() } }

  /// Makes `cancel` wait for `endWriting`. Call `check` before the first change.
  func beginWriting() { writing.wait() }

  func endWriting() { writing.signal() }

  fileprivate func cancel() {
    isCancelled.store(true, ordering: .sequentiallyConsistent)
    writing.wait()
    writing.signal()
  }
}
