import ReeveCore
import ReeveModel

extension AllocationBudgets {
  /// Draws budgets with which a few nodes take the shortcuts of a large cluster.
  ///
  /// Some keep their default, because one shortcut can keep a round from reaching another.
  init(tinyFor seed: UInt64) {
    self.init()
    var random = Generator(seed: seed ^ 0xB0D6_E7)
    func shrink(_ budget: inout Int, to range: ClosedRange<Int>) {
      let value = random.within(range)
      if random.chance(0.6) { budget = value }
    }
    freeSteps = 0
    planningBurst = random.pick([.zero, .milliseconds(20), .milliseconds(200)])
    pausePerStep = random.pick([pausePerStep, .milliseconds(1), .milliseconds(4)])
    shrink(&stepsPerRound, to: 2...40)
    shrink(&searchStepsMax, to: 4...40)
    shrink(&vainStepsMax, to: 1...4)
    shrink(&sampleSizeMin, to: 0...1)
    shrink(&gpuShapesMax, to: 1...2)
    shrink(&gpuLanesMax, to: 1...2)
    shrink(&gpuLanesPerQueueMin, to: 1...2)
    shrink(&preemptorsMax, to: 1...2)
    shrink(&reclaimersMax, to: 1...4)
    shrink(&reclaimedMax, to: 1...2)
    shrink(&announcedMax, to: 1...4)
  }
}

extension CoverageTally {
  /// Counts the shortcuts of the master's last round.
  mutating func countShortcuts(of master: MasterCore) {
    for shortcut in AllocationShortcut.allCases where master.hasTaken(shortcut) {
      switch shortcut {
      case .shortRound: self[.startedInShortRound] += 1
      case .slicedPass: self[.passSliced] += 1
      case .skippedLanes: self[.lanesSkipped] += 1
      case .sampledNodes: self[.nodesSampled] += 1
      case .lastSearch: self[.searchesUsedUp] += 1
      case .lastGPUShape: self[.gpuShapesUsedUp] += 1
      }
    }
  }
}
