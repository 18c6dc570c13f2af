import Glibc
import ReeveAPI
import ReeveClient
import ReeveConsole
import ReeveModel
import ReeveOutput
import SwiftProtobuf

/// The filters of a command. A job must match all that aren't empty.
struct SlurmSelection: Sendable {
  /// The seconds for which `squeue` and `scontrol` know an ended job, as in Slurm. Scripts loop until it is unknown.
  static let endedAgeMax = 300
  /// The report of a start usually takes milliseconds.
  private static let startDelayMax = Duration.seconds(2)

  var ids: [SlurmJobID] = []
  /// Names, or numbers of local accounts.
  var users: [String] = []
  /// In any case.
  var names: [String] = []
  var partitions: [String] = []
  /// Whether the case of partitions is ignored, as in `sacct`.
  var ignoresCase = false
  var accounts: [String] = []
  var qos: [String] = []
  /// Whether only jobs in a reservation are wanted. Reeve has none.
  var needsReservation = false
  /// Names of nodes, or of their machines.
  var nodes: [String] = []
  var states: Set<SlurmState> = []
  var includesEnded = false
  /// The earliest end, and the latest submission, in seconds since 1970.
  var since: Int64 = 0
  var until: Int64?
  /// Whether each waiting element gets a line of its own.
  var splitsArrays = false
  var needsDetails = false
  var needsHosts = false
  /// The longest wait for the expected starts. `nil`: they aren't needed.
  var forecastWait: Duration?

  /// Includes the jobs that ended within `endedAgeMax`.
  mutating func includeRecent() {
    includesEnded = true
    since = Int64(time(nil) - Self.endedAgeMax)
  }

  /// Applies `--me`.
  mutating func limit(toCaller caller: String) throws {
    guard userNames.allSatisfy({ $0 == caller }) else {
      throw SlurmError("--me contradicts the user \(users.joined(separator: ",")); use only one of them")
    }
    users = [caller]
  }

  private var userNames: [String] {
    users.map { uid_t($0).flatMap(getpwuid).map { String(cString: $0.pointee.pw_name) } ?? $0 }
  }

  /// The lines by job and index. An unknown ID has none.
  func jobs(in client: ClusterClient) async throws -> [SlurmJob] {
    guard !needsReservation else { return [] }
    let knownNodes = nodes.isEmpty && !needsHosts ? nil : try await client.nodes()
    let allNodes = knownNodes ?? []
    var selection = self
    selection.nodes = nodes.flatMap { [$0] + allNodes.named($0).map(\.name) }
    var jobs = try await selection.jobsAfterOwnStart(in: client, knownNodes: knownNodes)
    // Ended jobs can name a node that was removed since.
    if jobs.isEmpty, let name = nodes.first(where: { allNodes.named($0).isEmpty }) {
      throw SlurmError("Invalid node name \(name)")
    }
    if needsHosts {
      let hosts = Dictionary(allNodes.map { ($0.name, $0.host) }) { $1 }
      for i in jobs.indices { jobs[i].hosts = hosts }
    }
    return jobs
  }

  private func jobsAfterOwnStart(in client: ClusterClient, knownNodes: [Reeve_Api_V1_Node]?) async throws
    -> [SlurmJob]
  {
    // A script can ask for its own job before the master has heard of the start.
    let own = try ProcessEnvironment.value(of: "SLURM_JOB_ID").flatMap { Int64($0) }
    let deadline = ContinuousClock.now + Self.startDelayMax
    while true {
      let jobs = try await currentJobs(in: client, knownNodes: knownNodes)
      guard .now < deadline,
        jobs.contains(where: { $0.task.pendingReason == .assigned && !$0.isRange && $0.number == own })
      else { return await addingForecasts(to: jobs, client) }
      try await Task.sleep(for: .milliseconds(20))
    }
  }

  private func addingForecasts(to jobs: [SlurmJob], _ client: ClusterClient) async -> [SlurmJob] {
    guard let forecastWait else { return jobs }
    var jobs = jobs
    let waiting = jobs.indices.filter { jobs[$0].state == .pending && !jobs[$0].isHeld }
    let targets = waiting.map { (job: jobs[$0].record.jobID, task: jobs[$0].firstTaskID) }
    let forecasts = await client.availableForecasts(of: targets, within: forecastWait)
    // Programs that poll their jobs take any message for an error.
    if forecasts.count < targets.count, forecastWait == ClusterClient.fullWait || StandardError.isTerminal {
      SlurmProgram.notice("the expected start times aren't ready; repeat the command later")
    }
    for (i, forecast) in zip(waiting, forecasts) {
      jobs[i].forecast = (forecast.start.likelyTime.wall.microseconds, forecast.nodes)
    }
    return jobs
  }

  /// `knownNodes` is `nil` if they haven't been fetched.
  private func currentJobs(in client: ClusterClient, knownNodes: [Reeve_Api_V1_Node]?) async throws
    -> [SlurmJob]
  {
    var records = try await client.records(request) { SlurmProgram.notice("warning: \($0)") }
    for (wanted, value) in [(accounts, \Reeve_Api_V1_JobRecord.slurmAccount), (qos, \.slurmQOS)]
    where !wanted.isEmpty {
      let values = Set(wanted.map { $0.lowercased() })
      records.removeAll { !values.contains($0[keyPath: value].lowercased()) }
    }
    var jobs = lines(of: records)
    if jobs.contains(where: \.hasOpenPartition) {
      let allNodes = if let knownNodes { knownNodes } else { try await client.nodes() }
      let partitionsByNode = Dictionary(
        allNodes.map { ($0.name, $0.attributes[AttributeConstraint.partitionAttribute] ?? "") }
      ) { $1 }
      for i in jobs.indices where jobs[i].hasOpenPartition {
        if let ofNode = partitionsByNode[jobs[i].nodes[0]] { jobs[i].choosePartition(among: ofNode) }
      }
    }
    guard !partitions.isEmpty else { return jobs }
    return jobs.filter { job in
      [job.partitions].splitAtCommas.contains { own in
        partitions.contains { ignoresCase ? strcasecmp($0, own) == 0 : $0 == own }
      }
    }
  }

  private var request: Reeve_Api_V1_StreamRecordsRequest {
    var request = Reeve_Api_V1_StreamRecordsRequest()
    request.numbers = Dictionary(grouping: ids, by: \.number).map { number, ids in
      let ranges = ids.flatMap { $0.indices ?? [] }.map { "\($0.lowerBound)-\($0.upperBound)" }
      return ids.contains { $0.indices == nil } ? "\(number)" : "\(number).\(ranges.joined(separator: ","))"
    }
    request.users = userNames
    request.names = names
    request.includeDetails = needsDetails
    if includesEnded { request.since.seconds = since }
    if let until { request.until.seconds = until + 1 }
    return request
  }

  private func lines(of records: [Reeve_Api_V1_JobRecord]) -> [SlurmJob] {
    let wantedNodes = Set(nodes)
    let indexed = Set(ids.filter { $0.indices != nil }.map(\.number))
    let numbers = Set(ids.map(\.number))
    var lines: [SlurmJob] = []
    // The current job, its first position without a line, and its lines in brackets, which come last.
    var number = Int64(0)
    var position = Int32(0)
    var ranges = [SlurmJob]()
    for place in Place.all(in: records) {
      let record = records[place.record]
      let task = record.tasks[place.task]
      if record.number != number {
        lines += ranges
        number = record.number
        position = 0
        ranges = []
      }
      // A task arrives twice if the IDs overlap.
      guard task.position + task.count > position else { continue }
      position = task.position + task.count
      let isNamed = numbers.contains(task.number) || indexed.contains(number)
      let isSingle = task.arrayStep == 0 || task.state != .pending || task.restartCount > 0 || isNamed
      let line = SlurmJob(task, of: record, isRange: task.count > 1 || !isSingle)
      guard states.isEmpty || states.contains(line.state),
        nodes.isEmpty || !wantedNodes.isDisjoint(with: line.nodes)
      else { continue }
      if !line.isRange {
        lines.append(line)
      } else if splitsArrays {
        lines += (0..<task.count).lazy.map { SlurmJob(task.element($0), of: record, isRange: false) }
      } else if !ranges.indices.suffix(Self.mergedMax).contains(where: { ranges[$0].absorb(line) }) {
        ranges.append(line)
      }
    }
    return lines + ranges
  }

  /// The latest lines that a range can join. Without a limit, the search would be quadratic.
  private static let mergedMax = 16
}

/// The indices of a task in a response. The records for several IDs of one array can interleave.
private struct Place {
  let record: Int
  let task: Int
  let key: (Int64, Int32, Int32)

  /// Sorted by job and position. A range comes before the single tasks in it.
  static func all(in records: [Reeve_Api_V1_JobRecord]) -> [Place] {
    var places: [Place] = []
    for (i, record) in records.enumerated() {
      for (j, task) in record.tasks.enumerated() {
        places.append(Place(record: i, task: j, key: (record.number, task.position, -task.count)))
      }
    }
    return places.sorted { $0.key < $1.key }
  }
}
