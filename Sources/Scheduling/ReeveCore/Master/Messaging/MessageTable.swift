import DequeModule
import ReeveModel

/// The journaled channels and messages (a transactional outbox).
struct MessageTable: Equatable, Sendable {
  /// The oldest first.
  private(set) var channels: [MessageChannel] = []
  /// The sources of events that have no messages yet. The entry of its cause adds an event, so none gets lost.
  private(set) var unannounced: [MessageEvent: Set<UInt32>] = [:]
  /// The jobs whose first start is an event.
  private(set) var awaitedStarts: Set<UInt32> = []
  private(set) var pending: [Int64: OutboundMessage] = [:]
  /// By user.
  private(set) var pendingCounts: [String: Int] = [:]
  /// The sent and failed messages of each user. They outlast their jobs.
  private var finished: [String: Deque<OutboundMessage>] = [:]
  private var finishedCount = 0

  /// Beyond this number, the user with the most finished messages loses the oldest one.
  private static let finishedMax = 10_000
  /// The messages in an answer, or in a part of a snapshot.
  private static let pageSize = 200

  subscript(name: String) -> MessageChannel? { channels.first { $0.name == name } }

  func subscribers(of event: MessageEvent) -> [MessageChannel] {
    channels.filter { $0.subscriptions.contains(event) }
  }

  mutating func apply(_ change: MessageChange) {
    switch change {
    case .channelSet(let channel):
      guard let i = channels.firstIndex(where: { $0.name == channel.name }) else {
        return channels.append(channel)
      }
      channels[i] = channel
    case .channelRemoved(let name): channels.removeAll { $0.name == name }
    case .recorded(let messages): for message in messages { record(message) }
    case .announced(let event, let sources, let messages):
      unannounced[event]?.subtract(sources)
      if unannounced[event]?.isEmpty == true { unannounced[event] = nil }
      apply(.recorded(messages))
    case .occurred(let event, let sources):
      unannounced[event, default: []].formUnion(sources)
      if event == .started || event == .ended { awaitedStarts.subtract(sources) }
    case .startsAwaited(let jobs): awaitedStarts.formUnion(jobs)
    }
  }

  /// Records an event of the cluster, if a channel has subscribed to it.
  mutating func recordEvent(_ event: MessageEvent, of source: UInt32) {
    if !subscribers(of: event).isEmpty { apply(.occurred(event, sources: [source])) }
  }

  private mutating func record(_ message: OutboundMessage) {
    var message = message
    var user = message.user
    let isPending = message.state == .pending
    let count = pendingCounts[user, default: 0] + (isPending ? 1 : 0) - (pending[message.id] == nil ? 0 : 1)
    pendingCounts[user] = count > 0 ? count : nil
    pending[message.id] = isPending ? message : nil
    guard !isPending else { return }
    message.text = ""
    finished[user, default: []].append(message)
    guard finishedCount == Self.finishedMax else { return finishedCount += 1 }
    user = finished.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.key ?? user
    finished[user]?.removeFirst()
    if finished[user]?.isEmpty == true { finished[user] = nil }
  }

  /// The newest first.
  func messages(matching filter: OutboundMessage.Filter) -> [OutboundMessage] {
    func matches(_ message: OutboundMessage) -> Bool {
      filter.job ?? message.job == message.job && filter.id ?? message.id == message.id
    }
    let rows: [Deque<OutboundMessage>] = filter.user.map { [finished[$0] ?? []] } ?? Array(finished.values)
    var found = pending.values.filter { matches($0) && filter.user ?? $0.user == $0.user }
    for row in rows { found += row.reversed().lazy.filter(matches).prefix(Self.pageSize) }
    return Array(found.sorted { $0.id > $1.id }.prefix(Self.pageSize))
  }

  /// The changes that restore the table.
  var snapshot: [MessageChange] {
    var changes: [MessageChange] = channels.map { .channelSet($0) }
    for event in MessageEvent.allCases {
      if let sources = unannounced[event] { changes.append(.occurred(event, sources: sources.sorted())) }
    }
    if !awaitedStarts.isEmpty { changes.append(.startsAwaited(awaitedStarts.sorted())) }
    var messages = pending.values.sorted { $0.id < $1.id }
    for (_, row) in finished.sorted(by: { $0.key < $1.key }) { messages += row }
    for start in stride(from: 0, to: messages.count, by: Self.pageSize) {
      changes.append(.recorded(Array(messages[start...].prefix(Self.pageSize))))
    }
    return changes
  }

  /// The events of jobs that have no messages yet, with starts before ends.
  var jobEvents: [(event: MessageEvent, job: JobNumber)] {
    [MessageEvent.started, .ended].flatMap { event in
      unannounced[event, default: []].sorted().map { (event, JobNumber($0)) }
    }
  }
}

// The destination of a user's messages.
extension MessageTable {
  /// The default is the oldest channel for mail, or else the oldest webhook.
  func channel(for rule: NotifyRule) throws(Refusal) -> MessageChannel {
    let fallback = channels.first { $0.isMail } ?? (rule.recipients.isEmpty ? channels.first : nil)
    if let channel = rule.channel.isEmpty ? fallback : self[rule.channel] { return channel }
    guard rule.channel.isEmpty || channels.isEmpty else {
      throw Self.unknown(rule.channel, field: "notify.channel")
    }
    let problem = "the cluster has no channel for \(channels.isEmpty ? "messages" : "mail")"
    let hint = "ask an operator to run `reeve channels set mail --mail DOMAIN`"
    throw Refusal(.invalid, field: "notify", problem, hint: hint)
  }

  func destination(of rule: NotifyRule, user: String) throws(Refusal) -> (
    channel: String, recipients: [String]
  ) {
    let channel = try channel(for: rule)
    let names = rule.recipients.isEmpty && channel.isMail ? [user] : rule.recipients
    return (channel.name, try channel.addresses(of: names, field: "notify.recipients"))
  }

  /// Rejects a new job whose messages can't be sent.
  /// - Returns: The warnings of a best-effort rule.
  func checkRule(of spec: JobSpec) throws(Refusal) -> [Refusal] {
    let rule = spec.notes.notify
    guard !rule.isEmpty else { return [] }
    do throws(Refusal) { _ = try destination(of: rule, user: spec.user) } catch {
      guard rule.isBestEffort else { throw error }
      return [
        Refusal(.invalid, field: "notify", "--mail-type is ignored: \(error.message)", hint: error.hint)
      ]
    }
    return []
  }

  static func unknown(_ name: String, field: String) -> Refusal {
    Refusal(
      .notFound,
      field: field,
      "channel \(name.quoted) not found",
      hint: "list all with `reeve channels`"
    )
  }
}
