import ReeveCore
import ReeveModel

// Commands whose answers get lost, so that their clients repeat them.
extension World {
  /// Gives all tries of a command the same ID.
  mutating func identify(_ event: MasterEvent, tag: Int, on id: ConnectionID) -> MasterEvent {
    guard case .ordered(let request, _, _, _) = event,
      case .client(let client) = connections[id.index].client.process
    else { return event }
    let key = UInt64(client << 32 | tag)
    master.commandKeys[request] = key
    let user = isPlanted(.forgetsReceipts) ? "\(master.core.state.term)" : ""
    return .once(CommandID(user: user, key: key, fingerprint: 0), event)
  }

  /// Tells the checkers if the effects from `start` on are the changes of a command.
  mutating func observeCommand(in effects: [MasterEffect], from start: Int) {
    for case .obeyed(let request, .success(let result)) in effects[start...] {
      let change = effects[start...].firstIndex {
        switch $0 {
        case .record(.receiptIssued), .record(.jobUnarchived): false
        default: $0.isRecord
        }
      }
      guard let change, let key = master.commandKeys[request] else { continue }
      observe(.commandApplied(key, offset: effects[..<change].count(where: \.isRecord), result: result))
    }
  }

  /// Decides whether the answer to a committed command is lost. The master sometimes dies with it.
  mutating func losesAnswer(_ effect: MasterEffect) -> Bool {
    guard case .obeyed(let request, let result) = effect,
      let key = master.commandKeys.removeValue(forKey: request),
      case .success(let count) = result
    else { return false }
    observe(.commandAnswered(key, result: count))
    guard options.faults, !faults.isHealed, answerLosses.chance(0.1) else { return false }
    invariants.tally[.answerLost] += 1
    if answerLosses.chance(0.2) { queue.schedule(.death(.master, life: master.lifecycle.number), at: now) }
    return true
  }
}
