package import ReeveAPI
package import ReeveModel

/// A line of `reeve channels list`.
package struct ChannelRow: Row {
  private let channel: Reeve_Api_V1_Channel

  package init(_ channel: Reeve_Api_V1_Channel) { self.channel = channel }

  package var selector: String { channel.name }
  package var state: String { channel.mailDomains.isEmpty ? "webhook" : "mail" }
  package static var stateColumn: Int { 1 }
  private var events: [String] { channel.subscriptions.map { $0.shown } }

  package var fields: [Field] {
    [
      Field("name", .text(selector)), Field("kind", .text(state)),
      Field("domains", .strings(channel.mailDomains)),
      Field("rateLimit", .integer(channel.rateLimit)), Field("subscriptions", .strings(events)),
      Field("recipients", .strings(channel.recipients)), Field("sender", .word(channel.sender)),
      Field("pageUrl", .word(channel.pageURL)),
    ]
  }

  package static var columns: [Table.Column] {
    ["NAME", "KIND", "DOMAINS", "RATE LIMIT", "SUBSCRIBED"].map { Table.Column($0) }
  }
  package static var wideColumns: [Table.Column] { [Table.Column("RECIPIENTS")] }

  package func cells(at now: WallTime) -> [String] {
    [selector, state, cell(channel.mailDomains), "\(channel.rateLimit)/h", cell(events)]
  }
  package func wideCells(at now: WallTime) -> [String] { [cell(channel.recipients)] }
}

/// A line of `reeve channels messages`.
package struct MessageRow: Row {
  private let message: Reeve_Api_V1_ChannelMessage

  package init(_ message: Reeve_Api_V1_ChannelMessage) { self.message = message }

  package var selector: String { "\(message.messageID)" }
  package var state: String { message.state.shown }
  package static var stateColumn: Int { 2 }

  package var fields: [Field] {
    [
      Field("id", .text(selector)), Field("created", .time(message.createTime.wall)),
      Field("event", .text(message.event.shown)), Field("channel", .word(message.channel)),
      Field("recipients", .strings(message.recipients)), Field("user", .word(message.user)),
      Field("subject", .text(message.subject)), Field("state", .text(state)),
      Field("tries", .integer(message.tryCount)), Field("problem", .word(message.problem)),
    ]
  }

  package static var columns: [Table.Column] {
    ["CREATED", "CHANNEL", "STATE", "SUBJECT", "PROBLEM"].map { Table.Column($0) }
  }
  package static var wideColumns: [Table.Column] { ["ID", "RECIPIENTS"].map { Table.Column($0) } }

  package func cells(at now: WallTime) -> [String] {
    [
      Cell.time(message.createTime.wall), cell([message.channel]), state, message.subject,
      cell([message.problem]),
    ]
  }
  package func wideCells(at now: WallTime) -> [String] { [selector, cell(message.recipients)] }

  /// The state of the delivery, for people.
  package var sentence: String {
    let target = message.recipients.isEmpty ? message.channel : message.recipients.joined(separator: ", ")
    let result =
      message.problem.isEmpty ? state : "delivery failed\(message.state == .pending ? ", retrying" : ""): "
    return
      "message \(message.event.shown.quoted)\(target.isEmpty ? "" : " to \(target)"): \(result)\(message.problem)"
  }
}

private func cell(_ words: [String]) -> String { words.joined().isEmpty ? "-" : words.joined(separator: ",") }

extension Reeve_Api_V1_MessageEvent {
  package init(_ event: MessageEvent) {
    self = Self.allCases.first { $0.shown == event.rawValue } ?? .unspecified
  }
}

extension Reeve_Api_V1_NotifySpec {
  package init(_ rule: NotifyRule) {
    self.init()
    events = rule.events.map { Reeve_Api_V1_MessageEvent($0) }
    channel = rule.channel
    recipients = rule.recipients
    bestEffort = rule.isBestEffort
  }
}
