import GRPCCore
import ReeveAPI
import ReeveClient
import ReeveJobFile
import ReeveModel
import ReeveOutput
import SwiftProtobuf

/// Nodes of one partition that share a line.
struct PartitionNodes: Sendable {
  let partition: String
  var nodes: [Reeve_Api_V1_Node]

  /// All partitions. The default one has all nodes, unless some name it.
  static func all(in client: ClusterClient, nodes known: [Reeve_Api_V1_Node]? = nil) async throws -> [Self] {
    async let pools = client.call { try await $0.cluster.listPools(.init(), options: $0.options).pools }
    let nodes = if let known { known } else { try await client.nodes() }
    func names(_ attributes: [String: String]) -> [String] {
      attributes[AttributeConstraint.partitionAttribute, default: ""].split(separator: ",").map(String.init)
    }
    var members: [String: [Reeve_Api_V1_Node]] = [:]
    for name in try await pools.filter({ !$0.removed }).flatMap({ names($0.spec.attributes) }) {
      members[name] = []
    }
    for node in nodes {
      for name in names(node.attributes) { members[name, default: []].append(node) }
    }
    let name = SlurmVariable.defaultPartition
    let standard = Self(partition: name, nodes: members.removeValue(forKey: name) ?? nodes)
    return [standard] + members.sorted { $0.key < $1.key }.map { Self(partition: $0.key, nodes: $0.value) }
  }

  /// The allocated, idle, other and total amounts, separated by slashes.
  fileprivate func counts(_ length: Int, _ amounts: (Reeve_Api_V1_Node) -> (used: Int, total: Int)) -> String
  {
    var counts = [0, 0, 0, 0]
    for node in nodes {
      let (used, total) = amounts(node)
      counts[0] += used
      counts[node.state == .up ? 1 : 2] += total - used
      counts[3] += total
    }
    return counts.prefix(length).map(String.init).joined(separator: "/")
  }
}

/// A value of nodes in `sinfo` and `scontrol`.
struct NodeField: Sendable {
  enum Value {
    case constant(String)
    /// Nodes with different texts get different lines.
    case text(@Sendable (Reeve_Api_V1_Node) -> String)
    /// A line shows the least amount, and `+` if a node has more.
    case amount(@Sendable (Reeve_Api_V1_Node) -> Int)
    case summary(@Sendable (PartitionNodes) -> String)
  }

  /// The title, followed by the letter for `-o` and the names for `-O`.
  let names: [String]
  let value: Value

  private init(_ names: String, _ value: Value) {
    self.names = names.split(separator: " ").map(String.init)
    self.value = value
  }

  init(named name: String) throws {
    guard let field = Self.all.first(where: { $0.names.dropFirst().hasField(name) }) else {
      throw SlurmError("Invalid node format specification: \(name)")
    }
    self = field
  }

  func text(of line: PartitionNodes) -> String {
    switch value {
    case .constant(let text): return text
    case .text(let text): return line.nodes.first.map(text) ?? "n/a"
    case .summary(let text): return text(line)
    case .amount(let amount):
      let amounts = line.nodes.map(amount)
      return "\(amounts.min() ?? 0)\(amounts.min() == amounts.max() ? "" : "+")"
    }
  }

  private static let all: [Self] = [
    Self(
      "PARTITION P Partition",
      .summary { $0.partition + ($0.partition == SlurmVariable.defaultPartition ? "*" : "") }
    ),
    Self("PARTITION R PartitionName", .summary { $0.partition }),
    Self("NODES D Nodes", .summary { String($0.nodes.count) }),
    Self("NODELIST N NodeList", .summary { HostList.compress($0.nodes.map(\.name)) }),
    Self("NODES(A/I) A NodeAI", .summary { $0.counts(2) { ($0.usedCPUs.signum(), 1) } }),
    Self("NODES(A/I/O/T) F NodeAIOT", .summary { $0.counts(4) { ($0.usedCPUs.signum(), 1) } }),
    Self("CPUS(A/I/O/T) C CPUsState", .summary { $0.counts(4) { ($0.usedCPUs, $0.cpus) } }),
    Self("HOSTNAMES n NodeHost", .text { $0.host }),
    Self("NODE_ADDR o NodeAddr", .text { $0.addressHost }),
    Self("STATE t StateCompact", .text { $0.slurmState.short }),
    Self("STATE T StateLong", .text { $0.slurmState.long }),
    Self("STATECOMPLETE StateComplete", .text { $0.slurmState.flags }),
    Self(
      "REASON E Reason",
      .text { $0.drainRecord.reason.nonEmpty ?? $0.problem.nonEmpty ?? ($0.drained ? "drained" : "none") }
    ),
    Self("GRES G Gres", .text { $0.genericResources($0.customResources) }),
    Self(
      "GRES_USED GresUsed",
      .text { $0.genericResources($0.customResources.merging($0.freeCustomResources) { $0 - $1 }) }
    ),
    Self(
      "CFG_TRES CfgTRES",
      .text { $0.resourceList(cpus: $0.cpus, $0.total.memoryBytes, gpus: $0.gpuCount) }
    ),
    Self("ALLOC_TRES AllocTRES", .text { $0.usedResourceList }),
    Self(
      "CPU_LOAD O CPUsLoad",
      .text { $0.hasUsage ? String((100 * $0.usage.load).rounded() / 100) : "N/A" }
    ),
    Self("VERSION v Version", .constant(SlurmProgram.version)),
    Self("AVAIL_FEATURES f Features", .text { $0.features }),
    Self("ACTIVE_FEATURES b features_act", .text { $0.features }),
    Self("S:C:T z SocketCoreThread", .text { "\($0.cpus):1:1" }),
    Self("CPUS c CPUs", .amount { $0.cpus }),
    Self("SOCKETS X Sockets", .amount { $0.cpus }),
    Self("MEMORY m Memory", .amount { Int($0.total.memoryBytes >> 20) }),
    Self("ALLOCMEM AllocMem", .amount { Int($0.total.memoryBytes - $0.free.memoryBytes) >> 20 }),
    Self("FREE_MEM e FreeMem", .amount { Int($0.free.memoryBytes >> 20) }),
    Self("TMP_DISK d Disk", .amount { Int($0.total.diskBytes >> 20) }),
    Self("CORES Y Cores", .constant("1")), Self("THREADS Z Threads", .constant("1")),
    Self("AVAIL a Available", .constant("up")), Self("TIMELIMIT l Time", .constant("infinite")),
    Self("DEFAULTTIME L DefaultTime", .constant("n/a")), Self("PRIO_TIER p PriorityTier", .constant("1")),
    Self("JOB_SIZE s Size", .constant("1-infinite")), Self("ROOT r Root", .constant("no")),
    Self("OVERSUBSCRIBE h OverSubscribe", .constant("NO")), Self("GROUPS g Groups", .constant("all")),
    Self("WEIGHT w Weight", .constant("1")), Self("CLUSTER V Cluster", .constant(SlurmVariable.clusterName)),
    Self("USER u User", .text { $0.drainRecord.author.nonEmpty ?? "Unknown" }),
    Self(
      "TIMESTAMP H TimeStamp",
      .text { (try? SlurmStyle(.scontrol))?.time($0.drainRecord.createTime.seconds * 1_000_000) ?? "Unknown" }
    ),
  ]
}

extension Reeve_Api_V1_Node {
  var cpus: Int { Int(total.cpus) }
  var usedCPUs: Int { runningTaskCount == 0 ? 0 : min(cpus, Int((total.cpus - free.cpus).rounded(.up))) }

  var slurmState: (short: String, long: String, flags: String) {
    let (short, long) =
      usedCPUs == 0 ? ("idle", "idle") : usedCPUs < cpus ? ("mix", "mixed") : ("alloc", "allocated")
    return switch state {
    case _ where inMaintenance: ("maint", "maint", long + "+drain+maintenance")
    case .up: (short, long, long)
    case .lost: ("down*", "down*", "down+not_responding")
    case .suspect, .unknown: (short + "*", long + "*", long + "+not_responding")
    default: usedCPUs == 0 ? ("drain", "drained", "idle+drain") : ("drng", "draining", long + "+drain")
    }
  }

  /// `--constraint=NAME` requires the attribute `NAME=yes`.
  fileprivate var features: String {
    attributes.filter { $0.value == "yes" }.keys.sorted().joined(separator: ",").nonEmpty ?? "(null)"
  }

  fileprivate var gpuCount: Int64 { customResources["gpu", default: 0] }

  fileprivate var usedResourceList: String {
    guard runningTaskCount > 0 else { return "" }
    let gpus = gpuCount - freeCustomResources["gpu", default: 0]
    return resourceList(cpus: usedCPUs, total.memoryBytes - free.memoryBytes, gpus: gpus)
  }

  fileprivate func resourceList(cpus: Int, _ memoryBytes: Int64, gpus: Int64) -> String {
    let mebibytes = memoryBytes >> 20
    let memory = mebibytes > 0 && mebibytes % 1_024 == 0 ? "\(mebibytes >> 10)G" : "\(mebibytes)M"
    let amounts = "cpu=\(cpus),mem=\(memory),billing=\(cpus)"
    guard gpus > 0 else { return amounts }
    return amounts + ",gres/gpu=\(gpus)" + (gpuType.map { ",gres/gpu:\($0)=\(gpus)" } ?? "")
  }

  /// `--gres=gpu:TYPE:1` requires the attribute `gpu=TYPE`.
  private var gpuType: String? { attributes["gpu"].flatMap { $0.contains(",") ? nil : $0 } }

  fileprivate func genericResources(_ counts: [String: Int64]) -> String {
    let names = gpuType.map { ["gpu": "gpu:\($0)"] } ?? [:]
    return counts.map { "\(names[$0.key] ?? $0.key):\($0.value)" }.sorted().joined(separator: ",").nonEmpty
      ?? "(null)"
  }
}
