/// A way for messages that an operator has defined: the system's `sendmail`, or a webhook.
package struct MessageChannel: Hashable, Sendable {
  package var name: String
  /// The encrypted URL. Empty: the channel sends mail.
  package var ciphertext: [UInt8] = []
  /// The domains of allowed addresses, in lower case. The first one has the mailboxes of the users.
  package var domains: [String] = []
  /// Empty: `reeve` in the first domain.
  package var sender = ""
  /// The events of the whole cluster that the channel gets. Mails about them go to `recipients`.
  package var subscriptions: [MessageEvent] = []
  package var recipients: [String] = []
  /// The messages per hour about the jobs of one user.
  package var rateLimit = 60
  /// The start of links. Empty: the leader's web page.
  package var pageURL = ""

  /// The limit for channels, and for the domains of each.
  package static let countMax = 100
  package static let rateLimits: ClosedRange<Int32> = 1...100_000

  package init(name: String) { self.name = name }

  package var isMail: Bool { ciphertext.isEmpty }
  /// No user has the empty name, so no task can get this secret.
  package var url: EncryptedSecret {
    EncryptedSecret(user: "", name: name, ciphertext: ciphertext, updated: .none)
  }

  /// Adds the first domain to a local part.
  package func address(of name: String) -> String {
    let parts = name.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
    return "\(parts[0])@\(parts.count > 1 ? parts[1].lowercased() : domains.first ?? "")"
  }

  /// Completes addresses, and rejects those that the channel may not reach.
  package func addresses(of names: [String], field: String) throws(Refusal) -> [String] {
    try MailAddress.validate(names, field: field)
    for text in names where !domains.contains(where: { address(of: text).hasSuffix("@\($0)") }) {
      let hint = isMail ? "use an address in \(domains.joined(separator: " or "))" : "use a channel for mail"
      throw Refusal(
        .invalid,
        field: field,
        "channel \(name.quoted) doesn't send to \(text.quoted)",
        hint: hint
      )
    }
    return names.map(address)
  }

  /// Takes the settings that are neither given nor reset from the existing channel, and validates the result.
  package func merged(into old: MessageChannel, resetting fields: [String]) throws(Refusal) -> MessageChannel
  {
    var new = self
    var unusedFields = Set(fields)
    func keep<Value: Collection>(_ path: WritableKeyPath<MessageChannel, Value>, _ field: String) {
      if new[keyPath: path].isEmpty, unusedFields.remove(field) == nil {
        new[keyPath: path] = old[keyPath: path]
      }
    }
    keep(\.sender, "sender")
    keep(\.subscriptions, "subscriptions")
    keep(\.recipients, "recipients")
    keep(\.pageURL, "page_url")
    if let field = unusedFields.min() {
      let hint = "name sender, subscriptions, recipients or page_url, and leave that field empty"
      throw Refusal(.invalid, field: "reset_fields", "can't reset \(field.quoted)", hint: hint)
    }
    if ciphertext.isEmpty, domains.isEmpty {
      new.ciphertext = old.ciphertext
      new.domains = old.domains
    }
    if rateLimit == 0 { new.rateLimit = old.rateLimit }
    try new.validate()
    return new
  }

  private func validate() throws(Refusal) {
    guard MailAddress.isName(name[...], with: "-_", bytesMax: 64) else {
      let hint = "use up to 64 letters, digits, '-' and '_'"
      throw Refusal(.invalid, field: "name", "invalid channel name \(name.quoted)", hint: hint)
    }
    func require(_ isMet: Bool, _ field: String, _ problem: String, _ hint: String) throws(Refusal) {
      if !isMet { throw Refusal(.invalid, field: field, problem, hint: hint) }
    }
    let field = "mail_domains"
    try require(isMail != domains.isEmpty, field, "a channel needs domains or a webhook", "set one of them")
    try require(domains.count <= Self.countMax, field, "too many domains", "use at most \(Self.countMax)")
    for domain in domains {
      let isValid = MailAddress.isDomain(domain[...])
      try require(isValid, field, "invalid domain \(domain.quoted)", "use one such as example.org")
    }
    try require(isMail || sender.isEmpty, "sender", "a webhook has no sender", "remove it")
    try MailAddress.validate(sender.isEmpty ? [] : [sender], field: "sender")
    _ = try addresses(of: recipients, field: "recipients")
    let isComplete = !isMail || subscriptions.isEmpty == recipients.isEmpty
    try require(isComplete, "recipients", "a subscription needs events and addresses", "set both or neither")
    try validateLine(pageURL, field: "page_url")
    let isLink = pageURL.isEmpty || ["http://", "https://"].contains { pageURL.hasPrefix($0) }
    try require(isLink, "page_url", "invalid URL \(pageURL.quoted)", "start it with https:// or http://")
  }
}

package enum ChannelCommand: Hashable, Sendable {
  /// Changes the settings that aren't empty or 0, and resets the named ones.
  case set(MessageChannel, resetting: [String] = [])
  case remove(String)
  /// Sends one message by a rule without events. The command reports the message's ID.
  case test(NotifyRule, user: String)

  var audited: (verb: String, object: String) {
    switch self {
    case .set(let channel, _): ("set", channel.name)
    case .remove(let name): ("remove", name)
    case .test(let rule, _): ("test", rule.channel)
    }
  }
}
