/// A way in which the allocator has saved work, because it has reached one of its `AllocationBudgets`.
package enum AllocationShortcut: Sendable, CaseIterable {
  case shortRound, slicedPass, skippedLanes, sampledNodes, lastSearch, lastGPUShape
}

/// The numbers of rounds so far. Benchmarks tell planning from other work by them.
package struct RoundCounts: Equatable, Sendable {
  package private(set) var shortRounds = 0
  package private(set) var slices = 0
  package private(set) var passes = 0

  mutating func add(_ round: AllocationRound) {
    if round.kind == .short { shortRounds += 1 } else { slices += 1 }
    if round.completesPass { passes += 1 }
  }
}

extension MasterCore {
  package var roundCounts: RoundCounts { allocator.counts }

  /// Whether the last round has taken a shortcut. The simulator counts them.
  package func hasTaken(_ shortcut: AllocationShortcut) -> Bool { allocator.hasTaken(shortcut) }
}

extension Allocator {
  fileprivate func hasTaken(_ shortcut: AllocationShortcut) -> Bool {
    switch shortcut {
    case .shortRound: round.kind == .short && round.grantSteps > 0
    case .slicedPass: round.kind == .laterSlice
    case .skippedLanes: round.vainSteps.values.contains { $0 >= settings.budgets.vainStepsMax }
    case .sampledNodes: round.hasSampledNodes
    case .lastSearch: pass.searchSteps.values.contains { $0 >= pass.searchStepsPerOwner }
    case .lastGPUShape: pass.gpuDemands.count == settings.budgets.gpuShapesMax
    }
  }
}
