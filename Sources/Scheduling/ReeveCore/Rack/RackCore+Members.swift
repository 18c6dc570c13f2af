import ReeveModel

// Members of gangs never wait in the backlog, and never change their nodes.
extension RackCore {
  /// Starts the new members on their suggested nodes. If one doesn't fit, all of its gang are returned.
  mutating func placeMembers(of commands: RackCommands, at now: Instant, into effects: inout [RackEffect]) {
    let suggestions = Dictionary(commands.suggestions.map { ($0.attempt, $0) }) { first, _ in first }
    for gang in commands.launches.gangs {
      let members = commands.launches.launches.filter {
        $0.attempt.rank(from: gang.first, count: gang.count) != nil
      }
      .compactMap { attempts.index(of: $0.attempt) }.filter { attempts[$0].phase == .waiting }
      let placements: [(node: Int, cause: PlacementReason.Cause)] = members.compactMap { index in
        guard let suggestion = suggestions[attempts[index].name.attempt],
          let node = nodes.index(ofSuggested: suggestion.node, for: attempts[index].shape)
        else { return nil }
        return (node, suggestion.cause)
      }
      guard placements.count == members.count else {
        for index in members { handBack(index) }
        continue
      }
      for (index, placement) in zip(members, placements) {
        attempts.markMember(index, of: gang)
        leaveBacklog(attempts[index])
        send(index, to: placement.node, because: PlacementReason(placement.cause), at: now)
        if outbox.isFull(placement.node) { sendCommands(to: placement.node, at: now, into: &effects) }
      }
    }
  }
}
