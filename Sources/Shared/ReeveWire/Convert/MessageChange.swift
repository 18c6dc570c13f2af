import FoundationEssentials
import ReeveModel

extension Reeve_V1_MessageChange {
  init(_ model: MessageChange) {
    self.init()
    switch model {
    case .channelSet(let channel):
      (channelSet.name, channelSet.ciphertext) = (channel.name, Data(channel.ciphertext))
      (channelSet.domains, channelSet.sender) = (channel.domains, channel.sender)
      channelSet.subscriptions = channel.subscriptions.map { $0.rawValue }
      (channelSet.recipients, channelSet.pageURL) = (channel.recipients, channel.pageURL)
      channelSet.rateLimit = UInt32(channel.rateLimit)
    case .channelRemoved(let name): channelRemoved = name
    case .recorded(let rows): (recorded, messages) = (true, rows.map { Reeve_V1_OutboundMessage($0) })
    case .announced(let event, let numbers, let rows):
      (announced, sources, messages) = (event.rawValue, numbers, rows.map { Reeve_V1_OutboundMessage($0) })
    case .occurred(let event, let numbers): (occurred, sources) = (event.rawValue, numbers)
    case .startsAwaited(let jobs): (startsAwaited, sources) = (true, jobs)
    }
  }
}

extension MessageChange {
  init(wire: Reeve_V1_MessageChange) throws(WireError) {
    let messages = try parts("messages", wire.messages, OutboundMessage.init(wire:))
    switch wire.change {
    case .channelSet(let row):
      var channel = MessageChannel(name: row.name)
      (channel.ciphertext, channel.domains, channel.sender) = (
        [UInt8](row.ciphertext), row.domains, row.sender
      )
      channel.subscriptions = try parts("subscriptions", row.subscriptions, MessageEvent.init(wire:))
      (channel.recipients, channel.pageURL) = (row.recipients, row.pageURL)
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
    (id, event, channel, recipients) = (model.id, model.event.rawValue, model.channel, model.recipients)
    (user, job, subject, text) = (model.user, model.job, model.subject, model.text)
    (state, tries, problem) = (model.state.rawValue, UInt32(model.tries), model.problem)
  }
}

extension OutboundMessage {
  fileprivate init(wire: Reeve_V1_OutboundMessage) throws(WireError) {
    guard let state = State(rawValue: wire.state) else { throw WireError("state", "unknown to this version") }
    self.init(try MessageEvent(wire: wire.event), subject: wire.subject, text: wire.text)
    id = try WallTime("id", wire: wire.id).microseconds
    (channel, recipients, user, job) = (wire.channel, wire.recipients, wire.user, wire.job)
    (self.state, tries, problem) = (state, Int(wire.tries), wire.problem)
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
    (channel, recipients, bestEffort) = (rule.channel, rule.recipients, rule.isBestEffort)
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
