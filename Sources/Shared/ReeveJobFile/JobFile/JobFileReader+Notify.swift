import ReeveModel

extension JobFileReader {
  /// Reads events, or an object that also has their destination.
  func notifyRule(of node: Int) throws(Refusal) -> NotifyRule {
    var rule = NotifyRule()
    guard document.kind(node) == .object else {
      rule.events = try events(of: node, "notify")
      return rule
    }
    for (keyNode, value) in document.children(of: node) {
      let key = document.string(keyNode)
      let path = "notify.\(document.string(keyNode))"
      switch key {
      case "events": rule.events = try events(of: value, path)
      case "channel": rule.channel = try text(of: value, path)
      case "recipients": rule.recipients = try items(of: value, path).splitAtCommas
      default:
        let hint = "use events, channel or recipients"
        throw document.refusal(.unknownKey, at: keyNode, field: path, "unknown key \(key.quoted)", hint: hint)
      }
    }
    return rule
  }

  private func events(of node: Int, _ path: String) throws(Refusal) -> [MessageEvent] {
    let words = try items(of: node, path)
    do throws(Refusal) { return try MessageEvent.parse(words, among: MessageEvent.ofJobs, field: path) } catch
    {
      throw document.refusal(.invalid, at: node, field: path, error.message, hint: error.hint)
    }
  }

  /// A list of texts, or a single one.
  private func items(of node: Int, _ path: String) throws(Refusal) -> [String] {
    let nodes = document.kind(node) == .array ? document.children(of: node).map { $0.value } : [node]
    return try nodes.map { item throws(Refusal) in try text(of: item, path) }
  }
}
