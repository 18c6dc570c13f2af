import ReeveCore
import ReeveModel
import ReeveTestSupport

/// Runs a scaler turn by turn. The test plays the master's nodes and the providers.
struct ScalerStory {
  var core = ScalerCore()
  var observation = ScalerObservation()
  /// The machines that each pool's provider lists. Pools without an entry list none.
  var listings: [String: Result<[ListedMachine], ProviderFailure>] = [:]
  /// The effects since the last call of a method, without lists.
  private(set) var effects: [ScalerEffect] = []
  private(set) var seconds: Int64 = 0
  private var journal = PoolTable()

  init(_ pools: MachinePool...) {
    for pool in pools { journal.apply(.poolSet(PoolRecord(pool))) }
    turn([.leading(Term(1), journal)])
  }

  /// Replaces the scaler by that of a new leader, which only has the journal.
  mutating func takeOver() {
    core = ScalerCore()
    effects = []
    turn([.leading(Term(2), journal)])
  }

  mutating func change(_ change: PoolChange) {
    journal.apply(change)
    effects = []
    turn([.changed(change)])
  }

  /// Removes pool "a", as the master does for an operator.
  mutating func removePool() {
    guard var record = journal["a"] else { preconditionFailure("the pool is gone") }
    record.isRemoved = true
    change(.poolSet(record))
  }

  mutating func limit(machines: Int, machineTime: TimeSpan? = nil) {
    var limit = PoolLimit()
    limit.machines = machines
    limit.machineTime = machineTime
    limit.since = .ms(seconds * 1_000)
    change(.limitSet(limit))
  }

  mutating func reply(_ reply: ProviderReply) {
    effects = []
    turn([.replied(reply)])
  }

  /// Runs one turn in each second.
  mutating func wait(_ count: Int64 = 1) {
    effects = []
    for _ in 0..<count {
      seconds += 1
      turn([])
    }
  }

  /// Lets a long time pass without turns, and runs one.
  mutating func skip(_ time: TimeSpan) {
    seconds += time.microseconds / 1_000_000
    wait()
  }

  /// Lets tasks wait, and runs a turn.
  mutating func demand(_ count: Int, of shape: Shape = Shape(.cores(1)), seconds: Int64 = 300) {
    observation.demands = count == 0 ? [] : [MachineDemand(shape, count: count, time: .seconds(seconds))]
    wait()
  }

  /// Lets the provider of pool "a" list machines of one order. Each node has the name of its machine.
  mutating func list(_ ids: String..., key: String = "1-1") {
    listings["a"] = .success(ids.map { ListedMachine(id: $0, key: key, node: $0) })
  }

  /// Adds a node of four CPUs that is up.
  mutating func join(_ name: String) {
    let number = NodeNumber(UInt32(observation.nodes.count + 1))
    let status = NodeStatus(number: number, name: name, state: .up, total: .cores(4, memory: 16))
    observation.nodes.append(ObservedNode(status, rack: "r"))
  }

  /// Orders one machine of pool "a", which joins as node "m" and stays idle.
  mutating func startMachine() {
    demand(1)
    reply(.started(pool: "a", key: "1-1", .success(1)))
    list("m")
    join("m")
    observation.demands = []
    wait(2)
  }

  var view: PoolView? { core.view(at: .ms(seconds * 1_000)).pools.first }
  var phases: [PoolMachine.Phase] { core.table.allMachines.map(\.phase) }

  /// The calls, such as `a: start 2 as 1-1` and `a: stop m`.
  var calls: [String] {
    effects.compactMap { effect in
      guard case .call(let call) = effect else { return nil }
      switch call.operation {
      case .list: return nil
      case .start(let count, let key): return "\(call.pool.name): start \(count) as \(key)"
      case .stop(let ids): return "\(call.pool.name): stop \(ids.joined(separator: " "))"
      }
    }
  }

  private mutating func turn(_ events: [ScalerEvent]) {
    let now = Now.ms(seconds * 1_000)
    var decided = [ScalerEffect]()
    var replies = [ScalerEvent]()
    for event in events + [.observed(observation)] { core.handle(event, at: now, into: &decided) }
    core.decide(at: now, into: &decided)
    for effect in decided {
      if case .call(let call) = effect, call.operation == .list {
        replies.append(.replied(.listed(pool: call.pool.name, listings[call.pool.name] ?? .success([]))))
      } else {
        perform(effect)
      }
    }
    if !replies.isEmpty { turn(replies) }
  }

  private mutating func perform(_ effect: ScalerEffect) {
    effects.append(effect)
    switch effect {
    case .record(let change): journal.apply(change)
    case .drain(let name), .resume(let name):
      guard let i = observation.nodes.firstIndex(where: { $0.status.name == name }) else { return }
      observation.nodes[i].isDrained = effect == .drain(node: name)
    case .remove(let name): observation.nodes.removeAll { $0.status.name == name }
    case .call: break
    }
  }
}

extension MachinePool {
  /// A pool of machines with four CPUs, which may be idle for a minute.
  static func named(_ name: String, max: Int = 10) -> MachinePool {
    var pool = MachinePool(name: name, provider: "/machines.sh", resources: .cores(4, memory: 16))
    pool.machinesMax = max
    pool.idle = .seconds(60)
    return pool
  }
}
