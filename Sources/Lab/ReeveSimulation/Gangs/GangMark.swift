import ReeveModel

/// An event of gangs that a simulation counts.
package enum GangMark: Int, Sendable, CaseIterable {
  case gangAssigned
  case keptInOneRack
  case gangOfFramework
  case gangSucceeded
  case gangFailed
  case gangCancelled
  case gangLost
  case gangReturned
  case gangPreempted
  /// A command has failed because it lost a member.
  case commandBroken
  case memberDisconnected
  /// A new leader has found a gang with an attempt.
  case gangTakenOver
  case startedAsPlanned
  case startedAfterPreemption

  package var name: String { "\(self)" }
}

extension CoverageTally {
  /// Counts the events of gangs that the next durable entry stands for.
  mutating func countGangs(in entry: JournalEntry, _ ledger: ReferenceLedger) {
    if case .gangAssigned(let number, _, _) = entry, let task = ledger.task(number) {
      self[.gangAssigned] += 1
      if task.template.sameRack { self[.keptInOneRack] += 1 }
      if task.isOfFramework { self[.gangOfFramework] += 1 }
    }
    let gangs = ledger.gangs
    guard !gangs.isEmpty else { return }
    switch entry {
    case .termBegan: self[.gangTakenOver] += gangs.values.count { $0.ends.isEmpty }
    case .lost(let attempts, _): self[.gangLost] += attempts.count { gangs[$0.task] != nil }
    case .returned(let attempts): self[.gangReturned] += attempts.count { gangs[$0.task] != nil }
    case .retried(let ends):
      self[.gangPreempted] += ends.count { gangs[$0.task] != nil && $0.reason == .preempted }
    case .ended(let ends):
      for end in ends where gangs[end.task] != nil {
        let mark: GangMark = end.reason.outcome == .cancelled ? .gangCancelled : .gangFailed
        self[end.reason == .none ? .gangSucceeded : mark] += 1
      }
    case .membersEnded(let ends):
      self[.commandBroken] += ends.count { $0.status == SimulatedGang.brokenStatus }
      self[.memberDisconnected] += ends.count { $0.detail?.isDisconnected == true }
    default: break
    }
  }
}
