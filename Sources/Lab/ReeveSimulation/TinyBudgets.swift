import ReeveCore
import ReeveModel

extension AllocationBudgets {
  /// Draws budgets with which a few nodes follow the rules of a large cluster.
  ///
  /// Some keep their default, because one shortcut can keep a round from reaching another.
  init(tinyFor seed: UInt64) {
    self.init()
    var random = Generator(seed: seed ^ 0xB0D6_E7)
    func shrink(_ budget: inout Int, to range: ClosedRange<Int>) {
      let value = random.within(range)
      if random.chance(0.6) { budget = value }
    }
    unpacedNodesMax = 0
    roundPriceMin = .zero
    burstPrice = random.pick([.microseconds(200), .milliseconds(5), burstPrice])
    shrink(&turnMicrosMax, to: 40...300)
    shrink(&shallowDepth, to: 1...4)
    shrink(&skipPeriod, to: 2...4)
    shrink(&scoredNodesMax, to: 1...2)
    shrink(&thoroughAttemptsMax, to: 0...4)
    shrink(&sampleSizeMin, to: 0...1)
    shrink(&outlooksMax, to: 4...16)
    shrink(&plansMax, to: 1...2)
    shrink(&revisionsMax, to: 1...2)
    shrink(&gpuShapesMax, to: 1...2)
    shrink(&gpuLanesMax, to: 1...2)
    shrink(&gpuLanesPerQueueMin, to: 1...2)
    shrink(&preemptorsMax, to: 1...2)
    shrink(&reclaimedMax, to: 1...2)
    shrink(&announcedMax, to: 1...4)
  }
}

extension CoverageTally {
  /// Counts the shortcuts of the master's last round.
  mutating func countShortcuts(of master: MasterCore) {
    for shortcut in AllocationShortcut.allCases where master.hasTaken(shortcut) {
      switch shortcut {
      case .delayedRound: self[.roundDelayed] += 1
      case .interruptedRound: self[.roundInterrupted] += 1
      case .shallowRound: self[.roundShallow] += 1
      case .skippedLanes: self[.lanesSkipped] += 1
      case .sampledNodes: self[.nodesSampled] += 1
      case .unscoredNodes: self[.nodesUnscored] += 1
      case .lastOutlook: self[.outlooksUsedUp] += 1
      case .lastGPUShape: self[.gpuShapesUsedUp] += 1
      case .lastPlan: self[.plansUsedUp] += 1
      case .lastRevision: self[.revisionsUsedUp] += 1
      }
    }
  }
}
