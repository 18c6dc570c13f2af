/// A message to people, with the state of its delivery.
package struct OutboundMessage: Hashable, Sendable {
  /// The raw values are part of the journal and the API.
  package enum State: String, Sendable { case pending, sent, failed }

  /// The time of its creation in microseconds, raised until it is unique. Unlike a counter, it survives a restore.
  package var id: Int64 = 0
  package var event: MessageEvent
  package var channel = ""
  package var recipients: [String] = []
  /// The user that has requested it. Empty: it follows from the channel's subscription.
  package var user = ""
  /// The serial of its job. 0: none.
  package var job: UInt64 = 0
  package var subject: String
  /// It has only facts that all users may see, and is kept only while the message is pending.
  package var text: String
  package var state = State.pending
  package var tries = 0
  /// The reason why the last try failed, or why there was none.
  package var problem = ""

  package init(_ event: MessageEvent, subject: String, text: String) {
    self.event = event
    self.subject = subject
    self.text = text
  }

  /// Selects the newest messages. `nil`: any value.
  package struct Filter: Hashable, Sendable {
    package var user: String?
    package var job: UInt64?
    package var id: Int64?
    package init() {}
  }
}

/// The failure of one try to deliver a message.
package struct DeliveryFailure: Error, Hashable, Sendable {
  package let problem: String
  /// Whether another try would fail, too.
  package let isPermanent: Bool

  package init(_ problem: String, isPermanent: Bool = false) {
    self.problem = String(problem.unicodeScalars.prefix(200))
    self.isPermanent = isPermanent
  }
}

/// A change of the channels or messages. Sources are the numbers of jobs or nodes, or terms.
package enum MessageChange: Hashable, Sendable {
  case channelSet(MessageChannel)
  case channelRemoved(String)
  /// Adds or replaces messages.
  case recorded([OutboundMessage])
  /// Events have got their messages.
  case announced(MessageEvent, sources: [UInt32], [OutboundMessage])
  /// Events wait for their messages. Most follow from other entries, and are written only to snapshots.
  case occurred(MessageEvent, sources: [UInt32])
  /// Only snapshots have this case.
  case startsAwaited([UInt32])
}
