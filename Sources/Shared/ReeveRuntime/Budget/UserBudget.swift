import Logging
import NIOCore
import ReeveModel
import Synchronization

/// The requests per second of one user, and the bytes that the master holds for the user's connections.
final class UserBudget: Sendable {
  private struct Rates {
    var perSecond: Int64
    var calls = RateLimit(burst: .seconds(5))
    var messages = RateLimit(burst: .seconds(5))
    var rejections = RateLimit(burst: .seconds(1))
    var logLines = RateLimit(burst: UserBudget.logInterval)
  }

  private struct Memory {
    var open: [ObjectIdentifier: (connection: ConnectionBudget, bytes: Int)] = [:]
    var openBytes = 0
    /// The connections whose channels are about to close. Their late calls must not get a new budget.
    var aborted: [ObjectIdentifier: ConnectionBudget] = [:]
    /// Includes closed connections, whose requests may still wait.
    var allBytes = 0
    /// The highest value of `allBytes` since memory was last returned to the system.
    var peakBytes = 0

    mutating func remove(_ connection: ConnectionBudget) {
      let key = ObjectIdentifier(connection.channel)
      openBytes -= open.removeValue(forKey: key)?.bytes ?? 0
      aborted[key] = nil
    }
  }

  /// The largest request fits next to others.
  private static let bytesMax = 2 * messageBytesMax
  /// Less freed memory isn't worth a pass over the heap.
  private static let trimBytes = 16 << 20
  /// A message on a stream takes about a tenth of the CPU time of a call.
  private static let messagesPerCall: Int64 = 10
  /// A rejection also takes CPU time, so a client that doesn't wait gets its rejections late.
  private static let rejectionCost = TimeSpan.milliseconds(5)
  private static let delayMax = TimeSpan.seconds(10)
  /// Otherwise a client at its limit would need two tries for each call.
  private static let retryMillisMin: Int64 = 100
  /// Otherwise a user could fill the disk.
  private static let logInterval = TimeSpan.seconds(10)

  let worker = UserWorker()
  /// Each download holds the window of a tunnel, and `reeve get` starts more than the bytes allow.
  let downloads = AsyncSemaphore(6)
  /// The pages that are being built. One can wait for the disk or a node while the other continues.
  let pages = AsyncSemaphore(2)
  let name: String
  private let log: Logger
  private let onFreedMemory: @Sendable () -> Void
  private let rates: Mutex<Rates>
  private let memory = Mutex(Memory())

  init(of name: String, rate: Int64, log: Logger, onFreedMemory: @escaping @Sendable () -> Void) {
    self.name = name
    self.log = log
    self.onFreedMemory = onFreedMemory
    rates = Mutex(Rates(perSecond: rate))
  }

  func setRate(_ rate: Int64) { rates.withLock { if $0.perSecond != rate { $0 = Rates(perSecond: rate) } } }

  /// Counts a call.
  /// - Returns: `nil` if it is within the rate. Otherwise its rejection, and the time to wait before sending that.
  func countCall(at now: Instant) -> (refusal: Refusal, delay: TimeSpan)? {
    rates.withLock { rates in
      guard let wait = rates.calls.admit(.microseconds(1_000_000 / rates.perSecond), at: now) else {
        return nil
      }
      let millis = max(wait.milliseconds + 1, Self.retryMillisMin)
      var refusal = Refusal(
        .rateLimited,
        "you have reached the limit of \(rates.perSecond) requests per second",
        hint: "try again in \(millis)ms, or ask an operator to raise --max-requests"
      )
      refusal.retryMillis = Int32(millis)
      return (refusal, rates.rejections.charge(Self.rejectionCost, at: now, longest: Self.delayMax))
    }
  }

  /// Counts a message, and returns the time that it has to wait.
  func countMessage(at now: Instant) -> TimeSpan {
    rates.withLock { rates in
      let cost = TimeSpan.microseconds(1_000_000 / Self.messagesPerCall / rates.perSecond)
      return rates.messages.charge(cost, at: now, longest: Self.delayMax)
    }
  }

  func connection(on channel: any NIOCore.Channel) -> ConnectionBudget {
    let (connection, isNew) = memory.withLock { memory in
      let key = ObjectIdentifier(channel)
      if let connection = memory.open[key]?.connection ?? memory.aborted[key] { return (connection, false) }
      let connection = ConnectionBudget(of: self, on: channel)
      memory.open[key] = (connection, 0)
      return (connection, true)
    }
    if isNew { channel.closeFuture.whenComplete { _ in self.memory.withLock { $0.remove(connection) } } }
    return connection
  }

  /// Adds or subtracts bytes. Beyond the limit, the connection with the most bytes is closed.
  func count(_ bytes: Int, on connection: ConnectionBudget) {
    let victim = memory.withLock { memory -> ConnectionBudget? in
      let key = ObjectIdentifier(connection.channel)
      memory.allBytes += bytes
      memory.peakBytes = max(memory.peakBytes, memory.allBytes)
      if memory.peakBytes - memory.allBytes > Self.trimBytes {
        memory.peakBytes = memory.allBytes
        onFreedMemory()
      }
      guard memory.open[key]?.connection === connection else { return nil }
      memory.open[key]?.bytes += bytes
      memory.openBytes += bytes
      // The second limit is higher, because a closed connection needs a moment to free its bytes.
      guard bytes > 0, memory.openBytes > Self.bytesMax || memory.allBytes > Self.bytesMax * 3 / 2,
        let largest = memory.open.values.max(by: { $0.bytes < $1.bytes })
      else { return nil }
      memory.remove(largest.connection)
      memory.aborted[ObjectIdentifier(largest.connection.channel)] = largest.connection
      return largest.connection
    }
    guard let victim else { return }
    victim.abort()
    guard rates.withLock({ $0.logLines.admit(Self.logInterval, at: BootClock.boot()) }) == nil else { return }
    log.warning("connection closed, too many bytes in requests and answers", metadata: ["user": "\(name)"])
  }
}
