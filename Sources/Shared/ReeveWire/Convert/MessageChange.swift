import FoundationEssentials
import ReeveModel

extension Reeve_V1_MessageChange {
  init(_ model: MessageChange) {
    self.init()
    switch model {
    case .channelSet(let channel):
      channelSet.name = channel.name
      channelSet.ciphertext = Data(channel.ciphertext)
      channelSet.domains = channel.domains
      channelSet.sender = channel.sender
      channelSet.subscriptions = channel.subscriptions.map { $0.rawValue }
      channelSet.recipients = channel.recipients
      channelSet.pageURL = channel.pageURL
      channelSet.rateLimit = UInt32(channel.rateLimit)
    case .channelRemoved(let name): channelRemoved = name
    case .recorded(let rows):
      recorded = true
      messages = rows.map { Reeve_V1_OutboundMessage($0) }
    case .announced(let event, let numbers, let rows):
      announced = event.rawValue
      sources = numbers
      messages = rows.map { Reeve_V1_OutboundMessage($0) }
    case .occurred(let event, let numbers):
      occurred = event.rawValue
      sources = numbers
    case .startsAwaited(let jobs):
      startsAwaited = true
      sources = jobs
    }
  }
}

extension MessageChange {
  init(wire: Reeve_V1_MessageChange) throws(WireError) {
    let messages = try parts("messages", wire.messages, OutboundMessage.init(wire:))
    switch wire.change {
    case .channelSet(let row):
      var channel = MessageChannel(name: row.name)
      channel.ciphertext = [UInt8](row.ciphertext)
      channel.domains = row.domains
      channel.sender = row.sender
      channel.subscriptions = try parts("subscriptions", row.subscriptions, MessageEvent.init(wire:))
      channel.recipients = row.recipients
      channel.pageURL = row.pageURL
      channel.rateLimit = Int(try check("rate_limit", Int64(row.rateLimit), in: 1 ... .max))
      self = .channelSet(channel)
    case .channelRemoved(let name): self = .channelRemoved(name)
    case .recorded: self = .recorded(messages)
    case .announced(let event):
      self = .announced(try MessageEvent(wire: event), sources: wire.sources, messages)
    case .occurred(let event): self = .occurred(try MessageEvent(wire: event), sources: wire.sources)
    case .startsAwaited: self = .startsAwaited(wire.sources)
    case nil: throw WireError("change", "missing, or unknown to this version")
    }
  }
}

extension Reeve_V1_OutboundMessage {
  fileprivate init(_ model: OutboundMessage) {
    self.init()
    id = model.id
    event = model.event.rawValue
    channel = model.channel
    recipients = model.recipients
    user = model.user
    job = model.job
    subject = model.subject
    text = model.text
    state = model.state.rawValue
    tries = UInt32(model.tries)
    problem = model.problem
  }
}

extension OutboundMessage {
  fileprivate init(wire: Reeve_V1_OutboundMessage) throws(WireError) {
    guard let state = State(rawValue: wire.state) else { throw WireError("state", "unknown to this version") }
    self.init(try MessageEvent(wire: wire.event), subject: wire.subject, text: wire.text)
    id = try WallTime("id", wire: wire.id).microseconds
    channel = wire.channel
    recipients = wire.recipients
    user = wire.user
    job = wire.job
    self.state = state
    tries = Int(wire.tries)
    problem = wire.problem
  }
}

extension MessageEvent {
  fileprivate init(wire: String) throws(WireError) {
    guard let event = MessageEvent(rawValue: wire) else {
      throw WireError("event", "unknown to this version")
    }
    self = event
  }
}

extension Reeve_V1_NotifyRule {
  init(_ rule: NotifyRule) {
    self.init()
    events = rule.events.map { $0.rawValue }
    channel = rule.channel
    recipients = rule.recipients
    bestEffort = rule.isBestEffort
  }
}

extension NotifyRule {
  init(wire: Reeve_V1_NotifyRule) throws(WireError) {
    self.init(channel: wire.channel, recipients: wire.recipients)
    isBestEffort = wire.bestEffort
    do throws(Refusal) {
      events = try MessageEvent.parse(wire.events, among: MessageEvent.ofJobs, field: "")
    } catch {
      throw WireError("notify.events", error.message)
    }
  }
}
