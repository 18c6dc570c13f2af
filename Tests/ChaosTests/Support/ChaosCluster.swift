import Foundation
import Glibc
import ReeveClient
import ReeveFaults
import ReeveProcess
import ReeveRuntime
import ReeveTestSupport
import Synchronization
import Testing

/// A cluster of separate roles in its own directory. Each connection between roles goes through a proxy.
final class ChaosCluster: Sendable {
  let directory: String
  let roles: [Role: RoleProcess]
  private let proxies: [Proxy]
  private let clocks: WallClocks
  /// The proxy of each line, and the peer's name in it.
  private let lines: [Line: (proxy: Proxy, peer: String)]
  private let ports: [Role: Int]
  /// Open as long as the cluster exists, so that no role ends earlier.
  private let parentDeathPipe: ParentDeathPipe
  let address: ClusterAddress
  let store: Store

  /// Runs `body` with a cluster. Removes all its files and processes afterwards, even after an error.
  static func run(_ store: Store = .files, _ body: (ChaosCluster) async throws -> Void) async throws {
    var template = Array("\(FileManager.default.temporaryDirectory.path)/reeve-chaos-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else { throw ChaosError("cannot make a temporary directory") }
    let directory = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    let cluster = try ChaosCluster(store, directory: directory)
    defer { cluster.removeAll() }
    do { try await body(cluster) } catch {
      cluster.attachLogs()
      throw error
    }
  }

  /// Attaches the history of the tasks and the logs of the roles to the current test.
  func attachLogs() {
    let names = (try? FileManager.default.contentsOfDirectory(atPath: "\(directory)/log")) ?? []
    for name in ["history"] + names.sorted().map({ "log/\($0)" }) {
      let bytes = FileManager.default.contents(atPath: "\(directory)/\(name)") ?? Data()
      Attachment.record(String(decoding: bytes, as: UTF8.self), named: name.replacing("log/", with: ""))
    }
  }

  private init(_ store: Store, directory: String) throws {
    self.directory = directory
    self.store = store
    let parentDeathPipe = try ParentDeathPipe()
    self.parentDeathPipe = parentDeathPipe
    for name in ["data", "data-2", "agents", "log"] {
      try FileManager.default.createDirectory(
        atPath: "\(directory)/\(name)",
        withIntermediateDirectories: true,
        attributes: [.posixPermissions: 0o700]
      )
    }
    if store == .etcd { for master in Role.masters { try Self.mountDisk(of: master, in: directory) } }
    let token = try Token.readOrCreate("\(directory)/data/token")
    try FileManager.default.copyItem(atPath: "\(directory)/data/token", toPath: "\(directory)/data-2/token")
    let plan = try Wiring(store, directory: directory)
    proxies = plan.proxies
    lines = plan.lines
    ports = plan.own
    let program = try builtProgram("reeve")
    let clocks = try WallClocks(in: directory)
    self.clocks = clocks
    var roles: [Role: RoleProcess] = [:]
    for role in Layout.roles(store) {
      let variables = ["PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": directory, "LANG": "C.UTF-8"]
        .merging(role.isMaster || role.isEtcd ? [:] : clocks.add(role)) { $1 }
      let command = [role.isEtcd ? "/usr/bin/etcd" : program] + plan.arguments(of: role)
      let files: [Int32: ProcessSpawn.ChildFile] = [
        STDIN_FILENO: .path("/dev/null", O_RDONLY),
        STDOUT_FILENO: .path("\(directory)/log/\(role).log", O_WRONLY | O_CREAT | O_APPEND),
        STDERR_FILENO: .descriptor(STDOUT_FILENO),
        ParentDeathPipe.descriptor: .descriptor(parentDeathPipe.childEnd),
      ]
      roles[role] = RoleProcess {
        do {
          return try ProcessSpawn.start(
            command,
            variables: variables,
            inheritsVariables: false,
            files: files,
            hasOwnGroup: true
          )
        } catch { throw ChaosError("\(command[0]): \(error)") }
      }
    }
    self.roles = roles
    address = ClusterAddress(addresses: [plan.client], token: token)
    plan.nodes.withLock { $0 = (0..<Layout.nodes).compactMap { roles[.node($0)] } }
  }

  /// Keeps all roles running until `end`.
  func keep(in group: inout ThrowingTaskGroup<Void, any Error>) {
    for role in roles.values { group.addTask { try await role.keepRunning() } }
  }

  /// Asks all roles to end except etcd, because the masters need it until then.
  func end() { for (role, process) in roles where !role.isEtcd { process.end() } }
  func endStore() { for (role, process) in roles where role.isEtcd { process.end() } }

  /// The log of all processes of a role.
  func log(of role: Role) -> String {
    let bytes = FileManager.default.contents(atPath: "\(directory)/log/\(role).log") ?? Data()
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Opens a connection to a role without a proxy.
  func connect(to role: Role) -> Int32? { ports[role].flatMap { Sockets.connect(to: $0) } }

  /// Directories with the journal or a copy of it.
  var journals: [String] {
    guard store == .etcd else { return ["\(directory)/data/master"] }
    return ["data", "data-2"].flatMap { data in
      let masters = "\(directory)/\(data)/masters"
      let names = (try? FileManager.default.contentsOfDirectory(atPath: masters)) ?? []
      return names.filter { $0 != "cluster" }.map { "\(masters)/\($0)" }
    }
  }

  // MARK: Disks

  private static func data(of master: Role, in directory: String) -> String {
    "\(directory)/\(master == .master ? "data" : "data-2")"
  }

  /// Mounts a small disk for a master, so that a fault can fill it. Only root can do that.
  private static func mountDisk(of master: Role, in directory: String) throws {
    guard geteuid() == 0 else { return }
    _ = mount("reeve", data(of: master, in: directory), "tmpfs", 0, "size=64m,mode=700")
  }

  private func ballast(of master: Role) -> String { "\(Self.data(of: master, in: directory))/ballast" }

  private func fillDisk(of master: Role) {
    let device = { (path: String) in
      try? FileManager.default.attributesOfItem(atPath: path)[.systemNumber] as? Int
    }
    guard let own = device(Self.data(of: master, in: directory)), own != device(directory) else { return }
    let file = open(ballast(of: master), O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
    guard file >= 0 else { return }
    let zeroes = [UInt8](repeating: 0, count: 1 << 16)
    while write(file, zeroes, zeroes.count) > 0 {}
    close(file)
  }

  // MARK: Faults

  /// Begins a fault. `heal` ends it if it lasts.
  func begin(_ fault: Fault) {
    switch fault {
    case .kill(let role): roles[role]?.send(SIGKILL)
    case .flipBits(let master, let seed): flipBits(of: master, seed: seed)
    case .terminate(let role): roles[role]?.send(SIGTERM)
    case .pause(let role, _): roles[role]?.send(SIGSTOP)
    case .cut(let line, let cut, _): if let (proxy, peer) = lines[line] { proxy.cut(peer, cut) }
    case .fill(let master, _): fillDisk(of: master)
    case .shutDown(let node): shutDown(node)
    case .setClock(let role, let seconds): clocks.set(role, to: seconds)
    case .killRoles: for role in roles.values { role.send(SIGKILL) }
    case .killMachine: killMachine()
    }
  }

  func heal(_ fault: Fault) {
    switch fault {
    case .pause(let role, _): roles[role]?.send(SIGCONT)
    case .cut(let line, _, _): if let (proxy, peer) = lines[line] { proxy.cut(peer, nil) }
    case .fill(let master, _): unlink(ballast(of: master))
    case .kill, .flipBits, .terminate, .shutDown, .setClock, .killRoles, .killMachine: break
    }
  }

  func healAll() {
    for master in Role.masters { unlink(ballast(of: master)) }
    for (proxy, peer) in lines.values { proxy.cut(peer, nil) }
    for role in roles.values { role.send(SIGCONT) }
  }

  /// Sends SIGTERM to the oldest process first, like the kernel.
  private func shutDown(_ node: Int) {
    roles[.node(node)]?.send(SIGTERM)
    let path = "\(directory)/agents/agent/\(Role.node(node))"
    for pid in Processes.oldestFirst(Processes.mentioning(path)) { kill(pid, SIGTERM) }
  }

  /// Kills all processes of the cluster. Processes that could report a death die first.
  private func killMachine() {
    for role in roles.values { role.send(SIGSTOP) }
    let all = Processes.mentioning(directory)
    let supervisors = all.filter { Processes.words($0, "cmdline").first?.hasSuffix("reeve-spawn") == true }
    // Kills the guards first, because they start other supervisors.
    for pid in Processes.oldestFirst(supervisors) { kill(pid, SIGKILL) }
    for role in roles.values { role.send(SIGKILL) }
    for _ in 0..<20 {
      let left = Processes.mentioning(directory).filter { pid in
        !Processes.words(pid, "cmdline").contains("--exit-with-parent")
      }
      if left.isEmpty { return }
      for pid in left { kill(pid, SIGKILL) }
      usleep(2_000)
    }
  }

  // MARK: Clean-up

  private func removeAll() {
    end()
    endStore()
    for proxy in proxies { proxy.close() }
    for _ in 0..<100 where roles.values.contains(where: { $0.pid > 0 }) { usleep(10_000) }
    for _ in 0..<50 {
      let left = Processes.mentioning(directory)
      if left.isEmpty { break }
      for pid in left { kill(pid, SIGKILL) }
      usleep(20_000)
    }
    removeControlGroups(below: directory)
    for master in Role.masters { umount2(Self.data(of: master, in: directory), Int32(MNT_DETACH)) }
    try? FileManager.default.removeItem(atPath: directory)
  }
}

/// The ports and arguments of all roles.
private struct Wiring {
  let proxies: [Proxy]
  let lines: [Line: (proxy: Proxy, peer: String)]
  /// The port of each role.
  let own: [Role: Int]
  let client: Address
  /// The processes of all nodes, in order. The proxy of a rack must tell them apart.
  let nodes: Shared<[RoleProcess]>
  private let directory: String
  private let supervisor: String
  private let store: Store
  /// Ports on which the etcd members reach each other.
  private let peers: [Int]

  init(_ store: Store, directory: String) throws {
    self.directory = directory
    self.store = store
    supervisor = try builtProgram("reeve-spawn")
    let nodes = Shared<[RoleProcess]>([])
    self.nodes = nodes
    let roles = Layout.roles(store)
    let ports = Loopback.freePorts(roles.count + Layout.etcd.count)
    let own = Dictionary(uniqueKeysWithValues: zip(roles, ports))
    peers = Array(ports.suffix(Layout.etcd.count))
    self.own = own
    var proxies: [Proxy] = []
    var lines: [Line: (proxy: Proxy, peer: String)] = [:]
    func line(_ line: Line, to role: Role) throws {
      let proxy = try Proxy(to: own[role] ?? 0)
      proxies.append(proxy)
      lines[line] = (proxy, "")
    }
    try line(.clientToMaster, to: .master)
    for rack in 0..<Layout.racks { try line(.rackToMaster(rack), to: .master) }
    for node in 0..<Layout.nodes {
      try line(.nodeToMaster(node), to: .master)
    }
    if store == .etcd {
      for case .masterToEtcd(let master, let member) in Layout.etcdLines {
        try line(.masterToEtcd(master, member), to: .etcd(member))
      }
    }
    for rack in 0..<Layout.racks {
      // A rack gives the same address to all its nodes.
      let proxy = try Proxy(to: own[.rack(rack)] ?? 0) { port in
        let known = nodes.withLock { $0 }
        let owner = Sockets.owner(ofPort: port, among: known.map(\.pid).filter { $0 > 0 })
        return known.firstIndex { $0.pid == owner }.map { "\(Role.node($0))" } ?? ""
      }
      proxies.append(proxy)
      for node in 0..<Layout.nodes where Layout.rack(of: node) == rack {
        lines[.nodeToRack(node)] = (proxy, "\(Role.node(node))")
      }
    }
    self.proxies = proxies
    self.lines = lines
    client = Address(host: "127.0.0.1", port: lines[.clientToMaster]?.proxy.port ?? 0)
  }

  func arguments(of role: Role) -> [String] {
    if case .etcd(let member) = role { return etcdArguments(member) }
    return reeveArguments(of: role) + ["--exit-with-parent"]
  }

  private func etcdArguments(_ member: Int) -> [String] {
    let client = "http://127.0.0.1:\(own[.etcd(member)] ?? 0)"
    let peer = "http://127.0.0.1:\(peers[member])"
    let all = peers.enumerated().map { "\(Role.etcd($0))=http://127.0.0.1:\($1)" }.joined(separator: ",")
    return [
      "--name", "\(Role.etcd(member))", "--data-dir", "\(directory)/etcd-\(member)", "--initial-cluster", all,
      "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--listen-client-urls", client,
      "--advertise-client-urls", client,
    ]
  }

  /// The options that name the store. Empty: the masters share files.
  private func storeArguments(of master: Role) -> [String] {
    guard store == .etcd else { return [] }
    let members = Layout.etcd.indices.map { proxy(.masterToEtcd(master, $0)) }
    return ["--store", "etcd://\(members.joined(separator: ","))/chaos"]
  }

  private func reeveArguments(of role: Role) -> [String] {
    let listens = ["--address", "127.0.0.1:\(own[role] ?? 0)"]
    let data = "\(directory)/data"
    let token = ["--token-file", "\(data)/token"]
    switch role {
    case .master, .secondMaster:
      let own = store == .etcd && role == .secondMaster ? "\(data)-2" : data
      // The review reads the whole journal, which a snapshot would trim.
      return ["master", "--data", own, "--node-timeout", "10s", "--snapshot-every", "1GiB"] + listens
        + storeArguments(of: role)
    case .etcd: return []
    case .rack(let rack):
      let reached = lines.first { line, _ in
        if case .nodeToRack(let node) = line { Layout.rack(of: node) == rack } else { false }
      }
      return ["rack", "--name", "\(role)", "--master", proxy(.rackToMaster(rack))] + token + listens
        + ["--advertise", "127.0.0.1:\(reached?.value.proxy.port ?? 0)"]
    case .node(let node):
      return ["agent", "--name", "\(role)", "--rack", "rack-\(Layout.rack(of: node))"]
        + ["--data", "\(directory)/agents", "--allow-root"]
        + ["--supervisor", supervisor, "--cpus", "2", "--memory", "4GiB", "--disk", "1GiB"]
        + ["--master", proxy(.nodeToMaster(node))] + token + listens
    }
  }

  private func proxy(_ line: Line) -> String { "127.0.0.1:\(lines[line]?.proxy.port ?? 0)" }
}

/// A value that threads share.
final class Shared<Value: Sendable>: Sendable {
  private let value: Mutex<Value>
  init(_ value: Value) { self.value = Mutex(value) }
  func withLock<R: Sendable>(_ body: (inout Value) throws -> R) rethrows -> R {
    try value.withLock { value in try body(&value) }
  }
}
