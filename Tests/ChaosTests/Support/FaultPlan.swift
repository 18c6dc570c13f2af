import ReeveModel
import Testing

/// The store that the masters share.
enum Store: String, CaseIterable, CustomTestStringConvertible {
  /// All masters use one directory.
  case files
  /// The masters use an etcd with three members. Each master has its own directory.
  case etcd
  var testDescription: String { rawValue }
}

/// A process of the cluster.
enum Role: Hashable, CustomStringConvertible {
  /// The master that all clients call. It leads or forwards the calls.
  case master
  /// The other master.
  case secondMaster
  case rack(Int)
  case node(Int)
  case etcd(Int)

  static let masters: [Role] = [.master, .secondMaster]
  var isMaster: Bool { Self.masters.contains(self) }
  var isEtcd: Bool { if case .etcd = self { true } else { false } }

  var description: String {
    switch self {
    case .master: "master"
    case .secondMaster: "master-2"
    case .rack(let i): "rack-\(i)"
    case .node(let i): "node-\(i)"
    case .etcd(let i): "etcd-\(i)"
    }
  }
}

/// A connection between two roles. The lower role opens it.
enum Line: Hashable, CustomStringConvertible {
  case rackToMaster(Int)
  case nodeToMaster(Int)
  case nodeToRack(Int)
  case clientToMaster
  case masterToEtcd(Role, Int)

  var description: String {
    switch self {
    case .rackToMaster(let i): "rack-\(i)->master"
    case .nodeToMaster(let i): "node-\(i)->master"
    case .nodeToRack(let i): "node-\(i)->rack-\(Layout.rack(of: i))"
    case .clientToMaster: "client->master"
    case .masterToEtcd(let master, let i): "\(master)->etcd-\(i)"
    }
  }
}

/// The roles and lines of the cluster.
enum Layout {
  static let racks = 2
  static let nodes = 4
  private static let members = 3
  static func rack(of node: Int) -> Int { node % racks }

  static func roles(_ store: Store) -> [Role] {
    let own: [Role] = Role.masters + (0..<racks).map { .rack($0) } + (0..<nodes).map { .node($0) }
    return own + (store == .etcd ? etcd : [])
  }
  static var etcd: [Role] { (0..<members).map { .etcd($0) } }

  static func lines(_ store: Store) -> [Line] {
    let own: [Line] =
      [.clientToMaster] + (0..<racks).map { .rackToMaster($0) }
      + (0..<nodes).flatMap { [.nodeToMaster($0), .nodeToRack($0)] }
    return own + (store == .etcd ? etcdLines : [])
  }
  static var etcdLines: [Line] {
    Role.masters.flatMap { master in (0..<members).map { .masterToEtcd(master, $0) } }
  }
}

/// How a line is cut.
enum Cut: String, CaseIterable {
  /// Connections end at once, but new ones can be made.
  case drop
  /// Connections end, and new ones are refused for a while.
  case refuse
  /// Data towards the upper end is delayed for a while.
  case stallUp = "stall-up"
  case stallDown = "stall-down"
  case stall
  /// Existing connections stay silent forever without an error. New ones work.
  case mute
  /// Existing and new connections stay silent forever without an error.
  case swallow
  /// Connections end, and new ones get no answer for a while, as from an overloaded server.
  case slowAdmission = "slow-admission"
}

enum Fault: Hashable, CustomStringConvertible {
  /// SIGKILL. The role is started again, like by `reeve up`.
  case kill(Role)
  /// SIGKILL for a master, after a bit has flipped in each kind of file that it can replace. The number is a seed.
  case flipBits(Role, UInt64)
  /// SIGTERM. The role is started again.
  case terminate(Role)
  /// SIGSTOP, then SIGCONT after this number of milliseconds.
  case pause(Role, Int)
  case cut(Line, Cut, Int)
  /// The disk of a master is full for this number of milliseconds.
  case fill(Role, Int)
  /// SIGTERM for all processes of a node, as `reboot` sends it. The node returns.
  case shutDown(Int)
  /// The wall clock of a rack scheduler or an agent is set to this number of seconds after the true time.
  ///
  /// Masters keep the true time, because the checks compare the times in the journal with those of the faults.
  case setClock(Role, Int)
  /// SIGKILL for all roles at once. Supervisors and tasks continue.
  case killRoles
  /// SIGKILL for all processes of the cluster. The machine dies, but its disk survives.
  case killMachine

  /// Milliseconds until the fault is healed.
  var length: Int {
    switch self {
    case .kill, .flipBits, .terminate, .shutDown, .setClock, .killRoles, .killMachine: 0
    case .pause(_, let length), .cut(_, _, let length), .fill(_, let length): length
    }
  }

  /// Whether no other fault happens meanwhile, so that all effects belong to this one.
  var isAlone: Bool { length >= Self.long || self == .killMachine }

  /// Shortest length of a long fault, in milliseconds. With the time to reconnect, a rack gives up the node.
  static let long = 8_000

  /// The name of the kind in the report.
  var kind: String {
    switch self {
    case .kill(let role): "kill \(Self.level(role))"
    case .flipBits: "flipped bits of a master"
    case .terminate(let role): "terminate \(Self.level(role))"
    case .pause(let role, let length): "\(length >= Self.long ? "long pause" : "pause") \(Self.level(role))"
    case .cut(let line, let cut, let length):
      "\(length >= Self.long ? "long cut" : "cut") \(Self.ends(line)) (\(cut.rawValue))"
    case .fill: "full disk of a master"
    case .shutDown: "shut a node down"
    case .setClock(let role, _): "clock step \(Self.level(role))"
    case .killRoles: "kill all roles"
    case .killMachine: "kill the machine"
    }
  }

  private static func level(_ role: Role) -> String {
    switch role {
    case .master, .secondMaster: "master"
    case .rack: "rack"
    case .node: "agent"
    case .etcd: "etcd"
    }
  }

  private static func ends(_ line: Line) -> String {
    switch line {
    case .rackToMaster: "rack->master"
    case .nodeToMaster: "agent->master"
    case .nodeToRack: "agent->rack"
    case .clientToMaster: "client->master"
    case .masterToEtcd: "master->etcd"
    }
  }

  var description: String {
    switch self {
    case .kill(let role): "kill \(role)"
    case .flipBits(let role, let seed): "flip bits of \(role) by seed \(seed), and kill it"
    case .terminate(let role): "terminate \(role)"
    case .pause(let role, let length): "pause \(role) for \(length) ms"
    case .cut(let line, let cut, let length): "cut \(line), \(cut.rawValue), for \(length) ms"
    case .fill(let role, let length): "fill the disk of \(role) for \(length) ms"
    case .shutDown(let node): "shut \(Role.node(node)) down"
    case .setClock(let role, let seconds): "set the clock of \(role) to \(seconds) s from the true time"
    case .killRoles: "kill all roles"
    case .killMachine: "kill the machine"
    }
  }
}

/// The faults of one run, in order. The same seed gives the same plan.
struct FaultPlan {
  struct Step: Hashable {
    /// Milliseconds after the previous step.
    var wait: Int
    var fault: Fault
  }

  let steps: [Step]

  init(seed: UInt64, count: Int, on store: Store) {
    var random = SeededRandom(seed)
    steps = (0..<count).map { i in
      let wait = Int.random(in: 100...1_500, using: &random)
      if let long = Self.longFault(i, &random) { return Step(wait: wait, fault: long) }
      let fault = Self.fault(store, &random)
      if case .kill(let role) = fault, role.isMaster, i.isMultiple(of: 2) {
        return Step(wait: wait, fault: .flipBits(role, seed &+ UInt64(i)))
      }
      return Step(wait: wait, fault: fault)
    }
  }

  /// Returns a long fault in every 25th step, and after 100 steps in every 100th. Each takes as long as
  /// twenty other faults.
  private static func longFault(_ i: Int, _ random: inout SeededRandom) -> Fault? {
    guard i < 100 ? i % 25 == 20 : i % 100 == 70 else { return nil }
    let round = i < 100 ? i / 25 : i / 100
    return switch round % 4 {
    case 0: .pause(.master, 15_000)
    case 1: .pause(.rack(Int.random(in: 0..<Layout.racks, using: &random)), 15_000)
    case 2: .cut(.nodeToRack(node(&random)), random.one(in: 2) ? .stall : .refuse, 13_000)
    default: .pause(.node(node(&random)), 13_000)
    }
  }

  private static func fault(_ store: Store, _ random: inout SeededRandom) -> Fault {
    switch Int.random(in: 0..<100, using: &random) {
    case 0..<30: .kill(role(store, &random))
    case 30..<40: .terminate(role(store, &random))
    case 40..<58: .pause(role(store, &random), Int.random(in: 50...3_000, using: &random))
    // Only etcd masters have small disks. Masters that share files use the machine's disk.
    case 58..<62 where store == .etcd:
      .fill(random.one(in: 2) ? .master : .secondMaster, Int.random(in: 500...5_000, using: &random))
    case 58..<88: cut(store, &random)
    case 88..<93: clockStep(&random)
    case 93..<95: .shutDown(node(&random))
    case 95..<98: .killRoles
    default: .killMachine
    }
  }

  private static func clockStep(_ random: inout SeededRandom) -> Fault {
    let node = node(&random)
    let role = random.one(in: 2) ? Role.node(node) : .rack(Layout.rack(of: node))
    return .setClock(role, Int.random(in: -7_200...7_200, using: &random))
  }

  private static func cut(_ store: Store, _ random: inout SeededRandom) -> Fault {
    let lines = Layout.lines(store)
    let line = lines[Int.random(in: lines.indices, using: &random)]
    let cut = Cut.allCases[Int.random(in: 0..<Cut.allCases.count, using: &random)]
    let length = cut == .drop || cut == .mute ? 0 : Int.random(in: 50...3_000, using: &random)
    return .cut(line, cut, length)
  }

  /// Chooses each level equally often, although there are more nodes than masters.
  private static func role(_ store: Store, _ random: inout SeededRandom) -> Role {
    switch Int.random(in: 0..<(store == .etcd ? 4 : 3), using: &random) {
    case 3: Layout.etcd[Int.random(in: Layout.etcd.indices, using: &random)]
    case 0: random.one(in: 2) ? .master : .secondMaster
    case 1: .rack(Int.random(in: 0..<Layout.racks, using: &random))
    default: .node(node(&random))
    }
  }

  private static func node(_ random: inout SeededRandom) -> Int {
    Int.random(in: 0..<Layout.nodes, using: &random)
  }
}
