import ReeveModel

/// Chooses the next tries of pending messages. Each channel has one at a time, so a slow one delays no other.
struct DeliveryQueue: Sendable {
  private var busyChannels: Set<String> = []
  private var retryTimes: [Int64: Instant] = [:]
  /// The number of pending messages at the last search. `nil`: a try has ended since.
  private var searchedCount: Int?
  private(set) var nextDeadline: Instant?

  /// The pauses between tries. They add up to about an hour.
  private static let pauseSeconds: [Int64] = [2, 6, 20, 60, 180, 600, 2_700]

  /// Tests go first, because their users wait. New messages overtake those that have failed.
  mutating func takeDue(in table: MessageTable, at now: Instant) -> [OutboundMessage] {
    guard searchedCount != table.pending.count || nextDeadline.map({ $0 <= now }) == true else { return [] }
    searchedCount = table.pending.count
    nextDeadline = nil
    func rank(_ message: OutboundMessage) -> (Int, Int64) {
      (message.event == .test ? -1 : message.tries, message.id)
    }
    var heads: [String: OutboundMessage] = [:]
    for message in table.pending.values where !busyChannels.contains(message.channel) {
      if let time = retryTimes[message.id], time > now {
        nextDeadline = min(nextDeadline ?? time, time)
      } else if rank(message) <= rank(heads[message.channel] ?? message) {
        heads[message.channel] = message
      }
    }
    busyChannels.formUnion(heads.keys)
    return heads.values.sorted { $0.id < $1.id }
  }

  /// Records the result of a try. `nil`: the channel has accepted the message.
  mutating func finish(_ message: OutboundMessage, _ failure: DeliveryFailure?, at now: Instant)
    -> MessageChange
  {
    var message = message
    busyChannels.remove(message.channel)
    searchedCount = nil
    retryTimes[message.id] = nil
    if failure?.isPermanent == false, message.event != .test, message.tries < Self.pauseSeconds.count {
      retryTimes[message.id] = now + .seconds(Self.pauseSeconds[message.tries])
    } else {
      message.state = failure == nil ? .sent : .failed
    }
    message.tries = message.tries + 1
    message.problem = failure?.problem ?? ""
    return .recorded([message])
  }
}
