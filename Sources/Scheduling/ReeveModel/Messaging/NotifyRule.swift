/// The cause of a message to people. The raw values are part of the journal and of the commands.
package enum MessageEvent: String, CaseIterable, Sendable {
  case started, ended, failed
  case nodeLost = "node-lost"
  case nodeUnhealthy = "node-unhealthy"
  case nodeDrained = "node-drained"
  case newLeader = "new-leader"
  case test

  package static let ofJobs: [MessageEvent] = [.started, .ended, .failed]
  package static let ofSubscriptions: [MessageEvent] = [
    .failed, .nodeLost, .nodeUnhealthy, .nodeDrained, .newLeader,
  ]

  /// Reads comma-separated lists.
  /// - Returns: Each event once, in the order of `choices`.
  package static func parse(_ lists: [String], among choices: [MessageEvent], field: String) throws(Refusal)
    -> [MessageEvent]
  {
    let words = lists.splitAtCommas
    let names = choices.map { $0.rawValue }
    if let word = words.first(where: { !names.contains($0) }) {
      let hint = "use one of: \(names.joined(separator: ", "))"
      throw Refusal(.invalid, field: field, "invalid event \(word.quoted)", hint: hint)
    }
    return choices.filter { words.contains($0.rawValue) }
  }
}

/// The messages that a user requests for a job.
package struct NotifyRule: Hashable, Sendable {
  package var events: [MessageEvent] = []
  /// Empty: the default channel.
  package var channel = ""
  /// Mail addresses, or only their local parts. Empty: the user.
  package var recipients: [String] = []
  /// Whether a missing channel or a foreign address only causes a warning, as for Slurm's options.
  package var isBestEffort = false

  package init(channel: String = "", recipients: [String] = []) {
    self.channel = channel
    self.recipients = recipients
  }

  package var isEmpty: Bool { events.isEmpty && channel.isEmpty && recipients.isEmpty }
  var byteCount: Int { recipients.reduce(16 * events.count + channel.utf8.count) { $0 + $1.utf8.count + 4 } }

  func validate() throws(Refusal) {
    guard !events.isEmpty else {
      let hint = "add one, for example with --notify failed"
      throw Refusal(.invalid, field: "notify", "the channel or address has no event", hint: hint)
    }
    if !channel.isEmpty { try TaskName.validate(channel, of: "channel", field: "notify.channel") }
    try MailAddress.validate(recipients, field: "notify.recipients")
  }
}

/// Accepts only addresses that mean the same in each header and to each mail server.
package enum MailAddress {
  /// Limits the size of a message, and the mails that it causes.
  private static let countMax = 10

  /// The domains are optional. `%`, `!`, `|` and `/` are rejected, because they route mail to hosts or programs.
  package static func validate(_ addresses: [String], field: String) throws(Refusal) {
    guard addresses.count <= countMax else {
      let problem = "too many addresses (\(addresses.count))"
      throw Refusal(.invalid, field: field, problem, hint: "use at most \(countMax)")
    }
    for address in addresses {
      let parts = address.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
      if isName(parts[0], with: "-_+'", bytesMax: 64), parts.dropFirst().allSatisfy(isDomain) { continue }
      let hint = "use a plain address, such as ada@example.org"
      throw Refusal(.invalid, field: field, "invalid mail address \(address.quoted)", hint: hint)
    }
  }

  static func isDomain(_ text: Substring) -> Bool { isName(text, with: "-", bytesMax: 189) }

  /// Whether a text consists of ASCII letters, digits and `symbols`, with single dots inside.
  static func isName(_ text: Substring, with symbols: String, bytesMax: Int) -> Bool {
    guard text.utf8.count <= bytesMax, text.first != "-" else { return false }
    return text.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { part in
      !part.isEmpty && part.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || symbols.contains($0)) }
    }
  }
}

extension [String] {
  /// The items of comma-separated lists. Empty items stay, so that they are rejected.
  package var splitAtCommas: [String] {
    flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }.map { String($0) }
  }
}
