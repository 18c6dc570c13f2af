import Dispatch
import ReeveRuntime
import Synchronization

/// Processes pieces in parallel, and passes on the results in order on the caller's thread.
struct OrderedParallelMap<Piece: Sendable>: ~Copyable {
  private final class ResultSlot: Sendable {
    private let result = Mutex<Result<Piece, any Error>?>(nil)
    private let isDone = MonotonicSemaphore()

    func work(_ body: () throws -> Piece) {
      let outcome = Result { try body() }
      result.withLock { $0 = outcome }
      isDone.signal()
    }

    func wait() throws -> Piece {
      isDone.wait()
      guard let outcome = result.withLock({ $0.take() }) else {
        preconditionFailure("a piece is taken twice")
      }
      return try outcome.get()
    }
  }

  /// Pieces in progress, or finished and not yet taken. The oldest comes first.
  private var pendingResults: [(slot: ResultSlot, bytes: Int)] = []
  private var bytes = 0
  /// The limit for the input of all slots. A result can take ten times as much memory.
  private static var bytesMax: Int { 8 << 20 }
  private let countMax: Int

  /// - Parameter countMax: the number of pieces that are processed ahead of the caller.
  init(countMax: Int = 64) { self.countMax = countMax }

  /// Starts to process a piece. If there are too many, it first waits for the oldest ones and takes their
  /// results.
  mutating func add(
    bytes size: Int,
    _ work: @escaping @Sendable () throws -> Piece,
    take: (Piece) throws -> Void
  ) throws {
    let slot = ResultSlot()
    // These threads aren't from Swift's pool, which may all be waiting here.
    DispatchQueue.global(qos: .userInitiated).async { slot.work(work) }
    pendingResults.append((slot, size))
    bytes += size
    while pendingResults.count > 1, bytes > Self.bytesMax || pendingResults.count > countMax {
      try takeOldest(take)
    }
  }

  /// Takes all remaining results.
  mutating func finish(take: (Piece) throws -> Void) throws {
    while !pendingResults.isEmpty { try takeOldest(take) }
  }

  private mutating func takeOldest(_ take: (Piece) throws -> Void) throws {
    let (slot, size) = pendingResults.removeFirst()
    bytes -= size
    try take(slot.wait())
  }
}
