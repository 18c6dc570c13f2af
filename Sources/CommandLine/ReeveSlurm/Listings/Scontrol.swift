import GRPCCore
import ReeveAPI
import ReeveClient
import ReeveConsole
import ReeveJobFile
import ReeveModel
import SwiftProtobuf

/// Shows jobs, nodes and settings, and passes changes on.
enum Scontrol: SlurmCommand {
  enum Option: String, GetoptOption {
    case oneLiner = "oneliner|o"
    // Reeve has one cluster, and one level of detail.
    case all = "all|a|details|d|hide|local|quiet|Q|verbose|v", clusters = "clusters|M="
  }

  private static let entities = [
    "config", "hostlist", "hostlistsorted", "hostnames", "jobs", "jobid", "nodes", "partitions",
    "reservations",
  ]
  private static let verbs = ["show", "ping", "version"] + ScontrolChange.verbs
  static let usage = "[OPTIONS] \(verbs.joined(separator: "|")) ..."

  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32 {
    try SlurmCluster.check(names: arguments.list(.clusters))
    let word = arguments.operands.first ?? ""
    let words = Array(arguments.operands.dropFirst())
    guard !["suspend", "resume"].contains(word.lowercased()) else {
      throw SlurmError(
        "Reeve doesn't suspend jobs. Use `scontrol requeue`, or `scancel --full` with --signal=STOP or CONT"
      )
    }
    switch try keyword(word, among: verbs, or: "invalid keyword: \(word)") {
    case "show": try await show(words, isOneLine: arguments.has(.oneLiner), on: cluster)
    case "version": StandardOutput.line("slurm \(SlurmProgram.version)")
    case "ping":
      _ = try await cluster.call { try await $0.cluster.getVersion(Reeve_Api_V1_GetVersionRequest()) }
      StandardOutput.line("Slurmctld(primary) at \(SlurmVariable.clusterName) is UP")
    case let verb: return try await ScontrolChange.run(verb, words, on: cluster)
    }
    return 0
  }

  /// Completes a word of at least three letters in any case. The shortest keyword wins.
  static func keyword(_ word: String, among keywords: [String], or problem: String) throws -> String {
    guard word.count >= 3,
      let match = keywords.filter({ $0.hasPrefix(word.lowercased()) }).min(by: { $0.count < $1.count })
    else { throw SlurmError(verbatim: "\(problem)\nReeve supports: \(keywords.joined(separator: ", "))") }
    return match
  }

  private static func show(_ operands: [String], isOneLine: Bool, on cluster: SlurmCluster) async throws {
    let words =
      (operands.first ?? "").split(separator: "=", maxSplits: 1).map(String.init) + operands.dropFirst()
    guard words.count <= 2 else { throw SlurmError(verbatim: "too many arguments for keyword:show") }
    let word = words.first ?? ""
    let name = words.dropFirst().first
    func write(_ lines: [String]) {
      let lines = lines.map(\.printable)
      StandardOutput.line(isOneLine ? lines.joined(separator: " ") : lines.joined(separator: "\n   ") + "\n")
    }
    switch try keyword(word, among: entities, or: "invalid entity:\(word) for keyword:show") {
    case "config": try showConfiguration()
    case "hostnames": for host in try hosts(name) { StandardOutput.line(host) }
    case "hostlist": StandardOutput.line(HostList.compress(try hosts(name ?? "")))
    case "hostlistsorted":
      let keys = try hosts(name ?? "").map { ($0.filter { !$0.isNumber }, $0.count, $0) }
      StandardOutput.line(HostList.compress(keys.sorted { $0 < $1 }.map { $0.2 }))
    case "nodes": try await showNodes(name, in: cluster.client(), write)
    case "partitions": try showPartitions(name, of: await PartitionNodes.all(in: cluster.client()), write)
    case "reservations": try await showReservations(name, in: cluster.client(), write)
    default: try await showJobs(name, in: cluster.client(), write)
    }
  }

  private static func hosts(_ list: String?) throws -> [String] {
    let text = try list ?? ProcessEnvironment.value(of: "SLURM_JOB_NODELIST") ?? ""
    guard !text.isEmpty else { throw SlurmError("host list is empty") }
    return try HostList.expand(text)
  }

  /// Needs no master, because Snakemake calls it in each job.
  private static func showConfiguration() throws {
    let settings: KeyValuePairs = [
      "AccountingStorageType": "accounting_storage/slurmdbd", "ClusterName": SlurmVariable.clusterName,
      "DependencyParameters": "kill_invalid_depend", "GresTypes": "gpu", "JobRequeue": "1",
      "KillWait": "30 sec",
      "MaxArraySize": "\(SlurmVariable.arraySizeMax)", "MinJobAge": "\(SlurmSelection.endedAgeMax) sec",
      "ProctrackType": "proctrack/cgroup", "SchedulerType": "sched/backfill",
      "SelectType": "select/cons_tres",
      "SelectTypeParameters": "CR_CPU_MEMORY", "SLURM_VERSION": SlurmProgram.version,
    ]
    let style = try SlurmStyle(.scontrol)
    StandardOutput.line("Configuration data as of \(style.time(style.now))")
    for (key, value) in settings {
      StandardOutput.line("\(key)\(String(repeating: " ", count: 24 - key.count))= \(value)")
    }
  }

  /// The lines of a job after the first. Braces enclose the name of a field. A line is left out if it has no value.
  private static let jobLines = [
    "UserId={u}({U}) GroupId={g}({G}) MCS_label=N/A", "Priority={Q} Nice={y} Account={a} QOS={q}",
    "JobState={T} Reason={r} Dependency={E}",
    "Restarts={RestartCnt} Requeue={Requeue} BatchFlag=1 ExitCode={exit_code}",
    "DerivedExitCode={DerivedEC}", "RunTime={M} TimeLimit={l} TimeMin=N/A",
    "SubmitTime={V} EligibleTime={EligibleTime}", "StartTime={S} EndTime={e} Deadline=N/A",
    "Partition={P}", "OverSubscribe={h} ReqNodeList={n} ExcNodeList={x} Features={f}", "NodeList={N}",
    "BatchHost={B}",
    "NumNodes={D} NumCPUs={C} NumTasks={NumTasks} CPUs/Task={cpus-per-task}", "TRES={tres}", "ReqTRES={tres}",
    "AllocTRES={AllocTRES}", "MinCPUsNode={c} MinMemoryNode={m}", "MinMemoryCPU={MinMemoryCPU}",
    "Command={o}", "WorkDir={Z}",
    "Comment={k}", "StdErr={StdErr}", "StdIn={StdIn}", "StdOut={StdOut}", "TresPerNode={b}",
  ]

  private static func showJobs(_ list: String?, in client: ClusterClient, _ write: ([String]) -> Void)
    async throws
  {
    var selection = SlurmSelection(
      needsDetails: true,
      needsHosts: true,
      forecastWait: ClusterClient.briefWait
    )
    selection.ids = try SlurmJobID.all(in: list.map { [$0] } ?? []) { _ in Squeue.unknownJob }
    selection.includeRecent()
    let jobs = try await selection.jobs(in: client)
    let style = try SlurmStyle(.scontrol)
    if jobs.isEmpty, list != nil { throw Squeue.unknownJob }
    if jobs.isEmpty { StandardOutput.line("No jobs in the system") }
    let lines = try jobLines.map { try template($0, JobField.init(named:)) }
    for job in jobs {
      var array = job.indexText.map { " ArrayJobId=\(job.record.number) ArrayTaskId=\($0)" } ?? ""
      if job.record.maxParallel > 0 { array += " ArrayTaskThrottle=\(job.record.maxParallel)" }
      let texts = lines.filter { $0[0].field?.value(job, style) != nil }.map { parts in
        parts.map { $0.text + ($0.field?.text(of: job, style) ?? "") }.joined()
      }
      write(["JobId=\(job.number)\(array) JobName=\(job.name)"] + texts)
    }
  }

  private static func template<Field>(_ line: String, _ field: (String) throws -> Field) rethrows -> [(
    text: String, field: Field?
  )] {
    try line.split(separator: "}").map { part in
      let words = part.split(separator: "{").map(String.init)
      return (words[0], try words.dropFirst().first.map(field))
    }
  }

  private static func showNodes(_ list: String?, in client: ClusterClient, _ write: ([String]) -> Void)
    async throws
  {
    let nodes = try await client.nodes()
    let wanted = try list.map { try HostList.expand($0) }?.flatMap { name in
      guard let matches = nodes.named(name).nonEmpty else {
        throw SlurmError(verbatim: "Node \(name) not found")
      }
      return matches
    }
    let partitions = try await PartitionNodes.all(in: client, nodes: nodes).map {
      (name: $0.partition, nodes: Set($0.nodes.map(\.name)))
    }
    let lines = try [
      "AvailableFeatures={f}", "ActiveFeatures={b}", "Gres={G}", "GresUsed={GresUsed}",
      "NodeAddr={o} NodeHostName={n} Version={v}",
      "RealMemory={m} AllocMem={AllocMem} FreeMem={e} Sockets={X} Boards=1",
      "CfgTRES={CfgTRES}", "AllocTRES={AllocTRES}", "Reason={E} [{u}@{H}]",
    ].map { try template($0, NodeField.init(named:)) }
    for node in wanted ?? nodes.sorted(by: { $0.name < $1.name }) {
      let name = node.name
      let line = PartitionNodes(partition: "", nodes: [node])
      let own = partitions.filter { $0.nodes.contains(name) }.map(\.name)
      let texts = lines.dropLast(node.state == .up ? 1 : 0).map { parts in
        parts.map { $0.text + ($0.field?.text(of: line) ?? "") }.joined()
      }
      write(
        [
          "NodeName=\(name) CoresPerSocket=1",
          "CPUAlloc=\(node.usedCPUs) CPUEfctv=\(node.cpus) CPUTot=\(node.cpus) "
            + "CPULoad=\(try NodeField(named: "O").text(of: line))",
          "State=\(node.slurmState.flags.uppercased()) ThreadsPerCore=1 TmpDisk=\(node.total.diskBytes >> 20) Weight=1",
          "Partitions=\(own.joined(separator: ","))",
        ] + texts
      )
    }
  }

  /// Shows the maintenance windows. The nodes of one command share a reservation.
  private static func showReservations(_ name: String?, in client: ClusterClient, _ write: ([String]) -> Void)
    async throws
  {
    var nodes: [Reeve_Api_V1_MaintenanceWindow: [String]] = [:]
    for node in try await client.nodes() {
      for window in node.windows where name == nil || name == "maint_\(window.startTime.seconds)" {
        nodes[window, default: []].append(node.name)
      }
    }
    if nodes.isEmpty, let name { throw SlurmError(verbatim: "Reservation \(name) not found") }
    if nodes.isEmpty { StandardOutput.line("No reservations in the system") }
    let style = try SlurmStyle(.scontrol)
    for (window, names) in nodes.sorted(by: { $0.key.startTime.seconds < $1.key.startTime.seconds }) {
      let start = window.startTime.seconds * 1_000_000
      let end = window.endTime.seconds * 1_000_000
      write([
        "ReservationName=maint_\(window.startTime.seconds) StartTime=\(style.time(start)) "
          + "EndTime=\(style.time(end)) Duration=\(style.duration(end - start))",
        "Nodes=\(HostList.compress(names)) NodeCnt=\(names.count) Flags=MAINT,SPEC_NODES",
        "Users=\(window.record.author) State=\(start <= style.now ? "ACTIVE" : "INACTIVE")",
        "Comment=\(window.record.reason)",
      ])
    }
  }

  private static func showPartitions(
    _ name: String?,
    of partitions: [PartitionNodes],
    _ write: ([String]) -> Void
  ) throws {
    let groups = partitions.filter { name == nil || $0.partition == name }
    if groups.isEmpty { throw SlurmError(verbatim: "Partition \(name ?? "") not found") }
    for group in groups {
      write([
        "PartitionName=\(group.partition)", "AllowGroups=ALL AllowAccounts=ALL AllowQos=ALL",
        "Default=\(group.partition == SlurmVariable.defaultPartition ? "YES" : "NO") QoS=N/A",
        "DefaultTime=NONE MaxNodes=UNLIMITED MaxTime=UNLIMITED MinNodes=0",
        "Nodes=\(HostList.compress(group.nodes.map(\.name)).nonEmpty ?? "(null)")",
        "State=UP TotalCPUs=\(group.nodes.reduce(0) { $0 + $1.cpus }) TotalNodes=\(group.nodes.count)",
        "DefMemPerNode=UNLIMITED MaxMemPerNode=UNLIMITED",
      ])
    }
  }
}
