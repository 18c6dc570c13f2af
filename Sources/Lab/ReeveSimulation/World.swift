import ReeveCore
import ReeveModel

/// Simulates a whole cluster of the real cores in virtual time and in one thread.
///
/// The seed alone decides everything that happens.
struct World {
  let options: SimulationOptions
  var now = Instant(microseconds: 0)
  var queue = EventQueue<Happening>()
  var chance: Generator
  var faults: FaultPlan
  var connections: [SimulatedConnection] = []
  var partitions: [Partition] = []
  var master = MasterProcess()
  var racks: [SimulatedRackProcess]
  var agents: [AgentProcess]
  var clients: [Client]
  var frameworks: [FrameworkProcess]
  var cloud = SimulatedCloud()
  var promises: InvariantChecks
  var scheduling = SchedulingChecks()
  let trace: Trace
  var steps = 0
  private(set) var happenings = 0

  enum Happening: Sendable {
    case turn(ProcessID, life: Int)
    case wake(ProcessID, life: Int)
    case tick(ProcessID, life: Int)
    case retry(ProcessID, life: Int)
    case dialled(ConnectionID)
    case arrival(ConnectionID, toServer: Bool, Int, Message)
    case closed(ConnectionID, toServer: Bool)
    case synced(life: Int)
    case born(agent: Int, serial: Int)
    case exit(agent: Int, serial: Int)
    indirect case writesSynced(agent: Int, life: Int, WriteRecord, [AttemptID])
    case transferred(agent: Int, life: Int, DataItem, from: String)
    case fault(Fault)
    case snapshot
    case restart(ProcessID)
    case goOn(ProcessID, life: Int)
    case death(ProcessID, life: Int)
    case heal
    case inspection
    indirect case cloud(CloudHappening)
  }

  struct Partition: Sendable {
    var a: ProcessID
    var b: ProcessID
    var until: Instant
  }

  init(_ options: SimulationOptions) {
    var chance = Generator(seed: options.seed)
    self.options = options
    faults = FaultPlan(options, &chance)
    var workload = Workload(options, &chance)
    // Each rack may have a second process for a while. Standby processes have no rack of their own.
    let spares = [String](repeating: "", count: chance.below(3))
    rackNames = workload.racks.count
    racks = (workload.racks + workload.racks + spares).map(SimulatedRackProcess.init)
    agents = workload.nodes.map { AgentProcess($0) }
    if options.hasPools { cloud = workload.addPools() }
    workload.addContention(from: faults.settlesAt)
    clients = workload.clients.map(Client.init)
    frameworks = workload.makeFrameworks()
    promises = InvariantChecks(options)
    trace = Trace(keepsLines: options.trace)
    self.chance = chance.branch()
  }

  /// Runs until everything has ended, or an invariant is violated.
  mutating func run() {
    start()
    while promises.findings.isEmpty, let next = queue.popFirst() {
      now = next.time
      if happenings == options.masterDiesBefore, master.life.isUp { die(.master) }
      happenings += 1
      happen(next.happening)
      if faults.isHealed, isAllOver { break }
      if now > faults.deadline { findLiveness() }
      if steps > Self.stepsMax { find("no spinning", "\(steps) turns, and no end") }
    }
    if promises.findings.isEmpty { checkEnd() }
  }

  /// The largest number of turns, which is far more than any simulation needs.
  private static var stepsMax: Int { 1_000_000 }

  private mutating func start() {
    for process in everybody {
      self[process].bootOffset = chance.span(.seconds(1), .seconds(1_000_000))
      self[process].wallSkew = chance.span(.zero, .seconds(5))
    }
    if chance.chance(0.8) { snapshotNowAndThen() }
    for fault in faults.schedule { queue.schedule(.fault(fault.fault), at: fault.time) }
    queue.schedule(.heal, at: faults.healsAt)
    queue.schedule(.inspection, at: faults.settlesAt)
    for process in everybody {
      if case .rack(let i) = process, isSecond(i) { continue }
      queue.schedule(.restart(process), at: now + chance.span(.zero, .seconds(2)))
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

  private mutating func happen(_ event: Happening) {
    switch event {
    case .turn(let process, let incarnation): if lives(process, incarnation) { turn(of: process) }
    case .wake(let process, let incarnation):
      if lives(process, incarnation), self[process].wakeAt == now {
        self[process].wakeAt = nil
        wantTurn(process)
      }
    case .tick(let process, let incarnation):
      guard lives(process, incarnation) else { return }
      self[process].isTickDue = true
      queue.schedule(.tick(process, life: incarnation), at: now + Self.tickInterval)
      wantTurn(process)
    case .retry(let process, let incarnation):
      guard lives(process, incarnation) else { return }
      self[process].isRetryDue = true
      wantTurn(process)
    case .dialled(let id): accept(id)
    case .arrival(let id, let toServer, let index, let message):
      arrive(id, toServer: toServer, index, message)
    case .closed(let id, let toServer): hearClosed(id, toServer: toServer)
    case .synced(let incarnation): if lives(.master, incarnation) { synced() }
    case .born(let agent, let serial): born(agent, serial)
    case .exit(let agent, let serial): exit(agent, serial)
    case .transferred(let agent, let incarnation, let item, let address):
      if lives(.agent(agent), incarnation) { transferred(item, from: address, to: agent) }
    case .writesSynced(let agent, let incarnation, let record, let attempts):
      if lives(.agent(agent), incarnation) { endSync(record, of: attempts, on: agent) }
    case .fault(let fault): strike(fault)
    case .snapshot: snapshotNowAndThen()
    case .restart(let process): restart(process)
    case .death(let process, let incarnation): if !faults.isHealed, lives(process, incarnation) { die(process) }
    case .goOn(let process, let incarnation): if lives(process, incarnation) { goOn(process) }
    case .heal: heal()
    case .inspection: inspect()
    case .cloud(let event): happen(event)
    }
  }

  private func lives(_ process: ProcessID, _ incarnation: Int) -> Bool {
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
  func note(_ process: ProcessID, _ code: UInt64, _ describe: @autoclosure () -> String) {
    trace.add(now, process, code, describe)
  }

  mutating func find(_ invariant: String, _ violation: String) {
    promises.findings.append(Finding(invariant: invariant, what: violation, at: now))
    note(.master, 99, "FOUND against \"\(invariant)\": \(violation)")
  }

  mutating func see(_ event: SimulationEvent) {
    let countBefore = promises.findings.count
    promises.see(event, at: now)
    for finding in promises.findings.dropFirst(countBefore) {
      note(.master, 99, "FOUND against \"\(finding.invariant)\": \(finding.what)")
    }
  }
}
