import ReeveCore
import ReeveModel

/// Simulates a whole cluster of the real cores in virtual time and in one thread.
///
/// The seed alone decides everything that happens.
struct World {
  let options: SimulationOptions
  var now = Instant(microseconds: 0)
  var queue = EventQueue<Event>()
  var random: Generator
  var answerLosses: Generator
  var faults: FaultPlan
  var bitFlips: BitFlips
  var connections: [SimulatedConnection] = []
  var partitions: [Partition] = []
  var master = MasterProcess()
  /// `nil`: all masters share one disk.
  var replicas: Replicas?
  var racks: [SimulatedRackProcess]
  var agents: [AgentProcess]
  var clients: [Client]
  var frameworks: [FrameworkProcess]
  var cloud = SimulatedCloud()
  var share = SimulatedDataSet()
  /// By the attempt of the first member.
  var gangs: [AttemptID: SimulatedGang] = [:]
  var invariants: InvariantChecks
  /// A number that stands for the content of the files of each attempt.
  var fileContents: [AttemptID: UInt64] = [:]
  var scheduling = SchedulingChecks()
  var lastWindowEnd = WallTime.none
  /// The members for which a planted bug has passed on a kill command.
  var killedMembers: Set<AttemptID> = []
  let trace: Trace
  var steps = 0
  private(set) var eventCount = 0

  enum Event: Sendable {
    case turn(ProcessID, life: Int)
    case wake(ProcessID, life: Int)
    case tick(ProcessID, life: Int)
    case retry(ProcessID, life: Int)
    case dialled(ConnectionID)
    indirect case arrival(ConnectionID, toServer: Bool, Int, Message)
    case closed(ConnectionID, toServer: Bool)
    case synced(life: Int)
    case born(agent: Int, serial: Int)
    case exit(agent: Int, serial: Int)
    case peerGone(agent: Int, serial: Int, PeerReaction)
    indirect case writesSynced(agent: Int, life: Int, WriteRecord, [AttemptID])
    case transferred(agent: Int, life: Int, DataItem, from: String)
    indirect case hookEnded(agent: Int, life: Int, HookEffect)
    indirect case posted(Inbound, agent: Int, life: Int)
    case fault(Fault)
    case snapshot
    case replicaStep
    /// The master's wall clock is set forward or back.
    case clockStep(TimeSpan)
    indirect case archiveAnswered(MasterEvent, life: Int)
    case restart(ProcessID)
    case resumeProcess(ProcessID, life: Int)
    case death(ProcessID, life: Int)
    case heal
    case inspection
    indirect case cloud(CloudEvent)
  }

  struct Partition: Sendable {
    var a: ProcessID
    var b: ProcessID
    var until: Instant
  }

  init(_ options: SimulationOptions) {
    var chance = Generator(seed: options.seed)
    self.options = options
    answerLosses = Generator(seed: ~options.seed)
    faults = FaultPlan(options, &chance)
    bitFlips = BitFlips(seed: options.seed)
    var workload = Workload(options, &chance)
    if options.seed % 4 == 3 { workload.addTeams() }
    if options.hasSlurmUser { workload.addSlurmUser() }
    if options.hasDataSet { workload.addDataSetReaders() }
    // Each rack may have a second process for a while. Standby processes have no rack of their own.
    let spares = [String](repeating: "", count: chance.below(3))
    rackNames = workload.racks.count
    racks = (workload.racks + workload.racks + spares).map(SimulatedRackProcess.init)
    agents = workload.nodes.map { AgentProcess($0) }
    if options.hasPools { cloud = workload.addPools() }
    if options.hasGangs { workload.addLongGangs(until: faults.settlesAt) }
    if options.hasRivals {
      workload.addRivals(from: faults.settlesAt)
    } else {
      workload.addContention(from: faults.settlesAt)
    }
    workload.addLimitedUser(until: faults.settlesAt)
    clients = workload.clients.map(Client.init)
    frameworks = workload.makeFrameworks()
    invariants = InvariantChecks(options)
    trace = Trace(keepsLines: options.trace)
    self.random = chance.branch()
    if options.hasReplicas { replicas = Replicas(random: chance.branch()) }
    if options.hasSchedules { addSchedules() }
    if options.hasDataSet { addDataSet() }
  }

  /// Runs until everything has ended, or an invariant is violated.
  mutating func run() {
    start()
    while invariants.findings.isEmpty, let next = queue.popFirst() {
      now = next.time
      if eventCount == options.masterDiesBefore, master.lifecycle.isUp { die(.master) }
      eventCount += 1
      handleEvent(next.happening)
      if hasOutlivedLosses { return checkEndAfterLosses() }
      if faults.isHealed, !bitFlips.hasLosses, isAllOver { break }
      if now > faults.deadline { findLiveness() }
      if steps > Self.stepsMax { reportViolation("no spinning", "\(steps) turns, and no end") }
    }
    if invariants.findings.isEmpty { checkEnd() }
  }

  /// The largest number of turns, which is far more than any simulation needs.
  private static var stepsMax: Int { 1_000_000 }

  private mutating func start() {
    for process in everybody {
      self[process].bootOffset = random.span(.seconds(1), .seconds(1_000_000))
      self[process].wallSkew = random.span(.zero, .seconds(5))
    }
    if random.chance(0.8) { snapshotNowAndThen() }
    for fault in faults.schedule { queue.schedule(.fault(fault.fault), at: fault.time) }
    stepReplicas()
    queue.schedule(.heal, at: faults.healsAt)
    queue.schedule(.inspection, at: faults.settlesAt)
    for process in everybody {
      if case .rack(let i) = process, isSecond(i) { continue }
      queue.schedule(.restart(process), at: now + random.span(.zero, .seconds(2)))
    }
  }

  /// The number of racks that have names.
  ///
  /// The first processes in `racks` belong to them. As many second processes follow, and then the standby
  /// processes.
  let rackNames: Int

  func isSecond(_ rack: Int) -> Bool { rack >= rackNames && rack < 2 * rackNames }

  var everybody: [ProcessID] {
    [.master] + racks.indices.map { .rack($0) } + agents.indices.map { .agent($0) }
      + clients.indices.map { .client($0) } + frameworks.indices.map { .framework($0) }
  }

  private mutating func handleEvent(_ event: Event) {
    switch event {
    case .turn(let process, let incarnation): if isAlive(process, incarnation) { turn(of: process) }
    case .wake(let process, let incarnation):
      if isAlive(process, incarnation), self[process].wakeAt == now {
        self[process].wakeAt = nil
        wantTurn(process)
      }
    case .tick(let process, let incarnation):
      guard isAlive(process, incarnation) else { return }
      self[process].isTickDue = true
      queue.schedule(.tick(process, life: incarnation), at: now + Self.tickInterval)
      wantTurn(process)
    case .retry(let process, let incarnation):
      guard isAlive(process, incarnation) else { return }
      self[process].isRetryDue = true
      wantTurn(process)
    case .dialled(let id): accept(id)
    case .arrival(let id, let toServer, let index, let message):
      arrive(id, toServer: toServer, index, message)
    case .closed(let id, let toServer): handleClosed(id, toServer: toServer)
    case .synced(let incarnation): if isAlive(.master, incarnation) { synced() }
    case .born(let agent, let serial): born(agent, serial)
    case .exit(let agent, let serial): exit(agent, serial)
    case .peerGone(let agent, let serial, let reaction): exit(agent, serial, as: reaction)
    case .transferred(let agent, let incarnation, let item, let address):
      if isAlive(.agent(agent), incarnation) { transferred(item, from: address, to: agent) }
    case .writesSynced(let agent, let incarnation, let record, let attempts):
      if isAlive(.agent(agent), incarnation) { endSync(record, of: attempts, on: agent) }
    case .hookEnded(let agent, let incarnation, let hook):
      if isAlive(.agent(agent), incarnation) { endHook(hook, on: agent) }
    case .posted(let item, let agent, let incarnation):
      if isAlive(.agent(agent), incarnation) { post(item, to: .agent(agent)) }
    case .fault(let fault): strike(fault)
    case .replicaStep: stepReplicas()
    case .clockStep(let step): master.lifecycle.wallSkew.microseconds += step.microseconds
    case .snapshot: snapshotNowAndThen()
    case .archiveAnswered(let event, let incarnation):
      if isAlive(.master, incarnation) { post(.masterEvent(event), to: .master) }
    case .restart(let process): restart(process)
    case .death(let process, let incarnation):
      if !faults.isHealed, isAlive(process, incarnation) { die(process) }
    case .resumeProcess(let process, let incarnation):
      if isAlive(process, incarnation) { resumeProcess(process) }
    case .heal: heal()
    case .inspection: inspect()
    case .cloud(let event): handleEvent(event)
    }
  }

  func isAlive(_ process: ProcessID, _ incarnation: Int) -> Bool {
    self[process].isUp && self[process].number == incarnation
  }

  mutating func restart(_ process: ProcessID) {
    guard !self[process].isUp else { return }
    switch process {
    case .master: startMaster()
    case .rack(let i): startRack(i)
    case .agent(let i): if cloud.isOn(i) { startAgent(i) }
    case .client, .framework: begin(process)
    }
  }

  /// Adds a line to the trace, and a part to its hash. `code` is the kind of the line.
  func addTrace(_ process: ProcessID, _ code: UInt64, _ describe: @autoclosure () -> String) {
    trace.add(now, process, code, describe)
  }

  mutating func reportViolation(_ invariant: String, _ violation: String) {
    guard !bitFlips.hasLosses || invariant == "no spinning" else { return }
    invariants.findings.append(Finding(invariant: invariant, violation: violation, time: now))
    addTrace(.master, 99, "FOUND against \"\(invariant)\": \(violation)")
  }

  mutating func observe(_ event: SimulationEvent) {
    if case .durable = event {
      let total = agents.indices.reduce(ResourceSet.zero) {
        $0 + ResourceSet(agents[$1].total, agents[$1].units)
      }
      let largest = agents.indices.reduce(Resources.zero) { $0.maximum(agents[$1].total) }
      scheduling.passing.service.addService(
        until: now,
        in: invariants.ledger,
        of: total,
        largestNode: largest
      )
    }
    let countBefore = invariants.findings.count
    invariants.observe(event, at: now)
    traceFindings(after: countBefore)
  }

  func traceFindings(after count: Int) {
    for finding in invariants.findings.dropFirst(count) {
      addTrace(.master, 99, "FOUND against \"\(finding.invariant)\": \(finding.violation)")
    }
  }
}
