import ReeveCore
import ReeveModel

/// The options of a simulation.
package struct SimulationOptions: Sendable {
  package var seed: UInt64
  /// The number of nodes, racks and jobs. `nil`: the seed decides.
  package var nodes: Int?
  package var racks: Int?
  package var jobs: Int?
  /// Whether to keep a line for each event.
  package var trace: Bool
  /// Whether to check all cores and the replay after each turn, instead of now and then. This is only for
  /// small simulations.
  package var checksEachStep: Bool
  package var faults: Bool
  /// Whether the cluster also gets machines from pools.
  package var hasPools: Bool
  /// Whether some tasks run on several nodes.
  package var hasGangs: Bool
  /// Whether a machine that dies loses the files that it hasn't synced.
  package var hasPowerCuts = false
  /// Whether flipped bits destroy durable entries of the journal.
  package var hasBitFlips = false
  /// The number of the event before which the master dies, in addition to other faults.
  package var masterDiesBefore: Int?
  package var bug: PlantedBug?

  package init(
    seed: UInt64,
    nodes: Int? = nil,
    racks: Int? = nil,
    jobs: Int? = nil,
    trace: Bool = false,
    checksEachStep: Bool = false,
    faults: Bool = true,
    hasPools: Bool = false,
    hasGangs: Bool = false,
    masterDiesBefore: Int? = nil,
    bug: PlantedBug? = nil
  ) {
    self.seed = seed
    self.nodes = nodes
    self.racks = racks
    self.jobs = jobs
    self.trace = trace
    self.checksEachStep = checksEachStep
    self.faults = faults
    self.hasPools = hasPools
    self.hasGangs = hasGangs || bug?.needsGangs == true
    self.masterDiesBefore = masterDiesBefore
    self.bug = bug
    hasPowerCuts = bug == .hidesPowerCut
    hasBitFlips = bug == .reusesNumbers
  }

  /// Whether the machines of pools have an object storage.
  var hasStorage: Bool { hasPools && seed.isMultiple(of: 2) }
  /// Whether the master keeps so few finished jobs that it archives some.
  var hasArchive: Bool { bug == nil && seed % 5 == 4 || hasReplicas }
  /// Whether three masters have disks and archives of their own, which fail.
  var hasReplicas: Bool { bug == nil ? seed % 10 == 9 : bug?.invariant == Replicas.invariant }
  /// Whether an operator plans maintenance windows.
  var hasWindows: Bool { faults && (bug == nil ? seed % 7 == 6 : bug == .dropsWindows) }
  /// Whether a user has recurring jobs, and the master's clock often steps.
  var hasSchedules: Bool {
    bug == nil ? [2, 6].contains(seed % 14) && faults && !hasPools : bug == .restartsSchedules
  }
  /// Whether users requeue tasks, and some jobs have Slurm's kinds of dependencies.
  var hasSlurmUser: Bool { bug == nil && seed % 11 < 4 }
  /// Whether the nodes have a prolog and an epilog.
  var hasHooks: Bool { bug == nil ? seed % 13 < 3 : bug == .hidesHookFailure }
  /// Whether some jobs read a shared directory.
  var hasDataSet: Bool { bug == nil ? seed % 17 < 3 : bug == .ignoresDataSetGaps }
  /// Whether supervisors delay results, in case a shutdown has ended the tasks.
  var delaysResults: Bool { bug == nil && seed % 19 < 6 }
  /// Whether running tasks ask for other CPUs during the faults.
  var resizesAttempts: Bool { bug == nil && seed % 23 < 6 }
  /// Whether two users compete for a node with equal tasks.
  var hasRivals: Bool { bug == .favoursUser || seed.isMultiple(of: 20) }
  /// Whether the allocator follows the rules of a large cluster.
  var hasTinyBudgets: Bool { seed % 11 >= 8 && (bug == nil || bug == .stopsPlanning) }

  /// The settings of the master.
  ///
  /// Simulations last for a minute or two. With a short timeout, most of them lose nodes that come back
  /// later.
  var master: MasterCore.Settings {
    var settings = MasterCore.Settings()
    settings.hasStorage = hasStorage
    settings.nodeTimeout = seed % 4 == 0 ? Limits.defaultNodeTimeout : .seconds(10)
    if hasArchive { settings.idleShapeBytesMax = 0 }
    if hasArchive { settings.finishedMax.jobs = seed.isMultiple(of: 3) ? 2 : 0 }
    if hasTinyBudgets { settings.budgets = AllocationBudgets(tinyFor: seed) }
    if bug == .stopsPlanning { settings.budgets.pausePerStep = .seconds(3_600) }
    return settings
  }

  /// The command that runs this simulation again.
  package var command: String {
    var words = "reeve simulate --seed \(seed)"
    if let nodes { words += " --nodes \(nodes)" }
    if let racks { words += " --racks \(racks)" }
    if let jobs { words += " --jobs \(jobs)" }
    if hasPools { words += " --pools" }
    if hasGangs { words += " --gangs" }
    if hasPowerCuts { words += " --power-cuts" }
    if hasBitFlips { words += " --bit-flips" }
    return words + " --trace"
  }
}

/// The result of a simulation.
package struct SimulationResult: Sendable {
  package var seed: UInt64
  /// The violations of invariants, as sentences.
  package var findings: [String]
  package var tally: CoverageTally
  /// Virtual time that passed, in seconds.
  package var seconds: Double
  package var steps: Int
  /// The number of events.
  package var eventCount: Int
  /// A hash of all events. Two runs with the same seed must have the same hash.
  package var traceHash: UInt64
  /// The lines of the trace. Empty unless they were requested.
  package var trace: [String]
  package var command: String
}

/// Runs a simulation to its end.
package func simulate(_ options: SimulationOptions) -> SimulationResult {
  var world = World(options)
  world.run()
  return SimulationResult(
    seed: options.seed,
    findings: world.invariants.findings.map(\.description),
    tally: world.invariants.tally,
    seconds: world.now.seconds,
    steps: world.steps,
    eventCount: world.eventCount,
    traceHash: world.trace.hash,
    trace: world.trace.lines,
    command: options.command
  )
}

/// The combined result of many simulations.
package struct SimulationSummary: Sendable {
  /// The simulations with violations, sorted by seed.
  package var failures: [SimulationResult] = []
  package var tally = CoverageTally()
  package var worlds = 0
  /// The virtual time of all simulations, in seconds.
  package var seconds = 0.0
  package var steps = 0

  package init() {}

  package mutating func add(_ result: SimulationResult) {
    if !result.findings.isEmpty { failures.append(result) }
    tally += result.tally
    worlds += 1
    seconds += result.seconds
    steps += result.steps
  }
}

/// Runs many simulations in parallel, each in one thread. Their order doesn't influence the result.
package func simulate(_ worlds: [SimulationOptions]) async -> SimulationSummary {
  await withTaskGroup(of: SimulationResult.self) { group in
    var summary = SimulationSummary()
    // Only some simulations run at a time, so that their traces don't stay in memory for long.
    let atOnce = 8
    for (i, options) in worlds.enumerated() {
      if i >= atOnce, let result = await group.next() { summary.add(result) }
      group.addTask { simulate(options) }
    }
    for await result in group { summary.add(result) }
    summary.failures.sort { $0.seed < $1.seed }
    return summary
  }
}

/// The number of seeds until the checkers find a planted bug. `nil`: no seed of `atMost` shows it.
package func seedsUntilFound(_ bug: PlantedBug, from first: UInt64, atMost: Int) -> Int? {
  (0..<atMost).first { offset in
    var world = World(SimulationOptions(seed: first &+ UInt64(offset), bug: bug))
    world.run()
    return world.invariants.findings.contains { bug.invariant == nil || $0.invariant == bug.invariant }
  }.map { $0 + 1 }
}
