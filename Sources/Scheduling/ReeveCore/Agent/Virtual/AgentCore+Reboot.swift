import ReeveModel

extension AgentCore {
  /// The core of the same node after a reboot: without attempts, but with the highest generation that it has
  /// obeyed.
  func rebooted(at now: Now) -> AgentCore {
    AgentCore(
      name: identity.name,
      address: identity.address,
      // All incarnations of the node differ, because the first one was drawn from a large range.
      incarnation: identity.incarnation &+ 1,
      total: attempts.total,
      attributes: identity.attributes,
      units: attempts.units.total,
      obeyed: obeyed,
      settings: settings,
      at: now
    )
  }
}
