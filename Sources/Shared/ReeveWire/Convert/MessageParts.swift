package import ReeveModel
import Synchronization

/// A message between roles with lists whose size users decide.
///
/// Long lists leave ahead of it, in parts. No message then exceeds the limit of a stream, or takes so long to encode
/// that its sender counts as silent.
package protocol DivisibleMessage: Sendable {
  init()
  static var lists: [DivisibleList<Self>] { get }
  /// A quick test that covers all `lists`, because their key paths are too slow for each message.
  var mayHaveParts: Bool { get }
}

extension DivisibleMessage {
  /// Moves the long lists into parts. Ordinary messages have none.
  package mutating func removeParts() -> [Self] {
    guard mayHaveParts else { return [] }
    return Self.lists.flatMap { $0.removeParts(&self) }
  }
}

package struct DivisibleList<Message: DivisibleMessage>: Sendable {
  fileprivate let removeParts: @Sendable (inout Message) -> [Message]
  fileprivate let restore: @Sendable (inout Message, _ parts: [Message]) -> Void

  fileprivate init<Item: WireSized>(_ list: any WritableKeyPath<Message, [Item]> & Sendable) {
    removeParts = { message in
      guard let batches = message[keyPath: list].dividedIfLarge() else { return [] }
      message[keyPath: list] = []
      return batches.map { batch in
        var part = Message()
        part[keyPath: list] = batch
        return part
      }
    }
    restore = { message, parts in message[keyPath: list] += parts.flatMap { $0[keyPath: list] } }
  }
}

/// Keeps the parts that have arrived on one stream until their message follows.
package final class MessageParts<Message: DivisibleMessage>: Sendable {
  private let waiting = Mutex<[Message]>([])

  package init() {}

  package func add(_ part: Message) { waiting.withLock { $0.append(part) } }

  /// Returns the message as it was before `removeParts`.
  package func join(_ message: consuming Message) -> Message {
    let parts = waiting.withLock { exchange(&$0, with: []) }
    if !parts.isEmpty { for list in Message.lists { list.restore(&message, parts) } }
    return message
  }
}

extension NodeReport: DivisibleMessage {
  package init() { self.init(starts: []) }

  package static let lists: [DivisibleList<Self>] = [
    .init(\.ends), .init(\.data.stored), .init(\.data.dropped), .init(\.data.missingInputs),
  ]
  package var mayHaveParts: Bool { !data.isEmpty || ends.wireBytes >= wireBatchBytes }
}

extension NodeRegistration {
  /// Moves a long list of results into parts.
  package mutating func removeParts() -> [NodeReport] {
    var report = NodeReport(ends: ends)
    defer { ends = report.ends }
    return report.removeParts()
  }
}

extension NodeCommands: DivisibleMessage {
  package static let lists: [DivisibleList<Self>] = [
    .init(\.data.located), .init(\.data.bound), .init(\.data.superseded),
  ]
  package var mayHaveParts: Bool { !data.isEmpty }
}

extension RackReport: DivisibleMessage {
  package static let lists: [DivisibleList<Self>] = [
    .init(\.ends), .init(\.data.soughtNames), .init(\.data.located),
  ]
  package var mayHaveParts: Bool { !data.isEmpty || ends.wireBytes >= wireBatchBytes }
}

extension RackCommands: DivisibleMessage {
  package static let lists: [DivisibleList<Self>] = [
    .init(\.data.soughtNames), .init(\.data.located), .init(\.data.queries), .init(\.data.withdrawn),
    .init(\.data.bound),
  ]
  package var mayHaveParts: Bool { !data.isEmpty }
}
