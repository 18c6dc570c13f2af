import ReeveModel

extension MasterCore {
  mutating func apply(_ command: ChannelCommand, at now: Now, into effects: inout [MasterEffect])
    throws(Refusal) -> Int
  {
    if case .test(_, let user) = command { try state.limits[user].checkRights(.login) }
    let (change, result) = try composer.change(for: command, in: cluster.state.messages, at: now)
    commit(.messagesChanged(change), into: &effects)
    return result
  }

  mutating func sendMessages(at now: Now, into effects: inout [MasterEffect]) {
    guard !state.messages.unannounced.isEmpty || !state.messages.pending.isEmpty else { return }
    for (event, number) in state.messages.jobEvents {
      let job = progress(of: number)
      commit(.messagesChanged(composer.announce(event, of: job, in: cluster.state, at: now)), into: &effects)
    }
    let changes = composer.announceCollected(in: cluster.state, at: now)
    for change in changes { commit(.messagesChanged(change), into: &effects) }
    let messages = deliveries.takeDue(in: cluster.state.messages, at: now.boot)
    for message in messages { effects.append(.deliver(message, state.messages[message.channel])) }
  }
}
