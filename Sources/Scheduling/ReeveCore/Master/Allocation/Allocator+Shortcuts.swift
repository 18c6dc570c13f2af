/// A way in which the allocator has saved work, because it has reached one of its `AllocationBudgets`.
package enum AllocationShortcut: Sendable, CaseIterable {
  case delayedRound, interruptedRound, shallowRound, skippedLanes, sampledNodes, unscoredNodes
  case lastOutlook, lastPlan, lastRevision, lastGPUShape
}

extension MasterCore {
  /// Whether the last round has taken a shortcut. The simulator counts them.
  package func hasTaken(_ shortcut: AllocationShortcut) -> Bool { allocator.hasTaken(shortcut) }
}

extension Allocator {
  fileprivate func hasTaken(_ shortcut: AllocationShortcut) -> Bool {
    switch shortcut {
    case .delayedRound: pacer.deadline != nil
    case .interruptedRound: round.isInterrupted
    case .shallowRound: round.isCutShort && !round.isInterrupted
    case .skippedLanes: !round.equalLanes.skipped.isEmpty
    case .sampledNodes: round.hasSampledNodes
    case .unscoredNodes: round.hasUnscoredNodes
    case .lastOutlook: round.outlooksLeft <= 0
    case .lastPlan: round.plansLeft <= 0
    case .lastRevision: round.revisionsLeft <= 0
    case .lastGPUShape: round.gpuDemands.count == settings.budgets.gpuShapesMax
    }
  }
}
